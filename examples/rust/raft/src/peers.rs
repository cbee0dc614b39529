//! Sends openraft's messages to the other nodes.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest,
    VoteResponse,
};
use openraft::{EmptyNode, RaftMetrics, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use tokio::task::block_in_place;
use tokio::time::{sleep, timeout};

use crate::protocol::{Connection, Link, Request};
use crate::snapshots::{RaftSnapshot, Snapshot};
use crate::state::all_data;
use crate::{NodeId, Result, Types, Vote};

pub const HEARTBEAT: Duration = Duration::from_millis(200);
/// Either side gives up a snapshot if one page takes this long.
pub const PAGE_TIMEOUT: Duration = Duration::from_secs(30);

type RpcResult<T> = Result<T, RPCError<Types>>;

/// After this error openraft waits a little, and tries again.
fn unreachable(cause: impl ToString) -> Unreachable<Types> {
    Unreachable::from_string(cause)
}

/// A node of the cluster.
#[derive(Clone)]
pub struct Peer {
    pub link: Link,
    /// When it last answered, unless it has failed to take a snapshot since.
    answered: Arc<Mutex<Option<Instant>>>,
}

impl Peer {
    pub fn new(address: SocketAddr) -> Self {
        let (link, answered) = (Link::new(address), Arc::default());
        Self { link, answered }
    }

    fn works(&self) -> bool {
        let answered = *self.answered.lock().unwrap();
        answered.is_some_and(|at| at.elapsed() < Duration::from_secs(5))
    }

    pub async fn call<T: DeserializeOwned>(
        &self,
        request: Request,
    ) -> Result<T, Unreachable<Types>> {
        let answer = self.link.call(&request).await.map_err(unreachable)?;
        *self.answered.lock().unwrap() = Some(Instant::now());
        Ok(answer)
    }

    /// openraft leaves timeouts to the network. It sends no further heartbeat to a node until the
    /// previous call has returned, so a call must not wait forever.
    async fn rpc<T: DeserializeOwned>(&self, request: Request, option: RPCOption) -> RpcResult<T> {
        let answer = timeout(option.hard_ttl(), self.call(request)).await;
        Ok(answer.map_err(|late| NetworkError::new(&late))??)
    }
}

#[derive(Clone)]
pub struct Peers(pub BTreeMap<NodeId, Peer>);

impl Peers {
    /// The last entry that this node may purge. It keeps `keep` entries before its snapshot, and
    /// all that a working follower lacks. openraft's own rule would purge those while the follower
    /// gets a snapshot, so under load it would need one snapshot after the other.
    pub fn purge_limit(&self, metrics: &RaftMetrics<Types>, keep: u64) -> Option<u64> {
        let mut limit = metrics.snapshot?.index.checked_sub(keep)?;
        for (id, stored) in metrics.replication.iter().flatten() {
            if self.0[id].works() {
                limit = limit.min(stored.as_ref()?.index);
            }
        }
        Some(limit)
    }
}

impl RaftNetworkFactory<Types> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, id: NodeId, _: &EmptyNode) -> Peer {
        self.0[&id].clone()
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = Arc<Snapshot>;

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        self.rpc(Request::Vote(request), option).await
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<AppendResult<Types>> {
        let answer: StreamAppendResult<Types> = self.rpc(Request::Append(request), option).await?;
        Ok(answer.map_err(Into::into))
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: RaftSnapshot,
        cancel: impl Future<Output = ReplicationClosed>,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let answer = tokio::select! {
            answer = send_snapshot(self.link.address, vote, snapshot) => answer,
            Err(error) = send_heartbeats(self, vote) => Err(error),
            closed = cancel => return Err(closed.into()),
        };
        if answer.is_err() {
            *self.answered.lock().unwrap() = None;
        }
        Ok(answer.map_err(unreachable)?)
    }
}

async fn send_snapshot(
    address: SocketAddr,
    vote: Vote,
    snapshot: RaftSnapshot,
) -> Result<SnapshotResponse<Types>> {
    let mut connection = Connection::open(address).await?;
    connection.call::<()>(&Request::SnapshotBegin).await??;
    let view = snapshot.snapshot.db.view();
    let mut pages = view.pages(all_data());
    while let Some(pairs) = block_in_place(|| pages.next()) {
        let pairs = pairs.inspect_err(|error| eprintln!("cannot read the snapshot: {error}"))?;
        let page = Request::SnapshotPage(pairs);
        timeout(PAGE_TIMEOUT, connection.call::<()>(&page)).await???;
    }
    // The follower answers when it has installed the snapshot, which takes a time that grows with
    // the data. So there is no timeout, only the heartbeats.
    let end = Request::SnapshotEnd(vote, snapshot.meta);
    Ok(connection.call(&end).await??)
}

/// Returns if the follower has died. A follower answers these heartbeats even while it installs a
/// snapshot, unlike openraft's own, so the leader knows that it must keep the log for it.
async fn send_heartbeats(peer: &Peer, vote: Vote) -> Result<Infallible> {
    loop {
        sleep(HEARTBEAT).await;
        timeout(PAGE_TIMEOUT, peer.call::<()>(Request::Heartbeat(vote))).await??;
    }
}
