//! The snapshots of a node. Each is a database of its own in `snapshots/NUMBER`: a checkpoint of
//! the state, or a copy of a leader's.
//!
//! A record in the log's database names the snapshots that must survive a kill. Any other one is
//! deleted when its last user drops it, or at the next start.

use std::fs;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use openraft::type_config::alias::SnapshotOf;

use crate::db::Db;
use crate::log::Log;
use crate::state::applied;
use crate::{Result, Types};

/// The numbers of the current snapshot and of the received one.
const KEPT: &str = "snapshots";

pub struct Snapshot {
    pub db: Db,
    // Fields are dropped in order, so the database is closed before it is deleted.
    directory: Directory,
}

/// A snapshot with its metadata, as openraft passes it around.
pub type RaftSnapshot = SnapshotOf<Types, Arc<Snapshot>>;

struct Directory {
    number: u64,
    path: PathBuf,
    keep: AtomicBool,
}

impl Drop for Directory {
    fn drop(&mut self) {
        if !self.keep.load(SeqCst) {
            // If this fails, the next start tries again.
            let _ = fs::remove_dir_all(&self.path);
        }
    }
}

#[derive(Clone, Default)]
struct Kept {
    current: Option<Arc<Snapshot>>,
    /// A complete snapshot from a leader, which openraft may be installing.
    received: Option<Arc<Snapshot>>,
}

impl Kept {
    fn directories(&self) -> impl Iterator<Item = &Directory> {
        let snapshots = self.current.iter().chain(&self.received);
        snapshots.map(|snapshot| &snapshot.directory)
    }

    fn set_keep(&self, keep: bool) {
        self.directories().for_each(|d| d.keep.store(keep, SeqCst));
    }
}

pub struct Snapshots {
    path: PathBuf,
    log: Log,
    next_number: AtomicU64,
    kept: Mutex<Kept>,
}

impl Snapshots {
    /// Afterwards the current snapshot covers all entries that the log has purged.
    pub fn open(path: PathBuf, log: Log) -> Result<Self> {
        let numbers: [Option<u64>; 2] = log.db.view().get_json(KEPT)?.unwrap_or_default();
        let highest = numbers.into_iter().flatten().max();
        let snapshots = Self {
            path,
            log,
            next_number: highest.map_or(0, |n| n + 1).into(),
            kept: Mutex::default(),
        };
        let current = snapshots.choose(numbers)?;
        snapshots.update(|kept| kept.current = current.clone())?;
        for entry in fs::read_dir(&snapshots.path)? {
            let path = entry?.path();
            if current.as_ref().is_none_or(|c| c.directory.path != path) {
                fs::remove_dir_all(path)?;
            }
        }
        Ok(snapshots)
    }

    /// Opens the current snapshot, or the received one if the log was already purged for it.
    fn choose(&self, numbers: [Option<u64>; 2]) -> Result<Option<Arc<Snapshot>>> {
        let purged = self.log.purged()?;
        if purged.is_none() && numbers[0].is_none() {
            return Ok(None);
        }
        for number in numbers.into_iter().flatten() {
            let directory = self.directory(number, true);
            let db = Db::open_read_only(&directory.path)?;
            if applied(&db)?.last_log_id >= purged {
                return Ok(Some(Arc::new(Snapshot { db, directory })));
            }
        }
        Err("no snapshot has the entries that the log has purged".into())
    }

    pub fn current(&self) -> Option<Arc<Snapshot>> {
        self.kept.lock().unwrap().current.clone()
    }

    pub fn set_current(&self, snapshot: &Arc<Snapshot>) -> Result<()> {
        self.update(|kept| kept.current = Some(snapshot.clone()))
    }

    /// Call this before openraft installs a snapshot, and with `None` when it is done. The node
    /// then survives a kill whether openraft purges the log before or after the installation.
    pub fn set_received(&self, snapshot: Option<&Arc<Snapshot>>) -> Result<()> {
        self.update(|kept| kept.received = snapshot.cloned())
    }

    pub fn create_empty(&self) -> Result<Arc<Snapshot>> {
        let directory = self.directory(self.next_number.fetch_add(1, SeqCst), false);
        let db = Db::open(&directory.path)?;
        Ok(Arc::new(Snapshot { db, directory }))
    }

    pub fn create_from(&self, state: &Db) -> Result<Arc<Snapshot>> {
        let directory = self.directory(self.next_number.fetch_add(1, SeqCst), false);
        state.checkpoint(&directory.path)?;
        let db = Db::open_read_only(&directory.path)?;
        Ok(Arc::new(Snapshot { db, directory }))
    }

    fn directory(&self, number: u64, keep: bool) -> Directory {
        Directory {
            number,
            path: self.path.join(number.to_string()),
            keep: keep.into(),
        }
    }

    fn update(&self, change: impl FnOnce(&mut Kept)) -> Result<()> {
        let mut kept = self.kept.lock().unwrap();
        let mut new = kept.clone();
        change(&mut new);
        // A write that fails may still reach the disk. Then the old and the new ones must all stay.
        new.set_keep(true);
        let numbers = [&new.current, &new.received].map(|s| Some(s.as_ref()?.directory.number));
        self.log.db.put_json(KEPT, &numbers)?;
        kept.set_keep(false);
        new.set_keep(true);
        *kept = new;
        Ok(())
    }
}
