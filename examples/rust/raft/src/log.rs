//! The Raft log and the vote, in the database `log`. Each change is synced before it returns.

use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;

use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, RaftLogReader, Vote};
use rocksdb::WriteBatch;

use crate::db::{Db, Pairs, StorageResult, reading, writing};
use crate::{NodeId, Result, Types};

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

fn decode(pairs: Pairs) -> Result<Vec<Entry<Types>>> {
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
    pub fn purged(&self) -> Result<Option<LogId<NodeId>>> {
        self.db.view().get_json(PURGED)
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R>(&mut self, indexes: R) -> StorageResult<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64>,
    {
        reading(|| {
            let mut entries = Vec::new();
            for pairs in self.db.view().pages(keys(indexes)) {
                entries.extend(decode(pairs?)?);
            }
            Ok(entries)
        })
    }

    /// A follower must store these entries within one heartbeat interval, so it gets one page.
    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> StorageResult<Vec<Entry<Types>>> {
        reading(|| decode(self.db.view().page(keys(start..end), usize::MAX)?.pairs))
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> StorageResult<LogState<Types>> {
        reading(|| {
            let last_purged_log_id = self.purged()?;
            let last_log_id = match self.db.view().last_value(keys(..))? {
                Some(json) => Some(serde_json::from_slice::<Entry<Types>>(&json)?.log_id),
                None => last_purged_log_id,
            };
            Ok(LogState {
                last_purged_log_id,
                last_log_id,
            })
        })
    }

    async fn save_vote(&mut self, vote: &Vote<NodeId>) -> StorageResult<()> {
        writing(|| self.db.put_json(VOTE, vote))
    }

    async fn read_vote(&mut self) -> StorageResult<Option<Vote<NodeId>>> {
        reading(|| self.db.view().get_json(VOTE))
    }

    async fn append<I>(&mut self, entries: I, synced: LogFlushed<Types>) -> StorageResult<()>
    where
        I: IntoIterator<Item = Entry<Types>>,
    {
        writing(|| {
            let mut batch = WriteBatch::default();
            for entry in entries {
                batch.put(key(entry.log_id.index), serde_json::to_vec(&entry)?);
            }
            self.db.write(batch)
        })?;
        synced.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId<NodeId>) -> StorageResult<()> {
        writing(|| self.db.write(deletion(first.index..)))
    }

    async fn purge(&mut self, last: LogId<NodeId>) -> StorageResult<()> {
        writing(|| {
            let start = self.purged()?.map_or(0, |purged| purged.index);
            let mut batch = deletion(start..=last.index);
            batch.put(PURGED, serde_json::to_vec(&last)?);
            self.db.write(batch)
        })
    }
}
