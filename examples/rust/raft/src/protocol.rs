//! What clients and nodes say to each other over TCP. A request is one line of JSON, and so is its
//! answer: `{"Ok":...}` or `{"Err":...}`.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::sync::{Arc, Mutex};

use openraft::raft::{AppendEntriesRequest, VoteRequest};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use crate::db::{PAGE_BYTES, Pairs};
use crate::state::Applied;
use crate::{NodeId, Result, Types, Vote};

/// The limit for the JSON of one write.
pub const MAX_WRITE_BYTES: usize = PAGE_BYTES;
/// This leaves room for a page in which JSON must escape every byte.
const MAX_LINE_BYTES: u64 = 16 * PAGE_BYTES as u64;

/// New values for keys, which take effect together. `None` deletes its key.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Changes(pub BTreeMap<String, Option<String>>);

/// openraft uses this in its diagnostic messages.
impl fmt::Display for Changes {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "changes to {} keys", self.0.len())
    }
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request {
    // From clients.
    Write(Changes),
    Get(String),
    Scan(Scan),
    Status,
    // From other nodes. The requests of one snapshot use one connection.
    Vote(VoteRequest<Types>),
    Append(AppendEntriesRequest<Types>),
    Heartbeat(Vote),
    SnapshotBegin,
    SnapshotPage(Pairs),
    SnapshotEnd(Vote, Applied),
}

/// Asks for a page of the pairs with `from <= key < to`, in the order of the keys' bytes.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Scan {
    pub from: String,
    pub to: Option<String>,
    pub limit: Option<NonZeroUsize>,
}

/// What one node believes. The last two are indexes of the log.
#[derive(Serialize, Deserialize)]
pub struct Status {
    pub term: u64,
    pub leader: Option<NodeId>,
    pub applied: u64,
    pub purged: u64,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Failure {
    /// The request is wrong, and nothing was written.
    Invalid(String),
    /// Nothing was written. Ask another node, or later.
    TryAgain(String),
    /// A write may have taken effect, or may still do so.
    Unknown(String),
}

impl Failure {
    pub fn try_again(cause: impl ToString) -> Self {
        Self::TryAgain(cause.to_string())
    }

    pub fn unknown(cause: impl ToString) -> Self {
        Self::Unknown(cause.to_string())
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Self::Invalid(cause) => write!(f, "invalid request: {cause}"),
            Self::TryAgain(cause) => write!(f, "try again: {cause}"),
            Self::Unknown(cause) => write!(f, "the outcome is unknown: {cause}"),
        }
    }
}

impl std::error::Error for Failure {}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    pub fn new(stream: TcpStream) -> Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    pub async fn open(address: SocketAddr) -> Result<Self> {
        Self::new(TcpStream::connect(address).await?)
    }

    pub async fn send(&mut self, message: &impl Serialize) -> Result<()> {
        let mut line = serde_json::to_vec(message)?;
        line.push(b'\n');
        Ok(self.0.write_all(&line).await?)
    }

    pub async fn read_line(&mut self) -> Result<Vec<u8>> {
        let mut line = Vec::new();
        let mut limited = (&mut self.0).take(MAX_LINE_BYTES);
        limited.read_until(b'\n', &mut line).await?;
        if !line.ends_with(b"\n") {
            return Err("the connection was closed, or a line is too long".into());
        }
        Ok(line)
    }

    /// The outer error is that of the connection, and the inner one that of the other side.
    pub async fn call<T>(&mut self, request: &Request) -> Result<Result<T, Failure>>
    where
        T: DeserializeOwned,
    {
        self.send(request).await?;
        Ok(serde_json::from_slice(&self.read_line().await?)?)
    }
}

/// The way to one node. Its clones share the connections that are not in use.
#[derive(Clone)]
pub struct Link {
    pub address: SocketAddr,
    idle: Arc<Mutex<Vec<Connection>>>,
}

impl Link {
    pub fn new(address: SocketAddr) -> Self {
        let idle = Arc::default();
        Self { address, idle }
    }

    /// A call that is cancelled closes its connection, so no later call gets its answer.
    pub async fn call<T: DeserializeOwned>(&self, request: &Request) -> Result<T, Failure> {
        let idle = self.idle.lock().unwrap().pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => Connection::open(self.address)
                .await
                .map_err(Failure::try_again)?,
        };
        let answer = connection.call(request).await;
        let mut idle = self.idle.lock().unwrap();
        match answer {
            Ok(_) => idle.push(connection),
            Err(_) => idle.clear(), // If the node has died, the others are broken, too.
        }
        answer.map_err(Failure::unknown)?
    }
}
