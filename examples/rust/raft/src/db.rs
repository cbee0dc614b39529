//! A lissom database whose keys and values are text, and whose writes are all synced.

use std::io;
use std::ops::Range;
use std::path::Path;
use std::sync::LazyLock;

use rocksdb::{BlockBasedOptions, Cache, DB, IteratorMode, ReadOptions, WriteBatch, WriteOptions};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::task::block_in_place;

use crate::Result;

/// A page ends with the pair that reaches this size. Scans, replication and snapshots all go page
/// by page, so their memory does not grow with the database.
pub const PAGE_BYTES: usize = 128 << 10;

/// The databases of a process share this cache, and with it one memory budget.
static OPTIONS: LazyLock<rocksdb::Options> = LazyLock::new(|| {
    let mut tables = BlockBasedOptions::default();
    tables.set_block_cache(&Cache::new_lru_cache(64 << 20));
    let mut options = rocksdb::Options::default();
    options.set_block_based_table_factory(&tables);
    options.set_write_buffer_size(16 << 20);
    options.create_if_missing(true);
    options
});

pub type Pairs = Vec<(String, String)>;

#[derive(Default, Serialize, Deserialize)]
pub struct Page {
    pub pairs: Pairs,
    /// The key at which the next page begins, unless this is the last one.
    pub next: Option<String>,
}

pub struct Db(DB);

impl Db {
    pub fn open(path: &Path) -> Result<Self> {
        Ok(Self(DB::open(&OPTIONS, path)?))
    }

    pub fn open_read_only(path: &Path) -> Result<Self> {
        Ok(Self(DB::open_for_read_only(&OPTIONS, path, false)?))
    }

    /// Applies all of the batch or nothing. After this call it survives a power cut.
    pub fn write(&self, batch: WriteBatch) -> Result<()> {
        let mut options = WriteOptions::default();
        options.set_sync(true);
        Ok(self.0.write_opt(batch, &options)?)
    }

    pub fn put_pairs(&self, pairs: Pairs) -> Result<()> {
        let mut batch = WriteBatch::default();
        for (key, value) in pairs {
            batch.put(key, value);
        }
        self.write(batch)
    }

    pub fn put_json(&self, key: &str, value: &impl Serialize) -> Result<()> {
        self.put_pairs(vec![(key.into(), serde_json::to_string(value)?)])
    }

    /// Makes a durable copy at `path`. Its tables are hard links, so it is cheap at any size.
    pub fn checkpoint(&self, path: &Path) -> Result<()> {
        Ok(rocksdb::checkpoint::Checkpoint::new(&self.0)?.create_checkpoint(path)?)
    }

    pub fn view(&self) -> View<'_> {
        View(self.0.snapshot())
    }
}

/// A database as it was at one moment.
pub struct View<'a>(rocksdb::Snapshot<'a>);

impl View<'_> {
    pub fn get(&self, key: &str) -> Result<Option<String>> {
        Ok(self.0.get(key)?.map(String::from_utf8).transpose()?)
    }

    pub fn get_json<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>> {
        let json = self.0.get(key)?;
        Ok(json.map(|json| serde_json::from_slice(&json)).transpose()?)
    }

    /// Returns the first pairs of the range in order, at most `limit` of them.
    pub fn page(&self, keys: Range<String>, limit: usize) -> Result<Page> {
        let mut options = ReadOptions::default();
        options.set_iterate_range(keys);
        let mut page = Page::default();
        let mut bytes = 0;
        for pair in self.0.iterator_opt(IteratorMode::Start, options) {
            let (key, value) = pair?;
            let key = String::from_utf8(key.into())?;
            if page.pairs.len() == limit || bytes >= PAGE_BYTES {
                page.next = Some(key);
                break;
            }
            bytes += key.len() + value.len();
            page.pairs.push((key, String::from_utf8(value.into())?));
        }
        Ok(page)
    }

    /// Returns all pairs of the range, one page at a time.
    pub fn pages(&self, keys: Range<String>) -> impl Iterator<Item = Result<Pairs>> {
        let mut next = Some(keys.start);
        std::iter::from_fn(move || {
            let page = self.page(next.take()?..keys.end.clone(), usize::MAX);
            Some(page.map(|page| {
                next = page.next;
                page.pairs
            }))
        })
    }

    pub fn last_value(&self, keys: Range<String>) -> Result<Option<Box<[u8]>>> {
        let mut options = ReadOptions::default();
        options.set_iterate_range(keys);
        let last = self.0.iterator_opt(IteratorMode::End, options).next();
        Ok(last.transpose()?.map(|(_, value)| value))
    }
}

/// Reads or writes for openraft, which stops the node after an error. Other tasks move to another
/// thread while this one waits for the disk.
pub fn blocking<T>(work: impl FnOnce() -> Result<T>) -> io::Result<T> {
    block_in_place(work).map_err(io::Error::other)
}
