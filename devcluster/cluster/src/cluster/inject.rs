//! Injects faults into a cluster and ends them, in its own process or from another one.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_node::{GroupAction, RuleState};
use kr_text::count::counted;

use crate::cluster::Cluster;
use crate::cluster::control::{ACTION_TIMEOUT, Remote, RemoteError, Reply, Request, invalid_response};
use crate::faults::fault::{Fault, FaultError};
use crate::faults::ledger::Effect;
use crate::faults::links::Links;
use crate::faults::targets::{Target, TargetError};
use crate::nodes::dispatcher::{Command, FaultCommand};
use crate::status::{Action, ActiveFault, NodeReport};

impl Cluster {
    /// Applies a fault, or ends one, on the nodes that the targets select now. Returns one report per node. An error of
    /// a single node is part of its report.
    ///
    /// # Errors
    /// Fails if a target selects no node. Nothing is done in this case.
    pub async fn act(&self, action: Action, targets: &[Target]) -> Result<Vec<NodeReport>, TargetError> {
        let nodes = self.resolve(targets).await?;
        Ok(self.act_on(action, nodes).await)
    }

    /// Injects a fault into the nodes that its targets select now. The cluster ends it after `duration`. Returns one
    /// report per node.
    ///
    /// # Errors
    /// Fails if a target selects no node, or the fault does not fit these nodes. Nothing is done in this case.
    pub async fn inject(
        &self,
        fault: &Fault,
        duration: Option<Duration>,
    ) -> Result<Vec<NodeReport>, FaultError> {
        let effects = match fault {
            Fault::Process { action, targets } => {
                let action = *action;
                let nodes = self.resolve(targets).await?;
                let reports = self.ask(|reply| Command::Act { action, nodes, duration, reply }).await;
                return Ok(reports.unwrap_or_default());
            }
            Fault::Partition { groups } => {
                let mut sides = Vec::new();
                for group in groups {
                    sides.push(self.resolve(group).await?);
                }
                vec![Effect::Cut(Links::between(&sides, &self.state().nodes)?)]
            }
            Fault::Slow { targets, peers, delay_ms } => {
                let nodes = self.resolve(targets).await?;
                let peers = self.resolve(if peers.is_empty() { &[Target::All][..] } else { peers }).await?;
                let links = Links::connecting(&nodes, &peers);
                if links.is_empty() {
                    return Err(TargetError::NoOtherSide.into());
                }
                vec![Effect::Slow { nodes, links, delay: Duration::from_millis(*delay_ms) }]
            }
            Fault::Disk { defect, targets, log_dir } => {
                let nodes = self.resolve(targets).await?;
                if let Some(number) = log_dir {
                    self.check_log_dir(&nodes, *number)?;
                }
                nodes
                    .into_iter()
                    .map(|node| Effect::Disk { node, defect: *defect, log_dir: *log_dir })
                    .collect()
            }
        };

        let reports = self.ask(|reply| Command::Fault(FaultCommand::Add { effects, duration, reply })).await;
        Ok(reports.unwrap_or_default())
    }

    /// Ends all faults: removes the fault rules, restores links and disks, resumes frozen nodes and starts stopped ones.
    /// Evicted members may join their groups again. Returns one report per node.
    pub async fn heal(&self) -> Vec<NodeReport> {
        self.remove_all_rules().await;
        self.heal_nodes(i64::MIN).await
    }

    /// Like [`Cluster::heal`], but keeps the fault rules, and the faults from before a time in milliseconds since 1970.
    pub(crate) async fn heal_nodes(&self, since_ms: i64) -> Vec<NodeReport> {
        let reports = self
            .ask(|reply| Command::Fault(FaultCommand::Heal { since_ms, reply }))
            .await
            .unwrap_or_default();
        self.force_on_groups(GroupAction::EndEviction).await;
        reports
    }

    /// Returns the faults that have not ended, then the fault rules that can still fire.
    pub(crate) async fn active_faults(&self) -> Vec<ActiveFault> {
        let mut faults =
            self.ask(|reply| Command::Fault(FaultCommand::List(reply))).await.unwrap_or_default();
        let rules = self.rules().await.into_iter().filter(|status| status.state == RuleState::Active);
        faults.extend(rules.map(|status| ActiveFault {
            fault: "rule".to_owned(),
            details: Some(format!(
                "{}: {} ({})",
                status.id,
                status.rule,
                counted(status.hits as usize, "hit")
            )),
            nodes: status.rule.selector.nodes,
            ends_in_ms: status.ends_in_ms,
        }));
        faults
    }

    fn check_log_dir(&self, nodes: &BTreeSet<i32>, number: u32) -> Result<(), FaultError> {
        let state = self.state();
        for node in state.nodes.iter().filter(|node| nodes.contains(&node.id)) {
            let count = node.log_dir_names(state.log_dirs).len();
            if !(1..=count).contains(&(number as usize)) {
                return Err(FaultError::NoLogDir { node: node.id, number, count });
            }
        }
        Ok(())
    }
}

impl Remote {
    /// Injects a fault, like [`Cluster::inject`].
    pub async fn inject(
        &self,
        fault: Fault,
        duration: Option<Duration>,
    ) -> Result<Vec<NodeReport>, RemoteError> {
        let duration_ms = duration.map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
        let request = Request::Inject { fault, duration_ms };
        match self.call(&request, self.timeout.unwrap_or(ACTION_TIMEOUT)).await? {
            Reply::Reports(reports) => Ok(reports),
            other => Err(invalid_response(&other)),
        }
    }
}
