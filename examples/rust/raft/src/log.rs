//! The Raft log and the vote, in the database `log`. Each change is synced before it returns.

use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, RaftLogReader};
use rocksdb::WriteBatch;

use crate::db::{Db, Pairs, blocking};
use crate::{Entry, LogId, Result, Types, Vote};

const VOTE: &str = "vote";
/// The id of the last entry that was removed from the front of the log.
const PURGED: &str = "purged";

/// The leading zeros make the keys sort by index.
fn key(index: u64) -> String {
    format!("entry/{index:020}")
}

fn keys(indexes: impl RangeBounds<u64>) -> Range<String> {
    let start = match indexes.start_bound() {
        Bound::Included(&index) => index,
        Bound::Excluded(&index) => index.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match indexes.end_bound() {
        Bound::Included(&index) => index.saturating_add(1),
        Bound::Excluded(&index) => index,
        Bound::Unbounded => u64::MAX,
    };
    key(start)..key(end)
}

fn decode(pairs: Pairs) -> Result<Vec<Entry>> {
    let entries = pairs.iter().map(|(_, json)| serde_json::from_str(json));
    Ok(entries.collect::<Result<_, _>>()?)
}

fn deletion(indexes: impl RangeBounds<u64>) -> WriteBatch {
    let keys = keys(indexes);
    let mut batch = WriteBatch::default();
    batch.delete_range(keys.start, keys.end);
    batch
}

#[derive(Clone)]
pub struct Log {
    pub db: Arc<Db>,
}

impl Log {
    pub fn purged(&self) -> Result<Option<LogId>> {
        self.db.view().get_json(PURGED)
    }
}

impl RaftLogReader<Types> for Log {
    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        blocking(|| self.db.view().get_json(VOTE))
    }

    async fn try_get_log_entries<R>(&mut self, indexes: R) -> io::Result<Vec<Entry>>
    where
        R: RangeBounds<u64>,
    {
        blocking(|| {
            let mut entries = Vec::new();
            for pairs in self.db.view().pages(keys(indexes)) {
                entries.extend(decode(pairs?)?);
            }
            Ok(entries)
        })
    }

    /// A follower must store these entries within one heartbeat interval, so it gets one page.
    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        blocking(|| decode(self.db.view().page(keys(start..end), usize::MAX)?.pairs))
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        blocking(|| {
            let last_purged_log_id = self.purged()?;
            let last_log_id = match self.db.view().last_value(keys(..))? {
                Some(json) => Some(serde_json::from_slice::<Entry>(&json)?.log_id),
                None => last_purged_log_id,
            };
            Ok(LogState {
                last_purged_log_id,
                last_log_id,
            })
        })
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        blocking(|| self.db.put_json(VOTE, vote))
    }

    async fn append<I>(&mut self, entries: I, synced: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry>,
    {
        blocking(|| {
            let mut batch = WriteBatch::default();
            for entry in entries {
                batch.put(key(entry.log_id.index), serde_json::to_vec(&entry)?);
            }
            self.db.write(batch)
        })?;
        synced.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let first = last.map_or(0, |last| last.index + 1);
        blocking(|| self.db.write(deletion(first..)))
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        blocking(|| {
            let start = self.purged()?.map_or(0, |purged| purged.index);
            let mut batch = deletion(start..=last.index);
            batch.put(PURGED, serde_json::to_vec(&last)?);
            self.db.write(batch)
        })
    }
}
