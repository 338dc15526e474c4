//! Remembers which servers have rejected a password or key, because repeating it can lock the account. Does no I/O.
//!
//! A rejected secret is sent again only after another server has accepted it, or when the user asks. A changed secret
//! has a history of its own. Callers record neither outages nor expired tokens and tickets.

use std::collections::VecDeque;
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout};

use crate::mutex::locked;

/// Number of servers that may reject a secret in a row. One or two may be misconfigured, or not know a new user yet.
const MAX_REJECTIONS: usize = 3;

/// Maximum number of remembered secrets. The one that was unused for the longest time is dropped.
const MAX_SECRETS: usize = 64;

/// Maximum number of servers that are remembered for having accepted a secret.
const MAX_ACCEPTING: usize = 1024;

/// Time after a successful login during which others may run in parallel.
const TRUSTED_FOR: Duration = Duration::from_secs(2);

/// Pause before a rejected secret is verified with a server that has accepted it.
const VERIFY_AFTER: Duration = Duration::from_secs(10);

/// End of the reason for a login that was not sent.
const NOT_SENT: &str = "(not tried again, to avoid locking the account)";

/// Outcomes of logins, by the hash of their secret. Clones share them.
#[derive(Clone, Default)]
pub struct LoginHistory(Arc<Mutex<VecDeque<Arc<SecretHistory>>>>);

/// Omits the hashes, with which a password could be guessed.
impl fmt::Debug for LoginHistory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LoginHistory")
    }
}

impl LoginHistory {
    /// Returns the history of a secret. `login` contains the secret, its user and the service that checks it.
    pub fn of(&self, login: impl Hash) -> Arc<SecretHistory> {
        let mut hasher = DefaultHasher::new();
        login.hash(&mut hasher);
        let hash = hasher.finish();

        let mut secrets = locked(&self.0);
        let known = secrets.iter().position(|secret| secret.hash == hash).and_then(|at| secrets.remove(at));
        let secret = known.unwrap_or_else(|| {
            Arc::new(SecretHistory { hash, outcomes: Mutex::default(), turn: Semaphore::new(1) })
        });
        secrets.push_front(Arc::clone(&secret));
        secrets.truncate(MAX_SECRETS);
        secret
    }

    /// Allows one more attempt with each rejected secret. Call it only if the user asks for that.
    pub fn allow_retry(&self) {
        for secret in locked(&self.0).iter() {
            locked(&secret.outcomes).may_retry = true;
        }
    }
}

/// Outcomes of the logins with one secret.
pub struct SecretHistory {
    hash: u64,
    outcomes: Mutex<Outcomes>,
    turn: Semaphore,
}

#[derive(Default)]
struct Outcomes {
    /// Rejections since the last successful login, one for each server.
    rejections: Vec<Rejection>,
    /// Servers that have ever accepted the secret.
    accepting: VecDeque<String>,
    accepted_at: Option<Instant>,
    may_retry: bool,
}

struct Rejection {
    server: String,
    reason: String,
    verify_at: Instant,
}

impl Outcomes {
    fn check(&self, server: &str) -> Result<(), String> {
        if self.may_retry {
            return Ok(());
        }
        if let Some(rejection) = self.rejections.iter().find(|rejection| rejection.server == server) {
            return Err(format!("{} {NOT_SENT}", rejection.reason));
        }

        // Servers that never knew the user, such as controllers, do not show that the secret has become invalid.
        let has_accepted = |server: &str| self.accepting.iter().any(|known| known == server);
        let is_still_valid =
            has_accepted(server) && !self.rejections.iter().any(|rejection| has_accepted(&rejection.server));
        if !is_still_valid
            && let Some(Rejection { server, reason, .. }) = self.rejections.get(MAX_REJECTIONS - 1)
        {
            return Err(format!("{server} answered: {reason} {NOT_SENT}"));
        }
        Ok(())
    }
}

impl SecretHistory {
    /// Checks that the secret may be sent to a server. The error is the reason of an earlier rejection.
    pub fn check(&self, server: &str) -> Result<(), String> {
        locked(&self.outcomes).check(server)
    }

    /// Records a successful login, after which all servers may be tried again.
    pub fn record_success(&self, server: &str) {
        let mut outcomes = locked(&self.outcomes);
        outcomes.rejections.clear();
        outcomes.accepted_at = Some(Instant::now());
        outcomes.accepting.retain(|known| known != server);
        outcomes.accepting.push_front(server.to_owned());
        outcomes.accepting.truncate(MAX_ACCEPTING);
    }

