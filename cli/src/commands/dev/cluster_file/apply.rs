//! Brings a local cluster to its files.
//!
//! It makes the changes of `kr apply --yes`, but prunes nothing, and refuses to delete records. The files may describe a
//! larger cluster, so replicas are limited to the brokers that exist, configs of other brokers are skipped, and users whose
//! password is not available get a generated one.

use std::collections::BTreeSet;

use kr_devcluster::{
    ADMIN, Cluster, ClusterDir, Loads, Reconfiguration, SecurityDir, Spec, State, admin_options,
    reconfiguration, requires_login,
};
use kr_ops::apply::{FilePlan, StepInputs, notes_of_older_versions};
use kr_ops::change::Password;
use kr_ops::identity::Servers;
use kr_ops::manifest::local_copy;
use kr_ops::manifest::plan::PlanOptions;
use kr_ops::passwords::PasswordSource;
use kr_ops::review::{Reviewed, new_defaults};
use kr_ops::topic::connectors::Workers;
use kr_registry::Registry;
use kr_text::list::first_few;
use kr_text::shell;

use super::ClusterFiles;
use super::logins::create_certificates;
use crate::commands::dev::clusters::{existing, ready_timeout, remote, remote_error, take_signals};
use crate::commands::dev::down::wait_until_gone;
use crate::commands::dev::ready::ReadyCluster;
use crate::commands::dev::test_data::{self, Destination};
use crate::commands::prelude::*;
use crate::context::dev_clusters::up_error;
use crate::inputs::cluster_files::NAMES_MAX;

/// Number of losses that a refusal names.
const LOSSES_MAX: usize = 3;

impl ClusterFiles {
    /// Applies the files to a cluster of `kr dev up`, which `own` runs in this process. After a failure, a cluster that this
    /// command has started is stopped, with its earlier ports and settings.
    pub async fn apply_to(
        mut self,
        ready: &mut ReadyCluster,
        spec: &Spec,
        own: Option<&Cluster>,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let (dir, _) = existing(context, &ready.name)?;
        let earlier = self.earlier.take();
        let mut signals = take_signals()?;
        let mut outcome = unless_interrupted(signals.next(), self.apply(&dir, Some(spec), context)).await;

        if outcome.is_err() && !ready.already_running {
            if let Some(cluster) = own {
                cluster.crash().await;
            } else if remote(&dir, context).down().await.is_ok() {
                wait_until_gone(&dir, &ready.name).await?;
            }
            if let Some(earlier) = &earlier {
                dir.restore_state(earlier).map_err(up_error)?;
                let hint = format!(
                    "the cluster is stopped; start it without the files with `kr dev up -d --name {}`",
                    ready.name
                );
                outcome = outcome.map_err(|error| error.hint(hint));
            }
        }
        ready.update_nodes(&outcome?);
        ready.users = SecurityDir::of(&dir).users().map_err(up_error)?;
        Ok(())
    }

    /// Applies the files to a temporary cluster that is ready, unless it is interrupted.
    pub async fn apply_until(
        self,
        interruption: impl Future,
        dir: &ClusterDir,
        context: &mut Context,
    ) -> Result<(), CliError> {
        unless_interrupted(interruption, self.apply(dir, None, context)).await.map(drop)
    }

    /// Makes a cluster match the files and the options `spec`, and loads the records and offsets. Returns its new state.
    async fn apply(
        mut self,
        dir: &ClusterDir,
        spec: Option<&Spec>,
        context: &mut Context,
    ) -> Result<State, CliError> {
        // Parallel starts take turns, so the later ones find everything in place.
        let mut loads = Loads::lock(dir).await.map_err(up_error)?;
        let (_, mut state) = existing(context, &dir.name())?;
        if state.secure.is_none() && requires_login(&state) {
            return Err(CliError::usage("--file cannot authenticate to a cluster with custom security settings")
                .hint("use --secure, or start the cluster without --file and then run `kr apply` with your credentials"));
        }
        if let Some(spec) = spec
            && let Some(change) = reconfiguration(spec, &state).map_err(|error| up_error(error.into()))?
        {
            self.reconfigure(change, dir, &state, context).await?;
            (_, state) = existing(context, &dir.name())?;
        }

        let (client, registry) = connect(dir, &state).await?;
        self.adapt(&state, context);
        let given_passwords = &Vec::from_iter(self.passwords.keys().cloned());
        let options = PlanOptions { given_passwords, ..PlanOptions::default() };
        let mut plan =
            FilePlan::of_files(&client, registry.clone(), std::mem::take(&mut self.loaded), options).await;
        self.require_no_failure(&[plan.unread.clone(), plan.errors()].concat(), context)?;
        notes_of_older_versions(&plan.planned).for_each(|note| context.note(note));

        self.select_changes(&mut plan.planned, dir, context)?;
        self.create_logins(&plan.planned.changes, dir, &state).await?;
        create_certificates(&plan.loaded, dir, &state, context)?;

        let reviewed = self
            .review(&mut plan, &client, &|user| Password::Known(self.passwords[user].clone()), context)
            .await?;
        let servers = Servers { client: Some(client.clone()), registry: registry.clone(), connect: None };
        let mut sent = ChangeRun::send_to_dev_cluster(context, &servers, reviewed, self.is_new).await?;
        self.require_no_failure(&plan.results(&mut sent).1, context)?;

        test_data::load_archives(&client, &self.archives, (dir, &state), &mut loads, context).await?;
        let destination = Destination { client: &client, registry, plan: &plan };
        test_data::load(&destination, &mut loads, context).await?;
        Ok(state)
    }

