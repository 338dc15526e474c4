//! Queries ZooKeeper servers with the four-letter words `srvr`, `mntr` and `cons`, which change nothing.
//!
//! Since ZooKeeper 3.5, a server only answers the words in its `4lw.commands.whitelist`. By default, only `srvr` is
//! allowed.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use kr_client::connection::raw::dial;
use kr_client::options::Tunnel;
use kr_maps::CollectMap;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Maximum length of a response in bytes. The response to `cons` has a line for each connection.
const MAX_BYTES: u64 = 16 << 20;

/// Server of the ensemble.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ZkServer {
    /// Address of the server: `HOST:PORT`.
    pub address: String,
    /// Release that the server reports, such as `3.8.4`.
    pub version: String,
    /// Metrics of `mntr` by name. A few of them are also in `srvr`.
    pub numbers: BTreeMap<String, f64>,
    /// Ids of the sessions connected to this server, with the client's host. `None` if the server does not report them.
    pub sessions: Option<BTreeMap<i64, String>>,
}

impl ZkServer {
    /// Queries a server.
    ///
    /// # Errors
    /// Returns an error if the server cannot be reached or does not answer `srvr`.
    pub async fn ask(address: &str, tunnel: &Tunnel, timeout: Duration) -> io::Result<Self> {
        let word = |word: &'static str| send_command(address, word, tunnel, timeout);
        let srvr = word("srvr").await?;
        // For words that are not allowed, the server returns a sentence, which contains no values.
        let mntr = word("mntr").await.unwrap_or_default();
        let cons = word("cons").await.unwrap_or_default();

        let server = Self::read(address, &srvr, &mntr, &cons);
        if server.version.is_empty() {
            let reply = srvr.lines().next().unwrap_or("nothing").to_owned();
            return Err(io::Error::other(format!("unexpected answer {reply:?} to srvr")));
        }
        Ok(server)
    }

    /// Parses the responses to the three words.
    pub fn read(address: &str, srvr: &str, mntr: &str, cons: &str) -> Self {
        let mut server = Self { address: address.to_owned(), ..Self::default() };
        for (label, value) in srvr.lines().filter_map(|line| line.split_once(':')) {
            let value = value.trim();
            match label {
                "Zookeeper version" => {
                    server.version = value.split(['-', ',']).next().unwrap_or("").to_owned()
                }
                "Outstanding" => server.number("zk_outstanding_requests", value),
                "Latency min/avg/max" => {
                    let average = value.split('/').nth(1).unwrap_or_default();
                    server.number("zk_avg_latency", average);
                }
                _ => {}
            }
        }
        mntr.lines()
            .filter_map(|line| line.split_once('\t'))
            .for_each(|(name, value)| server.number(name, value));
        // ` /10.0.0.1:41202[1](queued=0,recved=5,sent=5,sid=0x1000a,lop=PING,...)`
        let sessions = cons.lines().filter_map(|line| {
            let (client, reply) = line.split_once("sid=0x")?;
            let digits = reply.split(|c: char| !c.is_ascii_hexdigit()).next()?;
            let id = u64::from_str_radix(digits, 16).ok()?.cast_signed();
            let host = client.trim_start().trim_start_matches('/').split('[').next()?.rsplit_once(':')?.0;
            Some((id, host.to_owned()))
        });
        server.sessions = cons.contains("(queued=").then(|| sessions.collect_map());
        server
    }

    fn number(&mut self, name: &str, value: &str) {
        if let Ok(value) = value.trim().parse() {
            self.numbers.insert(name.to_owned(), value);
        }
    }
}

async fn send_command(address: &str, word: &str, tunnel: &Tunnel, timeout: Duration) -> io::Result<String> {
    // An address without a port would get that of Kafka.
    let parsed = if address.contains(':') { address.parse().ok() } else { None };
    let address = parsed.ok_or_else(|| io::Error::other("the address is not HOST:PORT"))?;

    let exchange = async {
        let mut stream = dial(&address, tunnel).await?.stream;
        stream.write_all(word.as_bytes()).await?;
        let mut answer = Vec::new();
        stream.take(MAX_BYTES).read_to_end(&mut answer).await?;
        io::Result::Ok(String::from_utf8_lossy(&answer).into_owned())
    };
    tokio::time::timeout(timeout, exchange).await?
}

#[cfg(test)]
mod tests {
    use super::*;

    const SRVR: &str = "Zookeeper version: 3.8.4-9316c2a, built on 2024-02-12 22:16 UTC\n\
        Latency min/avg/max: 0/0.5/12\nReceived: 3\nOutstanding: 2\nZxid: 0x1\nMode: leader\nNode count: 5\n";

    #[test]
    fn responses_of_a_server_are_parsed() {
        let mntr = "zk_version\t3.8.4-x\nzk_server_state\tleader\nzk_synced_followers\t2\n";
        let cons = " /1.2.3.4:5[1](queued=0,recved=8,sent=8,sid=0x10000000001,lop=PING,to=18000)\n\
            /1.2.3.4:6[0](queued=0,recved=1,sent=0)\n";
        let server = ZkServer::read("a:1", SRVR, mntr, cons);
        assert_eq!(server.version, "3.8.4");
        let number = |name: &str| server.numbers.get(name).copied();
        assert_eq!(number("zk_synced_followers"), Some(2.0));
        assert_eq!(number("zk_avg_latency"), Some(0.5));
        assert_eq!(server.sessions, Some(BTreeMap::from([(0x100_0000_0001, "1.2.3.4".to_owned())])));
    }

    #[test]
    fn response_to_a_forbidden_word_is_ignored() {
        let refused = "mntr is not executed because it is not in the whitelist.\n";
        let server = ZkServer::read("a:1", SRVR, refused, refused);
        assert_eq!((server.numbers.len(), server.sessions), (2, None));
    }
}
