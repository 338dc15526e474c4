//! The one plan for cluster files. `kr diff`, the dry run, `--plan-out`, `kr apply` and `kr dev up --file` are views of it.
//!
//! Only [`FilePlan::steps`] turns changes into an intent, so no view can leave out a check.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_registry::Registry;

use super::batch::{self, Batch};
use super::intent::{self, StepInputs};
use super::positions::located;
use super::saved::SavedPlan;
use super::{mistakes, new_versions, replicas, subjects};
use crate::change::{self, Intent};
use crate::cluster_state::read_to_compare;
use crate::error::{Kind, OpsError};
use crate::manifest::plan::{Change, ChangePlan, PlanOptions, plan};
use crate::manifest::{Loaded, Manifest, Object, Topic};
use crate::observer::Observer;
use crate::report::Failure;
use crate::send::{Sent, check_offline, validate};

/// Changes that make a cluster match files or a saved plan.
#[derive(Default)]
pub struct FilePlan {
    /// Files; empty for a saved plan.
    pub loaded: Loaded,
    /// Objects of the cluster, as far as the plan needs them.
    pub cluster: Manifest,
    /// Differences. A view may select among them before it asks for the steps.
    pub planned: ChangePlan,
    /// Parts of the cluster that could not be read.
    pub unread: Vec<Failure>,
    /// Topics whose replicas a saved plan sets, even if they need no more change.
    saved_topics: Option<BTreeMap<String, Topic>>,
    registry: Option<Registry>,
    accepted: Option<BTreeSet<String>>,
    batches: Vec<Batch>,
    rejected: Vec<(Object, Failure)>,
    is_unvalidated: bool,
}

impl FilePlan {
    /// Reads the cluster, and compares it with files. Those with schemas need its registry.
    pub async fn of_files(
        client: &Client,
        registry: Option<Registry>,
        loaded: Loaded,
        options: PlanOptions<'_>,
    ) -> Self {
        let (cluster, mut unread) = read_to_compare(client, &loaded.manifest, options).await;
        let mut planned = plan(&loaded.manifest, &cluster, options);
        if let Some(registry) = &registry {
            unread.extend(Box::pin(subjects::plan(registry, &loaded, &mut planned)).await);
        } else if loaded.manifest.has_schemas() {
            unread.push(Failure::new(
                "NO_REGISTRY",
                "schemas",
                "the files have schemas, but there is no schema registry",
            ));
        }
        Self { loaded, cluster: cluster.content, planned, unread, registry, ..Self::default() }
    }

    /// Returns the part of a saved plan that is still due. Fails if the plan no longer fits the cluster.
    pub async fn of_saved(
        client: &Client,
        registry: Option<Registry>,
        saved: &SavedPlan,
        cluster_id: Option<&str>,
    ) -> Result<Self, OpsError> {
        let (cluster, unread) = saved.read(client, cluster_id).await?;
        let changes = if unread.is_empty() {
            saved.due(client, registry.as_ref(), &cluster).await?
        } else {
            Vec::new()
        };
        Ok(Self {
            cluster,
            planned: ChangePlan { changes, ..ChangePlan::default() },
            unread,
            registry,
            saved_topics: Some(replicas::wanted_by(&saved.changes)),
            accepted: Some(saved.consequences.clone()),
            ..Self::default()
        })
    }

    /// Returns the topics as they are wanted, also those that need no change.
    pub fn wanted_topics(&self) -> impl Iterator<Item = (&String, &Topic)> {
        self.saved_topics.iter().chain(&self.loaded.manifest.topics).flatten()
    }

    /// Returns the intent to make the changes. Those that the cluster would reject become [`Self::errors`].
    pub async fn steps(
        &mut self,
        client: &Client,
        inputs: StepInputs<'_>,
        observer: &mut dyn Observer,
    ) -> Result<Intent, OpsError> {
        // An earlier run may have begun some moves. This one throttles them, and waits for their end.
        if inputs.throttle.is_some() {
            let planned = replicas::wanted_by(&self.planned.changes);
            let others = self.wanted_topics().filter(|(name, _)| !planned.contains_key(*name));
            let others = others.map(|(name, topic)| (name.clone(), topic.clone())).collect();
            self.planned.changes.extend(replicas::unfinished(client, &others).await?);
        }

        self.batches = batch::batches(client, &self.planned.changes).await?;
        let versions = match &self.registry {
            Some(registry) => Box::pin(new_versions::check(registry, &self.planned.changes)).await?,
            None => Default::default(),
        };
        self.is_unvalidated |= versions.is_incomplete;

        let steps =
            intent::of(client, &self.batches, &self.cluster, &versions.diffs, &inputs, observer).await?;
        let mut checked = validate(client, &steps).await;
        if inputs.only_compares && is_denied(&checked) {
            checked = Ok(check_offline(client, &steps).await);
            self.is_unvalidated = true;
        }
        self.is_unvalidated |=
            steps.changes.iter().any(change::Change::has_validation) && !client.can_validate().await?;
        self.rejected = [versions.rejected, batch::results(&self.batches, &mut checked?).1].concat();

        let unlikely_names = mistakes::unlikely_names(&self.planned, &self.cluster);
        Ok(Intent {
            findings: [unlikely_names, self.planned.scope_findings.clone()].concat(),
            kept_rights: intent::rights_to_read(&self.loaded.manifest),
            accepted: self.accepted.clone(),
            used_defaults: self.loaded.used_defaults.clone(),
            ..steps
        })
    }

    /// Returns the changes that are impossible, or that the cluster would reject, with their positions in the files.
    pub fn errors(&self) -> Vec<Failure> {
        located([mistakes::impossible(&self.planned), self.rejected.clone()].concat(), &self.loaded)
    }

    /// Returns true if the cluster has not validated the steps, so that they had only the checks that need no server.
    pub fn is_unvalidated(&self) -> bool {
        self.is_unvalidated
    }

    /// Returns the changes that were made, and the failures with their positions in the files.
    pub fn results(&self, sent: &mut Sent) -> (Vec<&Change>, Vec<Failure>) {
        let (made, failures) = batch::results(&self.batches, sent);
        (made, located(failures, &self.loaded))
    }

    /// Returns the number of changes that were not sent after a failure.
    pub fn count_unsent(&self, sent: &Sent) -> usize {
        self.batches[sent.steps..].iter().map(|batch| batch.changes.len()).sum()
    }
}

fn is_denied(validated: &Result<Sent, OpsError>) -> bool {
    match validated {
        Ok(sent) => sent.failures.iter().any(|(_, failure)| failure.kind == Kind::Denied),
        Err(error) => error.kind == Kind::Denied,
    }
}
