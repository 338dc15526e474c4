//! Explains why a command that needs the active controller gets no answer.
//!
//! The quorum is examined while the command waits, because no time would be left afterwards. Nothing is sent unless one
//! of the command's calls has stalled. The command itself is never ended, so it still waits out a failover.

use std::time::Duration;

use kr_client::options::Needs;
use kr_client::{Client, ErrorClass, Options, Route};
use kr_collect::{QuorumError, probe_voters};
use kr_health::nodes::{NodeFacts, Process, VoterProbe};
use kr_health::{Cause, Fact, Facts, Missing, diagnose};
use tokio::sync::watch;
use tokio::time::sleep;

/// Time that the quorum gets to answer. An election is usually faster.
const PATIENCE: Duration = Duration::from_secs(2);
/// The same time for a command with a very short timeout.
const PATIENCE_MIN: Duration = Duration::from_millis(200);
/// Number of such times that must fit into the timeout of the command.
const WAITS_PER_TIMEOUT: u32 = 4;
/// A call has stalled after this part of that time. The steps of a review give up on their own when all of it is over.
const STALLS_PER_WAIT: u32 = 2;
/// Number of looks at the calls of the client within that time.
const LOOKS_PER_WAIT: u32 = 8;

/// Observer of the quorum for one client. Dropping it ends its task.
#[derive(Debug)]
pub struct QuorumWatch {
    latest: watch::Receiver<Option<Cause>>,
}

impl QuorumWatch {
    /// Starts to watch the calls of a client. `warn` gets the diagnosis once for each outage, unless that is an ordinary
    /// failover.
    pub fn start(client: Client, warn: impl Fn(&str) + Send + Sync + 'static) -> Self {
        let (sender, latest) = watch::channel(None);
        tokio::spawn(async move {
            tokio::select! {
                () = sender.closed() => {}
                () = watch_calls(&client, &sender, &warn) => {}
            }
        });
        Self { latest }
    }

    /// Returns the diagnosis, its evidence and the next steps, if the quorum did not answer when it was last asked.
    pub fn hints(&self) -> Option<Vec<String>> {
        let cause = self.latest.borrow().clone()?;
        Some([vec![cause.title], cause.evidence, cause.next].concat())
    }
}

async fn watch_calls(client: &Client, latest: &watch::Sender<Option<Cause>>, warn: &(dyn Fn(&str) + Sync)) {
    let patience = (client.options().timeout / WAITS_PER_TIMEOUT).clamp(PATIENCE_MIN, PATIENCE);
    let mut has_warned = false;
    loop {
        sleep(patience / LOOKS_PER_WAIT).await;
        let was_silent = latest.borrow().is_some();
        if !was_silent && client.longest_wait() < patience / STALLS_PER_WAIT {
            continue;
        }

        let voters = voters_of_silent_quorum(client.options(), patience).await;
        let is_outage = voters.as_ref().is_some_and(|voters| was_silent || lacks_majority(voters));
        let cause = voters.and_then(cause_of_silence);
        match &cause {
            Some(cause) if is_outage && !has_warned => {
                warn(&cause.title);
                has_warned = true;
            }
            Some(_) => {}
            None => has_warned = false,
        }

        latest.send_replace(cause);
        sleep(patience).await;
    }
}

/// Returns the state of the voters if a node can be reached, but the quorum neither answers nor commits records.
async fn voters_of_silent_quorum(options: &Options, wait: Duration) -> Option<Vec<VoterProbe>> {
    // A request that times out closes its connection, so the command's own connections must not be used. If no node can
    // be reached, the error of the command says so already.
    let options = Options { needs: Needs::default(), tap: None, ..options.clone() };
    let client = Client::connect(options).await.ok()?;

    let route = if client.options().controllers { Route::Controller } else { Route::Any };
    let is_silent = match kr_collect::quorum(&client, wait, client.describe_quorum_now(route)).await {
        Ok(_) | Err(QuorumError::Slow) => false,
        Err(QuorumError::Silent) => true,
        Err(QuorumError::Failed(error)) => {
            matches!(error.class(), ErrorClass::TimedOut | ErrorClass::Temporary | ErrorClass::Unreachable)
        }
    };
    if is_silent { Some(probe_voters(&client).await) } else { None }
}

/// Returns true if at most half of the voters run. If none answers, a firewall may hide them all.
fn lacks_majority(voters: &[VoterProbe]) -> bool {
    let running = voters.iter().filter(|voter| voter.process == Process::Running).count();
    running > 0 && running * 2 <= voters.len()
}

fn cause_of_silence(voters: Vec<VoterProbe>) -> Option<Cause> {
    let facts = Facts {
        quorum: Fact::missing(Missing::NoAnswer("the brokers get no answer from a controller".to_owned())),
        nodes: Fact::selection(NodeFacts { voters, ..NodeFacts::default() }),
        ..Facts::unread()
    };
    diagnose(&facts).into_iter().next()
}
