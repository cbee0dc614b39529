//! One node: it starts openraft, and answers clients and the other nodes.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::raft::{AppendEntriesRequest, SnapshotResponse, StreamAppendResult};
use openraft::{Config, Raft, ReadPolicy, SnapshotPolicy};
use serde::Serialize;
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::task::block_in_place;
use tokio::time::{sleep, timeout};

use crate::log::Log;
use crate::peers::{HEARTBEAT, PAGE_TIMEOUT, Peer, Peers};
use crate::protocol::{Changes, Connection, Failure, MAX_WRITE_BYTES, Request, Status};
use crate::snapshots::{RaftSnapshot, Snapshot};
use crate::state::{self, APPLIED, Applied, State};
use crate::{NodeId, Result, Types, Vote};

/// How long a client's request waits for a majority.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(clap::Args)]
pub struct Options {
    /// The addresses of all nodes, with commas between them, in the same order on each.
    #[arg(long, required = true, value_delimiter = ',')]
    nodes: Vec<SocketAddr>,
    /// The place of this node in that list, from 1.
    #[arg(long)]
    id: NodeId,
    /// Makes a snapshot after so many entries, and keeps as many older ones in the log.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..))]
    snapshot_every: u64,
    /// Exits when the standard input is closed.
    #[arg(long)]
    exit_with_stdin: bool,
    directory: PathBuf,
}

/// Returns only with an error. To stop a node, kill it.
pub async fn run(options: Options) -> Result<()> {
    if options.exit_with_stdin {
        std::thread::spawn(|| {
            let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            std::process::exit(0);
        });
    }
    let peers = options.nodes.into_iter().map(Peer::new);
    let peers = Peers((1..).zip(peers).collect());
    let members: BTreeSet<NodeId> = peers.0.keys().copied().collect();
    let own = peers.0.get(&options.id).ok_or("--id is not in --nodes")?;
    let listener = TcpListener::bind(own.link.address).await?;

    let (log, state) = state::open(&options.directory)?;
    check_identity(&log, options.id, members.len())?;
    let config = Config {
        heartbeat_interval: HEARTBEAT.as_millis() as u64,
        election_timeout_min: 750,
        election_timeout_max: 1500,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(options.snapshot_every),
        max_in_snapshot_log_to_keep: u64::MAX, // The loop below purges the log.
        ..Config::default()
    };
    let config = Arc::new(config.validate()?);
    let raft = Raft::new(options.id, config, peers.clone(), log, state.clone()).await?;
    // Every new node may do this, because all name the same members.
    if !raft.is_initialized().await? {
        raft.initialize(members).await?;
    }

    let node = Node {
        raft: raft.clone(),
        state,
        installing: Mutex::default(),
    };
    tokio::spawn(accept(listener, Arc::new(node)));
    loop {
        sleep(HEARTBEAT).await;
        // This returns the error if openraft has stopped.
        raft.with_raft_state(|_| ()).await?;
        let limit = peers.purge_limit(&raft.metrics().borrow_watched(), options.snapshot_every);
        if let Some(index) = limit {
            raft.trigger().purge_log(index).await?;
        }
    }
}

/// A node with another node's directory could vote twice in one term.
pub fn check_identity(log: &Log, id: NodeId, count: usize) -> Result<()> {
    let given = format!("node {id} of {count}");
    match log.db.view().get_json::<String>("identity")? {
        None => log.db.put_json("identity", &given),
        Some(saved) if saved == given => Ok(()),
        Some(saved) => Err(format!("the directory belongs to {saved}, not to {given}").into()),
    }
}

async fn accept(listener: TcpListener, node: Arc<Node>) {
    loop {
        match listener.accept().await {
            // An error ends only its connection.
            Ok((stream, _)) => drop(tokio::spawn(node.clone().serve(stream))),
            Err(error) => {
                eprintln!("cannot accept a connection: {error}");
                sleep(HEARTBEAT).await;
            }
        }
    }
}

fn json(answer: Result<impl Serialize, impl ToString>) -> Result<Value, Failure> {
    serde_json::to_value(answer.map_err(Failure::try_again)?).map_err(Failure::unknown)
}

struct Node {
    raft: Raft<Types, State>,
    state: State,
    /// Only one snapshot at a time can be recorded as received.
    installing: Mutex<()>,
}

/// The snapshot that is arriving on a connection. It is deleted if the connection ends early.
type Incoming = Option<Arc<Snapshot>>;

impl Node {
    async fn serve(self: Arc<Self>, stream: TcpStream) -> Result<()> {
        let mut connection = Connection::new(stream)?;
        let mut incoming = None;
        loop {
            let line = match incoming {
                Some(_) => timeout(PAGE_TIMEOUT, connection.read_line()).await??,
                None => connection.read_line().await?,
            };
            let answer = match serde_json::from_slice(&line) {
                Ok(request) => self.answer(request, &mut incoming).await,
                Err(error) => Err(Failure::Invalid(error.to_string())),
            };
            connection.send(&answer).await?;
        }
    }

