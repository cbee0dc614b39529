//! The state machine, in the database `state`: the users' pairs under `data/KEY`, and under
//! `applied` the last entry that they reflect. One synced batch changes both.

use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::type_config::alias::{SnapshotMetaOf, StoredMembershipOf};
use openraft::{EntryPayload, RaftSnapshotBuilder, StoredMembership};
use rocksdb::WriteBatch;

use crate::db::{Db, Page, View, blocking};
use crate::log::Log;
use crate::protocol::{MAX_WRITE_BYTES, Scan};
use crate::snapshots::{RaftSnapshot, Snapshot, Snapshots};
use crate::{Entry, LogId, Result, Types};

pub const APPLIED: &str = "applied";
const DATA: &str = "data/";

/// The last applied entry and membership. That is also all that openraft needs to know of a
/// snapshot.
pub type Applied = SnapshotMetaOf<Types>;

pub fn applied(db: &Db) -> Result<Applied> {
    Ok(db.view().get_json(APPLIED)?.unwrap_or_default())
}

/// The keys of all the users' pairs: `0` is the character after `/`.
pub fn all_data() -> Range<String> {
    DATA.into().."data0".into()
}

fn data_key(key: &str) -> String {
    format!("{DATA}{key}")
}

/// Opens or creates the directory of a node, and finishes what a kill has interrupted.
pub fn open(directory: &Path) -> Result<(Log, State)> {
    let directory = std::path::absolute(directory)?;
    if directory.join("state").exists() && !directory.join("log").exists() {
        return Err("the log is missing, and with it the votes of this node".into());
    }
    for new in [directory.clone(), directory.join("snapshots")] {
        if let (false, Some(parent)) = (new.exists(), new.parent()) {
            fs::create_dir(&new).map_err(|error| format!("{}: {error}", new.display()))?;
            File::open(parent)?.sync_all()?;
        }
    }
    let log = Log {
        db: Arc::new(Db::open(&directory.join("log"))?),
    };
    let state = State {
        db: Arc::new(Db::open(&directory.join("state"))?),
        snapshots: Arc::new(Snapshots::open(directory.join("snapshots"), log.clone())?),
    };
    if let Some(snapshot) = state.snapshots.current()
        && applied(&state.db)?.last_log_id < applied(&snapshot.db)?.last_log_id
    {
        state.restore(&snapshot)?;
    }
    Ok((log, state))
}

#[derive(Clone)]
pub struct State {
    db: Arc<Db>,
    pub snapshots: Arc<Snapshots>,
}

impl State {
    pub fn get(&self, key: &str) -> Result<Option<String>> {
        if key.len() > MAX_WRITE_BYTES {
            return Ok(None); // No write can have made it, and lissom may refuse to look for it.
        }
        self.view()?.get(&data_key(key))
    }

    pub fn scan(&self, scan: &Scan) -> Result<Page> {
        let end = scan.to.as_deref().map_or(all_data().end, data_key);
        let limit = scan.limit.map_or(usize::MAX, usize::from);
        let mut page = self.view()?.page(data_key(&scan.from)..end, limit)?;
        let keys = page.pairs.iter_mut().map(|(key, _)| key);
        for key in keys.chain(&mut page.next) {
            key.drain(..DATA.len());
        }
        Ok(page)
    }

    /// A leader may turn into a follower and begin to restore while a read is under way.
    fn view(&self) -> Result<View<'_>> {
        let view = self.db.view();
        view.get(APPLIED)?.ok_or("the state is incomplete")?;
        Ok(view)
    }

    /// Applies the entries in one synced batch.
    fn write(&self, entries: Vec<Entry>) -> Result<()> {
        let mut applied = applied(&self.db)?;
        let mut batch = WriteBatch::default();
        for entry in entries {
            applied.last_log_id = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Membership(members) => {
                    applied.last_membership = StoredMembership::new(Some(entry.log_id), members)
                }
                EntryPayload::Normal(changes) => {
                    for (key, value) in changes.0 {
                        match value {
                            Some(value) => batch.put(data_key(&key), value),
                            None => batch.delete(data_key(&key)),
                        }
                    }
                }
            }
        }
        batch.put(APPLIED, serde_json::to_vec(&applied)?);
        self.db.write(batch)
    }

    /// Replaces the state. It has no `applied` until it is complete, so after a kill `open` begins
    /// again.
    fn restore(&self, snapshot: &Snapshot) -> Result<()> {
        self.clear()?;
        for pairs in snapshot.db.view().pages(all_data()) {
            self.db.put_pairs(pairs?)?;
        }
        self.db.put_json(APPLIED, &applied(&snapshot.db)?)
    }

    pub fn clear(&self) -> Result<()> {
        let mut batch = WriteBatch::default();
        batch.delete(APPLIED);
        batch.delete_range(all_data().start, all_data().end);
        self.db.write(batch)
    }
}

fn describe(snapshot: Arc<Snapshot>) -> Result<RaftSnapshot> {
    Ok(RaftSnapshot {
        meta: applied(&snapshot.db)?,
        snapshot,
    })
}

/// A snapshot that is finished already.
pub struct Built(Result<RaftSnapshot, String>);

impl RaftSnapshotBuilder<Types> for Built {
    type SnapshotData = Arc<Snapshot>;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        self.0.clone().map_err(io::Error::other)
    }
}

impl RaftStateMachine<Types> for State {
    type SnapshotData = Arc<Snapshot>;
    type SnapshotBuilder = Built;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembershipOf<Types>)> {
        let applied = blocking(|| applied(&self.db))?;
        Ok((applied.last_log_id, applied.last_membership))
    }

    /// openraft requires a state on disk to be synced before a client gets its answer.
    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>>,
    {
        let (entries, responders): (Vec<_>, Vec<_>) = entries.try_collect().await?;
        blocking(|| self.write(entries))?;
        for responder in responders.into_iter().flatten() {
            responder.send(());
        }
        Ok(())
    }

    /// A builder runs beside the other calls, and could meet a half restored state. A checkpoint is
    /// quick enough to be made here instead.
    async fn get_snapshot_builder(&mut self) -> Built {
        let built = blocking(|| {
            let snapshot = self.snapshots.create_from(&self.db)?;
            self.snapshots.set_current(&snapshot)?;
            describe(snapshot)
        });
        Built(built.map_err(|error| error.to_string()))
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        blocking(|| self.snapshots.current().map(describe).transpose())
    }

    async fn install_snapshot(&mut self, _: &Applied, snapshot: Arc<Snapshot>) -> io::Result<()> {
        blocking(|| {
            self.snapshots.set_current(&snapshot)?;
            self.restore(&snapshot)
        })
    }
}