    /// Gives a running cluster the nodes and settings of the files, unless any part of the files would be refused.
    async fn reconfigure(
        &self,
        change: Reconfiguration,
        dir: &ClusterDir,
        state: &State,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let differs = |name: &&String| state.properties.get(*name) != change.properties.get(*name);
        let changed = BTreeSet::from_iter(
            state.properties.keys().chain(change.properties.keys()).filter(differs).cloned(),
        );
        let added = change.added_brokers.len();

        if !changed.is_empty() || added > 0 {
            let (client, registry) = connect(dir, state).await?;
            let losses =
                Box::pin(new_defaults::losses(&client, &state.properties, &change.properties)).await?;
            refuse_losses(&losses, "pass the setting with --set at a restart")?;

            let mut loaded = self.loaded.clone();
            local_copy::limit_replicas(&mut loaded.manifest, &brokers(state));
            local_copy::remove_unsupported(&mut loaded.manifest);
            let mut plan = FilePlan::of_files(&client, registry, loaded, PlanOptions::default()).await;
            self.require_no_failure(&plan.unread, context)?;
            self.review(&mut plan, &client, &|_| Password::Deferred(PasswordSource::default()), context)
                .await?;
        }

        remote(dir, context).reconfigure(change, ready_timeout(None, context)).await.map_err(remote_error)?;
        if !changed.is_empty() {
            context.status(format!("restarted the nodes to change {}", first_few(changed, NAMES_MAX)));
        }
        if added > 0 {
            context.status(format!("added {}", counted(added, "broker")));
        }
        Ok(())
    }

    /// Reviews a plan. Fails if the cluster would reject a change, or if one is a mistake or deletes records.
    async fn review(
        &self,
        plan: &mut FilePlan,
        client: &Client,
        password: &dyn Fn(&str) -> Password,
        context: &mut Context,
    ) -> Result<Reviewed, CliError> {
        let inputs = StepInputs {
            throttle: None,
            earlier_runs: None,
            password,
            workers: &Workers::NotConfigured,
            only_compares: false,
        };
        let intent = plan.steps(client, inputs, context).await?;
        self.require_no_failure(&plan.errors(), context)?;

        let reviewed = ChangeRun::review_for_dev_cluster(client, intent).await?;
        let files =
            Vec::from_iter(self.paths.iter().map(|path| shell::operand(&path.to_string_lossy()))).join(" ");
        refuse_losses(
            &reviewed.review().record_losses(),
            &format!("run `kr apply {files} --yes` while the cluster runs"),
        )?;
        Ok(reviewed)
    }

    fn require_no_failure(&self, failures: &[Failure], context: &mut Context) -> Result<(), CliError> {
        if failures.is_empty() {
            return Ok(());
        }
        context.print_failures(failures);

        let error = CliError::failed("cannot apply the files to the cluster");
        Err(if self.is_new {
            error
        } else {
            error.hint("if only the existing data is in the way, delete it all with --fresh")
        })
    }

    /// Removes from the files what this cluster cannot have, and names it.
    fn adapt(&mut self, state: &State, context: &mut Context) {
        let brokers = brokers(state);
        let limited = local_copy::limit_replicas(&mut self.loaded.manifest, &brokers);
        if limited > 0 {
            let topics = counted(limited, "topic");
            let brokers = counted(brokers.len(), "broker");
            context.status(format!("limited the replicas of {topics} to the {brokers} of this cluster"));
        }

        for (key, owners) in local_copy::remove_unsupported(&mut self.loaded.manifest) {
            context.note(format!(
                "skipped {key} of {}: `kr dev` does not support it",
                first_few(&owners, NAMES_MAX)
            ));
        }

        if state.secure.is_some() && self.passwords.remove(ADMIN).is_some() {
            context.status(format!("user \"{ADMIN}\" keeps the password that `kr dev` generated"));
        }
    }
}

fn brokers(state: &State) -> BTreeSet<i32> {
    state.brokers().map(|node| node.id).collect()
}

async fn connect(dir: &ClusterDir, state: &State) -> Result<(Client, Option<Registry>), CliError> {
    let options = admin_options(dir, state).map_err(up_error)?;
    let registry = Registry::new(&options)?;
    Ok((Client::connect(options).await?, registry))
}

async fn unless_interrupted<T>(
    interruption: impl Future,
    work: impl Future<Output = Result<T, CliError>>,
) -> Result<T, CliError> {
    tokio::select! {
        outcome = Box::pin(work) => outcome,
        _ = interruption => Err(CliError::new(Kind::Interrupted, "interrupted before the cluster was ready")),
    }
}

fn refuse_losses(losses: &[String], way_to_accept: &str) -> Result<(), CliError> {
    if losses.is_empty() {
        return Ok(());
    }
    let message =
        format!("did not apply the files, because they would delete {}", first_few(losses, LOSSES_MAX));
    Err(CliError::new(Kind::Refused, message)
        .hint(format!("to accept that, {way_to_accept}; to delete all data, add --fresh")))
}
