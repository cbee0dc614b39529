//! A first program in Rust. The crate `rocksdb` is linked with liblissom-rocksdb, as
//! docs/c-go-rust.md describes. The argument is the directory of the database.

use rocksdb::{DB, IteratorMode, WriteOptions};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = std::env::args_os().nth(1);
    let db = DB::open_default(path.ok_or("usage: quickstart DIRECTORY")?)?;

    // A synced write survives a power cut.
    let mut synced = WriteOptions::default();
    synced.set_sync(true);
    db.put_opt("otter", "eats urchins", &synced)?;
    db.put_opt("urchin", "eats kelp", &synced)?;

    let diet = db.get("otter")?.ok_or("the otter is missing")?;
    println!("The otter {}.", diet.escape_ascii());

    // Keys come in order.
    for pair in db.iterator(IteratorMode::Start) {
        let (key, value) = pair?;
        println!("{}: {}", key.escape_ascii(), value.escape_ascii());
    }
    Ok(())
}
