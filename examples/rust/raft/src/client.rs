//! A client, which finds the leader by asking the nodes in turn.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use tokio::time::{sleep, timeout};

use crate::protocol::{Failure, Link, Request};
use crate::server::REQUEST_TIMEOUT;

/// How long a call goes on trying. This is enough for several elections.
const PATIENCE: Duration = Duration::from_secs(20);

pub struct Client {
    /// The node that answered last comes first.
    links: Vec<Link>,
}

impl Client {
    pub fn new(nodes: &[SocketAddr]) -> Self {
        let links = nodes.iter().copied().map(Link::new).collect();
        Self { links }
    }

    /// Never repeats a write whose outcome is unknown, because it could then take effect twice.
    pub async fn call<T: DeserializeOwned>(&mut self, request: &Request) -> Result<T, Failure> {
        let start = Instant::now();
        loop {
            let answer = timeout(2 * REQUEST_TIMEOUT, self.links[0].call(request)).await;
            let failure = match answer.unwrap_or_else(|late| Err(Failure::unknown(late))) {
                Ok(answer) => return Ok(answer),
                Err(failure) => failure,
            };
            self.links.rotate_left(1);
            let repeat = match failure {
                Failure::Invalid(_) => false,
                Failure::TryAgain(_) => true,
                Failure::Unknown(_) => !matches!(request, Request::Write(_)),
            };
            if !repeat || start.elapsed() > PATIENCE {
                return Err(failure);
            }
            sleep(Duration::from_millis(50)).await;
        }
    }
}
