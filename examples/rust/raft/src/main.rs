//! A replicated, ordered key-value service. openraft orders the writes, and lissom stores the log,
//! the state and the snapshots. docs/replication.md says how to use it.

mod client;
mod db;
mod demo;
mod log;
mod peers;
mod protocol;
mod server;
mod snapshots;
mod state;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;
use openraft::type_config::alias;

type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;

/// The nodes are numbered from 1.
type NodeId = u64;

openraft::declare_raft_types!(
    Types:
        D = protocol::Changes,
        R = (),
        Node = openraft::EmptyNode,
);

type Entry = alias::EntryOf<Types>;
type LogId = alias::LogIdOf<Types>;
type Vote = alias::VoteOf<Types>;

/// A replicated, ordered key-value service on openraft and lissom.
#[derive(Parser)]
enum Command {
    /// Runs one node.
    Serve(server::Options),
    /// Sends a request such as {"get":"otter"} to the leader, and prints the answer.
    Call {
        /// The addresses of the nodes, with commas between them.
        #[arg(long, required = true, value_delimiter = ',')]
        nodes: Vec<SocketAddr>,
        request: String,
    },
    /// Starts three nodes, kills the leader while clients write, and looks for lost writes.
    Demo {
        /// A new directory for the nodes.
        directory: PathBuf,
    },
}

async fn run(command: Command) -> Result<()> {
    match command {
        Command::Serve(options) => server::run(options).await,
        Command::Call { nodes, request } => {
            let request = serde_json::from_str(&request)?;
            let answer: serde_json::Value = client::Client::new(&nodes).call(&request).await?;
            println!("{answer}");
            Ok(())
        }
        Command::Demo { directory } => demo::run(&directory).await,
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    if let Err(error) = run(Command::parse()).await {
        eprintln!("raft-kv: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
