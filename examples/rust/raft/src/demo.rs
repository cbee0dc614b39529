//! Runs three nodes as child processes, kills them, and checks that no acknowledged write is lost.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::client::Client;
use crate::db::{Page, Pairs};
use crate::protocol::{Changes, Failure, Link, Request, Scan, Status};
use crate::{NodeId, Result, state};

const NODES: [NodeId; 3] = [1, 2, 3];
const WRITERS: u64 = 8;
const SNAPSHOT_EVERY: u64 = 100;

pub async fn run(directory: &Path) -> Result<()> {
    let mut cluster = Cluster::new(directory)?;
    NODES.into_iter().try_for_each(|id| cluster.start(id))?;
    let stop = Arc::new(AtomicBool::new(false));
    let mut writers = JoinSet::new();
    for writer in 0..WRITERS {
        writers.spawn(write(writer, Client::new(&cluster.addresses), stop.clone()));
    }
    println!("Three nodes run, and {WRITERS} clients write.");
    lose_the_leader(&mut cluster).await?;
    stop.store(true, SeqCst);
    let mut acknowledged = Pairs::new();
    for pairs in writers.join_all().await {
        acknowledged.extend(pairs?);
    }
    lose_all(&mut cluster).await?;
    check(&mut cluster, &acknowledged).await
}

/// Writes new keys and reads each back. Returns the pairs that were acknowledged.
async fn write(writer: u64, mut client: Client, stop: Arc<AtomicBool>) -> Result<Pairs> {
    let mut acknowledged = Pairs::new();
    for count in (0..).take_while(|_| !stop.load(SeqCst)) {
        let key = format!("{count:06}/{writer}");
        let value = format!("{key} ").repeat(50);
        let changes = Changes([(key.clone(), Some(value.clone()))].into());
        match client.call(&Request::Write(changes)).await {
            Ok(()) => {}
            Err(Failure::Unknown(_)) => continue,
            Err(failure) => return Err(failure.into()),
        }
        let found: Option<String> = client.call(&Request::Get(key.clone())).await?;
        if found.as_ref() != Some(&value) {
            return Err(format!("a read has missed the acknowledged write of {key}").into());
        }
        acknowledged.push((key, value));
    }
    Ok(acknowledged)
}

async fn lose_the_leader(cluster: &mut Cluster) -> Result<()> {
    let (old, _) = cluster.leader(|s| s.applied >= 3 * SNAPSHOT_EVERY).await?;
    cluster.kill(old);
    println!("Killed the leader, node {old}.");
    let (new, elected) = cluster.leader(|_| true).await?;
    println!("Node {new} is the leader now.");

    // The old leader stays away until only a snapshot can bring it up to date.
    let beyond_its_log = elected.applied + SNAPSHOT_EVERY;
    let (_, status) = cluster.leader(|s| s.purged > beyond_its_log).await?;
    cluster.start(old)?;
    let goal = status.applied + SNAPSHOT_EVERY;
    cluster.wait(|id, s| id == old && s.applied >= goal).await?;
    println!("Restarted node {old}. It has caught up from a snapshot.");
    Ok(())
}

async fn lose_all(cluster: &mut Cluster) -> Result<()> {
    let (leader, _) = cluster.leader(|_| true).await?;
    for follower in NODES.into_iter().filter(|&id| id != leader) {
        cluster.kill(follower);
    }
    let read = Request::Get("any".into());
    if cluster
        .link(leader)
        .call::<Option<String>>(&read)
        .await
        .is_ok()
    {
        return Err("a leader without a majority has answered a read".into());
    }
    println!("Killed both followers. The leader refuses to read without them.");
    cluster.kill(leader);
    NODES.into_iter().try_for_each(|id| cluster.start(id))?;
    println!("Killed the leader, too, and restarted all three.");
    Ok(())
}