    async fn answer(&self, request: Request, incoming: &mut Incoming) -> Result<Value, Failure> {
        let no_snapshot = || Failure::Invalid("no snapshot was begun".into());
        match request {
            Request::Write(changes) => self.write(changes).await.map(|()| Value::Null),
            Request::Get(key) => json(self.read(|state| state.get(&key)).await),
            Request::Scan(scan) => json(self.read(|state| state.scan(&scan)).await),
            Request::Status => serde_json::to_value(self.status()).map_err(Failure::unknown),
            Request::Vote(request) => json(self.raft.vote(request).await),
            Request::Append(request) => json(self.append(request).await),
            Request::Heartbeat(vote) => {
                self.heartbeat(vote).await;
                Ok(Value::Null)
            }
            Request::SnapshotBegin => {
                let empty = block_in_place(|| self.state.snapshots.create_empty());
                let empty =
                    empty.inspect_err(|error| eprintln!("cannot store a snapshot: {error}"));
                json(empty.map(|empty| *incoming = Some(empty)))
            }
            Request::SnapshotPage(pairs) => {
                let snapshot = incoming.as_ref().ok_or_else(no_snapshot)?;
                let stored = block_in_place(|| snapshot.db.put_pairs(pairs));
                json(stored.inspect_err(|error| eprintln!("cannot store a snapshot: {error}")))
            }
            Request::SnapshotEnd(vote, meta) => {
                let snapshot = incoming.take().ok_or_else(no_snapshot)?;
                json(self.install(vote, meta, snapshot).await)
            }
        }
    }

    /// Succeeds when a majority has synced the changes, and this node has applied them.
    async fn write(&self, changes: Changes) -> Result<(), Failure> {
        let bytes = serde_json::to_vec(&changes)
            .map_err(Failure::try_again)?
            .len();
        if bytes > MAX_WRITE_BYTES {
            let cause = format!("the write has {bytes} bytes, and the limit is {MAX_WRITE_BYTES}");
            return Err(Failure::Invalid(cause));
        }
        if !self.raft.metrics().borrow_watched().state.is_leader() {
            return Err(Failure::try_again("this node is not the leader"));
        }
        // From here on no error is certain. Even if openraft says that another node is the leader
        // now, that node may have the entry and commit it.
        let written = timeout(REQUEST_TIMEOUT, self.raft.client_write(changes)).await;
        written
            .map_err(Failure::unknown)?
            .map_err(Failure::unknown)?;
        Ok(())
    }

    /// Reads once a majority has confirmed this leader, and all committed entries are applied.
    async fn read<T>(&self, read: impl FnOnce(&State) -> Result<T>) -> Result<T> {
        let confirmed = self.raft.ensure_linearizable(ReadPolicy::ReadIndex);
        timeout(REQUEST_TIMEOUT, confirmed).await??;
        block_in_place(|| read(&self.state))
    }

    fn status(&self) -> Status {
        let metrics = self.raft.metrics().borrow_watched().clone();
        Status {
            term: metrics.current_term,
            leader: metrics.current_leader,
            applied: metrics.last_applied.map_or(0, |id| id.index),
            purged: metrics.purged.map_or(0, |id| id.index),
        }
    }

    /// Returns openraft's answer in the form that can be serialized.
    async fn append(
        &self,
        request: AppendEntriesRequest<Types>,
    ) -> Result<StreamAppendResult<Types>> {
        Ok(self.raft.append_entries(request).await?.map_err(Into::into))
    }

    /// openraft puts off its election at once, but does not answer while it installs a snapshot.
    async fn heartbeat(&self, vote: Vote) {
        let empty = AppendEntriesRequest {
            vote,
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };
        let _ = timeout(HEARTBEAT, self.raft.append_entries(empty)).await;
    }

    async fn install(
        &self,
        vote: Vote,
        meta: Applied,
        snapshot: Arc<Snapshot>,
    ) -> Result<SnapshotResponse<Types>> {
        let _installing = self.installing.lock().await;
        // If openraft has failed, the next start may need the snapshot that is recorded now.
        self.raft.with_raft_state(|_| ()).await?;
        block_in_place(|| {
            snapshot.db.put_json(APPLIED, &meta)?;
            self.state.snapshots.set_received(Some(&snapshot))
        })?;
        let snapshot = RaftSnapshot { meta, snapshot };
        let answer = self.raft.install_full_snapshot(vote, snapshot).await?;
        block_in_place(|| self.state.snapshots.set_received(None))?;
        Ok(answer)
    }
}
