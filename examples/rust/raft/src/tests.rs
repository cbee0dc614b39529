//! Tests of the parts. `raft-kv demo` tests whole nodes.

use std::fs;
use std::future::pending;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use futures_util::stream;
use openraft::network::{RPCOption, RaftNetworkV2};
use openraft::raft::VoteRequest;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::{EntryPayload, RaftLogReader, RaftMetrics, RaftSnapshotBuilder, StorageError};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::timeout;

use crate::client::Client;
use crate::db::PAGE_BYTES;
use crate::log::Log;
use crate::peers::{HEARTBEAT, PAGE_TIMEOUT, Peer, Peers};
use crate::protocol::{Changes, Connection, Failure, Request};
use crate::server::check_identity;
use crate::snapshots::{RaftSnapshot, Snapshot};
use crate::state::{self, APPLIED, State, all_data};
use crate::{Entry, LogId, Result, Types, Vote};

/// The directory of a node, which is deleted after the test.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Self {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let name = format!(
            "raft-kv-{}-{}",
            std::process::id(),
            COUNT.fetch_add(1, SeqCst)
        );
        Self(std::env::temp_dir().join(name))
    }

    fn open(&self) -> Result<(Log, State)> {
        state::open(&self.0)
    }

    fn snapshot_count(&self) -> Result<usize> {
        Ok(fs::read_dir(self.0.join("snapshots"))?.count())
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn log_id(index: u64) -> LogId {
    openraft::testing::log_id::<Types>(1, 1, index)
}

fn entry(index: u64, changes: Value) -> Entry {
    Entry {
        log_id: log_id(index),
        payload: EntryPayload::Normal(serde_json::from_value(changes).unwrap()),
    }
}

async fn apply<const N: usize>(state: &mut State, entries: [Entry; N]) -> io::Result<()> {
    let without_clients = entries.map(|entry| Ok((entry, None)));
    state.apply(stream::iter(without_clients)).await
}

fn scan(state: &State, scan: Value) -> Result<Value> {
    Ok(json!(state.scan(&serde_json::from_value(scan)?)?))
}

async fn build_snapshot(state: &mut State) -> io::Result<RaftSnapshot> {
    state.get_snapshot_builder().await.build_snapshot().await
}

struct Builder;

impl StoreBuilder<Types, Log, State, Scratch> for Builder {
    async fn build(&self) -> Result<(Scratch, Log, State), StorageError<Types>> {
        let scratch = Scratch::new();
        let (log, state) = scratch.open().expect("cannot open a new directory");
        Ok((scratch, log, state))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn openraft_accepts_the_storage() -> Result<()> {
    Ok(Suite::test_all(Builder).await?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restart_keeps_the_vote_the_log_the_state_and_the_snapshot() -> Result<()> {
    let scratch = Scratch::new();
    let (mut log, mut state) = scratch.open()?;
    let entries = [0, 1, 2].map(|index| entry(index, json!({"count": index.to_string()})));
    log.save_vote(&Vote::new(7, 2)).await?;
    log.blocking_append(entries.clone()).await?;
    for entry in entries {
        build_snapshot(&mut state).await?;
        apply(&mut state, [entry]).await?;
    }
    log.purge(log_id(0)).await?;
    assert_eq!(scratch.snapshot_count()?, 1);
    drop((log, state));

    let (mut log, mut state) = scratch.open()?;
    assert_eq!(log.read_vote().await?, Some(Vote::new(7, 2)));
    assert_eq!(log.try_get_log_entries(..).await?.len(), 2);
    assert_eq!(state.applied_state().await?.0, Some(log_id(2)));
    assert_eq!(state.get("count")?.as_deref(), Some("2"));
    let snapshot = state.get_current_snapshot().await?.ok_or("no snapshot")?;
    assert_eq!(snapshot.meta.last_log_id, Some(log_id(1)));
    assert_eq!(
        snapshot.snapshot.db.view().get("data/count")?.as_deref(),
        Some("1")
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_returns_its_range_in_order() -> Result<()> {
    let scratch = Scratch::new();
    let (_, mut state) = scratch.open()?;
    let first = entry(0, json!({"é": "4", "b": "2", "gone": "5"}));
    let second = entry(1, json!({"": "0", "c": "3", "a": "1", "gone": null}));
    apply(&mut state, [first, second]).await?;

    let all = json!([["", "0"], ["a", "1"], ["b", "2"], ["c", "3"], ["é", "4"]]);
    assert_eq!(
        scan(&state, json!({}))?,
        json!({"pairs": all, "next": null})
    );
    assert_eq!(
        scan(&state, json!({"from": "a", "to": "c", "limit": 2}))?,
        json!({"pairs": [["a", "1"], ["b", "2"]], "next": null})
    );
    assert_eq!(
        scan(&state, json!({"from": "bb", "limit": 1}))?,
        json!({"pairs": [["c", "3"]], "next": "é"})
    );
    assert_eq!(
        scan(&state, json!({"from": "c", "to": "a"}))?["pairs"],
        json!([])
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn large_values_end_a_page() -> Result<()> {
    let scratch = Scratch::new();
    let (mut log, mut state) = scratch.open()?;
    let value = "x".repeat(PAGE_BYTES / 2);
    let entries = [0, 1, 2].map(|index| entry(index, json!({index.to_string(): value})));
    log.blocking_append(entries.clone()).await?;
    apply(&mut state, entries).await?;

    assert_eq!(scan(&state, json!({}))?["next"], "2");
    assert_eq!(log.limited_get_log_entries(0, 3).await?.len(), 2);
    assert_eq!(log.try_get_log_entries(0..3).await?.len(), 3);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_is_too_long_for_a_write_is_absent() -> Result<()> {
    let scratch = Scratch::new();
    let (_, mut state) = scratch.open()?;
    apply(&mut state, [entry(0, json!({}))]).await?;
    assert_eq!(state.get(&"k".repeat(9 << 20))?, None);
    Ok(())
}

/// Gives `follower` a snapshot at index 9 with the keys "a" to "c", one page for each.
async fn receive_snapshot(follower: &State) -> Result<Arc<Snapshot>> {
    let scratch = Scratch::new();
    let (_, mut leader) = scratch.open()?;
    let value = "x".repeat(PAGE_BYTES);
    apply(
        &mut leader,
        [entry(9, json!({"a": value, "b": value, "c": value}))],
    )
    .await?;
    let sent = build_snapshot(&mut leader).await?;
    let received = follower.snapshots.create_empty()?;
    for pairs in sent.snapshot.db.view().pages(all_data()) {
        received.db.put_pairs(pairs?)?;
    }
    received.db.put_json(APPLIED, &sent.meta)?;
    Ok(received)
}

/// A node must recover after any step of an installation, whether or not its log was purged.
#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_installation_leaves_the_old_state_or_the_new_one() -> Result<()> {
    for (steps, purged) in (0..4).flat_map(|steps| [(steps, false), (steps, true)]) {
        println!("{steps} steps, purged: {purged}");
        let scratch = Scratch::new();
        let (mut log, mut state) = scratch.open()?;
        apply(&mut state, [entry(0, json!({"old": ""}))]).await?;
        build_snapshot(&mut state).await?;
        let snapshot = receive_snapshot(&state).await?;
        state.snapshots.set_received(Some(&snapshot))?;
        if purged {
            log.purge(log_id(9)).await?;
        }
        if steps >= 1 {
            state.snapshots.set_current(&snapshot)?;
        }
        if steps >= 2 {
            state.clear()?;
            assert!(state.get("a").is_err());
        }
        if steps >= 3 {
            let meta = state::applied(&snapshot.db)?;
            state.install_snapshot(&meta, snapshot.clone()).await?;
        }
        drop((log, state, snapshot));

        let (_, mut state) = scratch.open()?;
        let is_new = purged || steps > 0;
        let index = if is_new { 9 } else { 0 };
        assert_eq!(state.applied_state().await?.0, Some(log_id(index)));
        for key in ["a", "b", "c", "old"] {
            assert_eq!(state.get(key)?.is_some(), is_new == (key != "old"), "{key}");
        }
        assert_eq!(scratch.snapshot_count()?, 1);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_abandoned_snapshot_is_deleted() -> Result<()> {
    let scratch = Scratch::new();
    let (_, state) = scratch.open()?;
    drop(receive_snapshot(&state).await?);
    assert_eq!(scratch.snapshot_count()?, 0);
    Ok(())
}

#[test]
fn a_directory_of_another_node_or_without_its_log_is_refused() -> Result<()> {
    let scratch = Scratch::new();
    for (id, count, accepted) in [(1, 3, true), (2, 3, false), (1, 5, false), (1, 3, true)] {
        assert_eq!(
            check_identity(&scratch.open()?.0, id, count).is_ok(),
            accepted
        );
    }
    fs::remove_dir_all(scratch.0.join("log"))?;
    assert!(scratch.open().is_err());
    Ok(())
}

/// A node that gives these answers, each on a new connection. At `None` it closes the connection.
async fn fake_node(answers: Vec<Option<Value>>) -> Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(async move {
        for answer in answers {
            let mut connection = Connection::new(listener.accept().await?.0)?;
            connection.read_line().await?;
            if let Some(answer) = answer {
                connection.send(&json!({"Ok": answer})).await?;
            }
        }
        Result::<()>::Ok(())
    });
    Ok(address)
}

#[tokio::test(flavor = "multi_thread")]
async fn heartbeats_go_on_during_a_snapshot() -> Result<()> {
    let scratch = Scratch::new();
    let snapshot = build_snapshot(&mut scratch.open()?.1).await?;
    let follower = TcpListener::bind("127.0.0.1:0").await?;
    let mut peer = Peer::new(follower.local_addr()?);
    let (vote, option) = (Vote::new_committed(1, 1), RPCOption::new(HEARTBEAT));
    tokio::spawn(async move { peer.full_snapshot(vote, snapshot, pending(), option).await });

    let _unanswered_transfer = follower.accept().await?;
    let (second, _) = timeout(PAGE_TIMEOUT, follower.accept()).await??;
    let request = serde_json::from_slice(&Connection::new(second)?.read_line().await?)?;
    assert!(matches!(request, Request::Heartbeat(sent) if sent == vote));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_is_kept_for_a_follower_only_while_it_works() -> Result<()> {
    let mut peer = Peer::new(fake_node(vec![Some(Value::Null), None]).await?);
    let peers = Peers([(2, peer.clone())].into());
    let mut metrics = RaftMetrics::new_initial(1);
    metrics.snapshot = Some(log_id(100));
    metrics.replication = Some([(2, Some(log_id(5)))].into());
    assert_eq!(peers.purge_limit(&metrics, 10), Some(90));

    peer.call::<()>(Request::Status).await?;
    assert_eq!(peers.purge_limit(&metrics, 10), Some(5));

    let scratch = Scratch::new();
    let snapshot = build_snapshot(&mut scratch.open()?.1).await?;
    let option = RPCOption::new(HEARTBEAT);
    let sent = peer.full_snapshot(Vote::new(1, 1), snapshot, pending(), option);
    assert!(sent.await.is_err());
    assert_eq!(peers.purge_limit(&metrics, 10), Some(90));
    Ok(())
}

#[tokio::test]
async fn a_call_to_a_silent_node_times_out() -> Result<()> {
    let silent = TcpListener::bind("127.0.0.1:0").await?;
    let mut peer = Peer::new(silent.local_addr()?);
    let request = VoteRequest::new(Vote::new(1, 1), None);
    let call = peer.vote(request, RPCOption::new(HEARTBEAT));
    assert!(timeout(PAGE_TIMEOUT, call).await?.is_err());
    Ok(())
}

#[tokio::test]
async fn a_client_repeats_a_read_without_an_answer_but_not_a_write() -> Result<()> {
    let mut client = Client::new(&[fake_node(vec![None, None, Some(json!("third"))]).await?]);
    let written = client
        .call::<Value>(&Request::Write(Changes::default()))
        .await;
    assert!(matches!(written, Err(Failure::Unknown(_))));
    assert_eq!(
        client.call::<Value>(&Request::Get("a".into())).await?,
        "third"
    );
    Ok(())
}