async fn check(cluster: &mut Cluster, acknowledged: &Pairs) -> Result<()> {
    let mut client = Client::new(&cluster.addresses);
    let mut found = Pairs::new();
    let mut next = Some(String::new());
    while let Some(from) = next {
        let (to, limit) = (None, None);
        let page: Page = client
            .call(&Request::Scan(Scan { from, to, limit }))
            .await?;
        found.extend(page.pairs);
        next = page.next;
    }
    if !found.is_sorted_by(|a, b| a.0 < b.0) {
        return Err("the scan is out of order".into());
    }
    if let Some((key, _)) = acknowledged
        .iter()
        .find(|p| found.binary_search(p).is_err())
    {
        return Err(format!("the scan lacks {key}").into());
    }
    println!(
        "A scan finds all {} acknowledged writes.",
        acknowledged.len()
    );

    // Only leaders answer reads, so the other copies are checked on the disk.
    let (_, last) = cluster.leader(|_| true).await?;
    for node in NODES {
        cluster
            .wait(|id, s| id == node && s.applied >= last.applied)
            .await?;
    }
    for node in NODES {
        cluster.kill(node);
        let (_, state) = state::open(&cluster.directory(node))?;
        for (key, value) in acknowledged {
            if state.get(key)?.as_ref() != Some(value) {
                return Err(format!("node {node} lacks {key}").into());
            }
        }
    }
    println!("Each of the three directories has them all.");
    Ok(())
}

/// A running node, which gets SIGKILL when it is dropped.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        // These fail only if it has ended already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

struct Cluster {
    root: PathBuf,
    addresses: Vec<SocketAddr>,
    running: BTreeMap<NodeId, Process>,
}

impl Cluster {
    fn new(root: &Path) -> Result<Self> {
        std::fs::create_dir(root).map_err(|error| format!("{}: {error}", root.display()))?;
        // All of 127.0.0.0/8 is loopback. On an address of our own, no other program takes the port
        // of a node while it is down.
        let host = Ipv4Addr::from(0x7f80_0000 | std::process::id());
        let mut addresses = Vec::new();
        for listener in &NODES.map(|_| TcpListener::bind((host, 0))) {
            addresses.push(
                listener
                    .as_ref()
                    .map_err(ToString::to_string)?
                    .local_addr()?,
            );
        }
        Ok(Self {
            root: root.into(),
            addresses,
            running: BTreeMap::new(),
        })
    }

    fn directory(&self, id: NodeId) -> PathBuf {
        self.root.join(format!("node{id}"))
    }

    fn link(&self, id: NodeId) -> Link {
        Link::new(self.addresses[id as usize - 1])
    }

    fn start(&mut self, id: NodeId) -> Result<()> {
        let child = Command::new(std::env::current_exe()?)
            .arg("serve")
            .args(self.addresses.iter().map(|node| format!("--nodes={node}")))
            .arg(format!("--id={id}"))
            .arg(format!("--snapshot-every={SNAPSHOT_EVERY}"))
            // However the demo ends, the system closes this pipe, and so no node stays behind.
            .stdin(Stdio::piped())
            .arg("--exit-with-stdin")
            .arg(self.directory(id))
            .spawn()?;
        self.running.insert(id, Process(child));
        Ok(())
    }

    fn kill(&mut self, id: NodeId) {
        self.running.remove(&id);
    }

    /// Waits for a leader whose status is `ready`.
    async fn leader(&mut self, ready: impl Fn(&Status) -> bool) -> Result<(NodeId, Status)> {
        self.wait(|id, s| s.leader == Some(id) && ready(s)).await
    }

    /// Waits for any node whose status is `ready`.
    async fn wait(&mut self, ready: impl Fn(NodeId, &Status) -> bool) -> Result<(NodeId, Status)> {
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(120) {
            for id in NODES {
                let link = self.link(id);
                let Some(Process(child)) = self.running.get_mut(&id) else {
                    continue;
                };
                if let Some(end) = child.try_wait()? {
                    return Err(format!("node {id} has ended by itself, with {end}").into());
                }
                let status = timeout(Duration::from_secs(1), link.call(&Request::Status)).await;
                if let Ok(Ok(status)) = status
                    && ready(id, &status)
                {
                    return Ok((id, status));
                }
            }
            sleep(Duration::from_millis(50)).await;
        }
        Err("the nodes have made no progress for two minutes".into())
    }
}