    /// Records that a server has rejected the secret.
    pub fn record_rejection(&self, server: &str, reason: &(impl ToString + ?Sized)) {
        let mut outcomes = locked(&self.outcomes);
        (outcomes.may_retry, outcomes.accepted_at) = (false, None);
        outcomes.rejections.retain(|rejection| rejection.server != server);
        let verify_at = Instant::now() + VERIFY_AFTER;
        outcomes.rejections.push(Rejection {
            server: server.to_owned(),
            reason: reason.to_string(),
            verify_at,
        });
    }

    /// Waits at most `wait` for the logins in progress, unless one has just succeeded. Otherwise, all brokers could get an
    /// outdated password before the first one rejects it. The caller keeps the permit until it has recorded its outcome.
    pub(crate) async fn take_turn(&self, wait: Duration) -> Option<SemaphorePermit<'_>> {
        let is_trusted = || locked(&self.outcomes).accepted_at.is_some_and(|at| at.elapsed() < TRUSTED_FOR);
        if is_trusted() {
            return None;
        }

        let turn = timeout(wait, self.turn.acquire()).await.ok()?.ok()?;
        // Another login may have succeeded during the wait.
        if is_trusted() { None } else { Some(turn) }
    }

    /// Returns another server that can verify a secret that this one has rejected, if that is due.
    pub(crate) fn next_verifier(&self, server: &str) -> Option<String> {
        let mut outcomes = locked(&self.outcomes);
        let now = Instant::now();
        let is_due = |rejection: &&mut Rejection| rejection.server == server && rejection.verify_at <= now;
        outcomes.check(server).err()?;
        outcomes.rejections.iter_mut().find(is_due)?.verify_at = now + VERIFY_AFTER;

        let at = outcomes.accepting.iter().position(|other| outcomes.check(other).is_ok())?;
        // The servers take turns, because this one may be down.
        outcomes.accepting.rotate_left(at + 1);
        outcomes.accepting.back().cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history(accepting: &str, rejecting: &str) -> Arc<SecretHistory> {
        let secret = LoginHistory::default().of("secret");
        accepting.split_whitespace().for_each(|server| secret.record_success(server));
        rejecting.split_whitespace().for_each(|server| secret.record_rejection(server, "no"));
        secret
    }

    #[test]
    fn rejections_block_their_servers_and_three_in_a_row_block_the_others() {
        for (accepting, rejecting, allowed) in [
            ("", "a", "bcde"),
            ("", "a a a b", "cde"),
            ("", "a b c", ""),
            ("a b c d e", "a b c", ""),
            ("d e", "a b c", "de"),
            ("d e", "a b c d", ""),
        ] {
            let secret = history(accepting, rejecting);
            let found = ["a", "b", "c", "d", "e"].into_iter().filter(|server| secret.check(server).is_ok());
            assert_eq!(found.collect::<String>(), allowed, "{accepting} / {rejecting}");
        }
    }

    #[test]
    fn rejection_is_remembered_while_another_secret_keeps_changing() {
        let logins = LoginHistory::default();
        logins.of("wrong").record_rejection("a", "no");
        for changed in 0..2 * MAX_SECRETS {
            assert!(logins.of(changed).check("a").is_ok() && logins.of("wrong").check("a").is_err());
        }
        assert_eq!(locked(&logins.0).len(), MAX_SECRETS);
    }

    #[tokio::test(start_paused = true)]
    async fn accepting_servers_verify_in_turns_until_they_reject_too() {
        let secret = history("c b a", "a");
        for expected in ["b", "c", "b"] {
            assert_eq!(secret.next_verifier("a"), None);
            tokio::time::advance(VERIFY_AFTER).await;
            assert_eq!(secret.next_verifier("a").unwrap(), expected);
        }
        let secret = history("a b c d", "a b c");
        tokio::time::advance(VERIFY_AFTER).await;
        assert_eq!(secret.next_verifier("a"), None);
    }

    #[tokio::test(start_paused = true)]
    async fn logins_take_turns_unless_one_has_just_succeeded_or_hangs() {
        let (secret, wait) = (history("a", ""), Duration::from_secs(1));
        assert!(secret.take_turn(wait).await.is_none());
        tokio::time::advance(TRUSTED_FOR).await;
        let (hanging, began) = (secret.take_turn(wait).await, Instant::now());
        assert!(hanging.is_some() && secret.take_turn(wait).await.is_none());
        assert_eq!(began.elapsed(), wait);
    }
}
