//! Fault rules of a running cluster, for this process and for others. `kr_node` defines the rules and applies them.

use std::sync::PoisonError;
use std::time::{Duration, Instant};

use kr_node::{Api, Event, FaultRule, Level, Listener, RuleError, RuleState, RuleStatus, served};
use kr_server::Clock;
use kr_wire::time::Mono;

use crate::cluster::Cluster;
use crate::cluster::control::{Remote, RemoteError, Reply, Request, invalid_response};
use crate::nodes::dispatcher::{Command, FaultCommand};

/// Pause between two checks while waiting for hits.
const HITS_POLL: Duration = Duration::from_millis(10);

/// Maximum number of removed rules that [`Cluster::unused_rules`] remembers.
const MAX_UNUSED_RULES: usize = 500;

fn now() -> Mono {
    Clock::now().mono
}

impl Cluster {
    /// Adds a rule. It applies to all requests that any node receives from now on, until the cluster ends.
    ///
    /// # Errors
    /// Fails if the rule can never fire, or if there are too many.
    pub async fn add_rule(&self, rule: FaultRule) -> Result<RuleStatus, RuleError> {
        if !rule.selector.registry_requests.is_empty() && self.inner.registry.is_none() {
            return Err(RuleError::NoRegistry);
        }
        let added = self.inner.fault_rules.add(rule, now())?;
        self.log(Level::Info, &format!("fault rule {} added: {}", added.id, added.rule));
        self.ask(|reply| Command::Fault(FaultCommand::RulesChanged(reply))).await;
        Ok(added)
    }

    /// Returns the rules with their hits, oldest first. Rules that no longer fire stay until they are removed.
    pub async fn rules(&self) -> Vec<RuleStatus> {
        self.inner.fault_rules.list(now())
    }

    /// Returns the rules that have never fired, including those that were removed.
    pub async fn unused_rules(&self) -> Vec<RuleStatus> {
        let present = self.rules().await.into_iter().filter(|status| status.hits == 0);
        let removed = self.inner.unused_rules.lock().unwrap_or_else(PoisonError::into_inner);
        removed.iter().cloned().chain(present).collect()
    }

    /// Removes and returns rules. The responses that they delay are sent, and the connections that they have silenced
    /// are closed.
    ///
    /// # Errors
    /// Fails if an id is unknown. No rule is removed in this case.
    pub async fn remove_rules(&self, ids: &[u64]) -> Result<Vec<RuleStatus>, RuleError> {
        self.inner.fault_rules.find(ids, now())?;
        Ok(self.remove_rules_if(|id| ids.contains(&id)).await)
    }

    /// Removes and returns all rules, like [`Cluster::remove_rules`].
    pub async fn remove_all_rules(&self) -> Vec<RuleStatus> {
        self.remove_rules_if(|_| true).await
    }

    async fn remove_rules_if(&self, is_selected: impl Fn(u64) -> bool) -> Vec<RuleStatus> {
        let removed = self.inner.fault_rules.remove(is_selected, now());
        for RuleStatus { id, hits, .. } in &removed {
            self.log(Level::Info, &format!("fault rule {id} removed; hits: {hits}"));
        }
        self.remember_unused(&removed);
        self.send_to_nodes(|| Event::FaultRulesRemoved).await;
        self.ask(|reply| Command::Fault(FaultCommand::RulesChanged(reply))).await;
        removed
    }

    fn remember_unused(&self, removed: &[RuleStatus]) {
        let mut unused = self.inner.unused_rules.lock().unwrap_or_else(PoisonError::into_inner);
        unused.extend(removed.iter().filter(|status| status.hits == 0).cloned());
        let surplus = unused.len().saturating_sub(MAX_UNUSED_RULES);
        unused.drain(..surplus);
    }
}

/// Returns true if nodes answer requests of an API. No selector can match the others.
pub fn is_served(api: Api) -> bool {
    [Listener::Broker, Listener::Controller].into_iter().any(|listener| served(listener).contains(&api.key()))
}

/// Returns the number of hits to wait for: the requested number, or all hits of a rule with a limit, or one.
pub fn awaited_hits(status: &RuleStatus, requested: Option<u64>) -> u64 {
    requested.or(status.rule.times).unwrap_or(1)
}

impl Remote {
    /// Calls [`Cluster::add_rule`].
    pub async fn add_rule(&self, rule: FaultRule) -> Result<RuleStatus, RemoteError> {
        let added = self.call_for_rules(Request::AddRule(Box::new(rule))).await?.pop();
        added.ok_or_else(|| invalid_response(&Reply::Rules(Vec::new())))
    }

    /// Calls [`Cluster::rules`].
    pub async fn rules(&self) -> Result<Vec<RuleStatus>, RemoteError> {
        self.call_for_rules(Request::Rules).await
    }

    /// Calls [`Cluster::unused_rules`].
    pub async fn unused_rules(&self) -> Result<Vec<RuleStatus>, RemoteError> {
        self.call_for_rules(Request::UnusedRules).await
    }

    /// Calls [`Cluster::remove_rules`].
    pub async fn remove_rules(&self, ids: &[u64]) -> Result<Vec<RuleStatus>, RemoteError> {
        self.call_for_rules(Request::RemoveRules(ids.to_vec())).await
    }

    /// Calls [`Cluster::remove_all_rules`].
    pub async fn remove_all_rules(&self) -> Result<Vec<RuleStatus>, RemoteError> {
        self.call_for_rules(Request::RemoveAllRules).await
    }

    /// Waits until each of these rules has its [`awaited_hits`], one of them no longer can, or the time is up. Returns the
    /// rules in all three cases.
    ///
    /// # Errors
    /// Also fails if a rule does not exist or is removed.
    pub async fn wait_for_hits(
        &self,
        ids: &[u64],
        hits: Option<u64>,
        timeout: Duration,
    ) -> Result<Vec<RuleStatus>, RemoteError> {
        let began = Instant::now();
        loop {
            let mut rules = self.rules().await?;
            rules.retain(|status| ids.contains(&status.id));
            if let Some(id) = ids.iter().find(|id| rules.iter().all(|status| status.id != **id)) {
                let error = RuleError::Unknown(*id);
                return Err(RemoteError::Refused { message: error.to_string(), hint: error.hint() });
            }
            let missing: Vec<_> =
                rules.iter().filter(|status| status.hits < awaited_hits(status, hits)).collect();
            let has_ended = missing.iter().any(|status| status.state != RuleState::Active);
            if missing.is_empty() || has_ended || began.elapsed() >= timeout {
                return Ok(rules);
            }
            tokio::time::sleep(HITS_POLL).await;
        }
    }

    async fn call_for_rules(&self, request: Request) -> Result<Vec<RuleStatus>, RemoteError> {
        match self.call(&request, self.action_timeout()).await? {
            Reply::Rules(rules) => Ok(rules),
            other => Err(invalid_response(&other)),
        }
    }
}
