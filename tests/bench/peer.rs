//! Comparison with kfake, the fake cluster of franz-go. The Go program in `go/` is the client of every system.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use kr_tests::traffic::faults::{FaultAction, InjectFault as _};
use kr_wire::ids::NodeId;
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

use crate::options::{Options, System};
use crate::percentile::median;
use crate::system::{Ports, Running};
use crate::table::Figure;

/// Bytes that the client writes for a rate.
const RATE_MEGABYTES: f64 = 400.0;

/// Measures each figure on a new cluster, so that none depends on the data of another.
pub async fn measure(system: &System, client: &Path, options: &Options) -> Result<Vec<Figure>, String> {
    let mut starts = Vec::new();
    for _ in 0..options.rounds.max(1) {
        starts.push(first_record(system, client, options).await?);
    }
    let start = async || {
        let mut running = Running::start(system, &options.dir).await?;
        running.ready().await.map(|_| running)
    };
    let time = async |command: &str, more: &[&str]| {
        let running = start().await?;
        let time = GoClient::start(client, &[&[command, &running.bootstrap], more].concat())?.time().await;
        running.down().await;
        time
    };
    let mut figures = vec![
        Figure::millis("franz-go: exec to first record", median(&mut starts)),
        Figure::millis("franz-go: one 1 KB record, p50", time("latency", &[]).await?),
        Figure::millis("franz-go: create 10,000 partitions", time("create", &[]).await?),
    ];
    for bytes in ["1000", "200"] {
        let rate = RATE_MEGABYTES / time("rate", &[bytes]).await?.as_secs_f64();
        figures.push(Figure::rate(format!("franz-go: produce {bytes}-byte records"), rate));
        if matches!(system, System::Kr { .. }) {
            let limit = RATE_MEGABYTES / time_of_sink(client, bytes, &options.dir).await?.as_secs_f64();
            figures.push(Figure::rate(
                format!("franz-go: limit for {bytes}-byte records in three files"),
                limit,
            ));
        }
    }
    if matches!(system, System::Kr { .. }) {
        let running = start().await?;
        let silence = failover(&running, client).await;
        running.down().await;
        figures.push(Figure::millis("franz-go: failover after heavy writes", silence?));
    }
    Ok(figures)
}

/// Returns the time from the start of a cluster to the first acknowledged record of a client that already runs.
async fn first_record(system: &System, client: &Path, options: &Options) -> Result<Duration, String> {
    let ports = Ports::find()?;
    let mut client = GoClient::start(client, &["first", &ports.bootstrap(system)])?;
    client.line().await?;
    let running = Running::start_at(system, &options.dir, ports).await?;
    let time = client.line().await.map(|_| running.began.elapsed());
    running.down().await;
    time
}

/// Returns the time of the same writes to a server that only checks each batch and appends it to three files.
async fn time_of_sink(client: &Path, bytes: &str, dir: &Path) -> Result<Duration, String> {
    let files = tempfile::tempdir_in(dir).map_err(|error| error.to_string())?;
    let mut sink = GoClient::start(client, &["sink", &files.path().to_string_lossy()])?;
    GoClient::start(client, &["rate", &sink.line().await?, bytes])?.time().await
}

/// Kills a leader just after heavy writes, and returns the longest time without an acknowledgement.
async fn failover(running: &Running, client: &Path) -> Result<Duration, String> {
    GoClient::start(client, &["rate", &running.bootstrap, "1000"])?.time().await?;
    silence_of_failover(running, client).await
}

/// Writes single records for two seconds, and returns the longest time without an acknowledgement.
pub async fn longest_silence(running: &Running, client: &Path) -> Result<Duration, String> {
    let mut client = GoClient::start(client, &["silence", &running.bootstrap])?;
    client.line().await?;
    client.time().await
}

/// Like [`longest_silence`], but kills the leader at the start.
pub async fn silence_of_failover(running: &Running, client: &Path) -> Result<Duration, String> {
    let mut client = GoClient::start(client, &["silence", &running.bootstrap])?;
    let leader = client.line().await?.parse().map_err(|_| "the client has printed no leader")?;
    running.act(FaultAction::Kill, NodeId(leader)).await?;
    client.time().await
}

/// Runs rounds that each use a new client id, topic, transactional id and group.
pub async fn churn(running: &Running, client: &Path, rounds: usize) -> Result<Duration, String> {
    GoClient::start(client, &["churn", &running.bootstrap, &rounds.to_string()])?.time().await
}

/// Running Go program. Dropping it kills the program.
struct GoClient {
    _child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl GoClient {
    fn start(program: &Path, words: &[&str]) -> Result<Self, String> {
        let child = Command::new(program).args(words).stdout(Stdio::piped()).kill_on_drop(true).spawn();
        let mut child = child.map_err(|error| format!("cannot start {}: {error}", program.display()))?;
        let lines = BufReader::new(child.stdout.take().ok_or("the client has no output")?).lines();
        Ok(Self { _child: child, lines })
    }

    async fn line(&mut self) -> Result<String, String> {
        self.lines.next_line().await.ok().flatten().ok_or_else(|| "the client has failed".to_owned())
    }

    async fn time(&mut self) -> Result<Duration, String> {
        let nanoseconds = self.line().await?.parse().map_err(|_| "the client has printed no time")?;
        Ok(Duration::from_nanos(nanoseconds))
    }
}
