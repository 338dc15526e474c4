//! `--file` of `kr dev up` and `kr dev run`: gives a cluster the topics, ACLs, quotas and users of cluster files.
//!
//! It makes the changes of `kr apply --yes`, and prunes nothing. The files may describe a larger cluster, so
//! replicas are limited to the brokers that exist, configs of other brokers are skipped, and users whose password is not
//! available get a generated one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kr_client::options::Secret;
use kr_copy::archive::is_archive;
use kr_devcluster::{
    ADMIN, ANONYMOUS, ClusterDir, Loads, SecureMode, SecurityDir, State, admin_options, is_valid_name,
    requires_login,
};
use kr_kafka::scram::ScramMechanism;
use kr_ops::apply::{FilePlan, StepInputs};
use kr_ops::change::Password;
use kr_ops::manifest::plan::{Change, ChangePlan, PlanOptions};
use kr_ops::manifest::{Loaded, local_copy};
use kr_ops::passwords::{PasswordSource, Passwords, users_of};
use kr_ops::topic::connectors::Workers;
use kr_text::list::first_few;

use super::clusters::{existing, remote};
use super::down::wait_until_gone;
use super::test_data;
use crate::commands::prelude::*;
use crate::context::dev_clusters::{cluster_directory, up_error};
use crate::inputs::cluster_files::{EnvFileArgs, NAMES_MAX, load_to_copy, passwords};
use kr_os::signal::Signals;

/// Cluster files of a new or running cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct FileArgs {
    /// Create the topics, ACLs, quotas, users, records and offsets of a cluster file or folder, such as `kr export`
    /// writes, or load an archive of `kr copy`; may be repeated
    #[arg(long = "file", value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    variables: EnvFileArgs,
}

/// Cluster files that were read.
pub(super) struct ClusterFiles {
    loaded: Loaded,
    /// Archives of `kr copy`.
    archives: Vec<PathBuf>,
    /// Passwords that the files or the environment give.
    passwords: Passwords,
    /// True if the cluster does not exist before this command.
    is_new: bool,
}

impl FileArgs {
    /// Reads the files and their passwords, so that a mistake is reported before a cluster starts.
    pub(super) fn read(&self, is_new: bool, context: &mut Context) -> Result<Option<ClusterFiles>, CliError> {
        let (archives, files): (Vec<_>, Vec<_>) =
            self.files.iter().cloned().partition(|path| is_archive(path));
        if files.is_empty() {
            self.variables.refuse()?;
        }
        if self.files.is_empty() {
            return Ok(None);
        }

        let loaded = if files.is_empty() {
            Loaded::default()
        } else {
            load_to_copy(&files, &self.variables, context)?
        };
        test_data::check_files(&loaded)?;

        let mut passwords = Passwords::new();
        for name in passwords::given(&loaded, context)? {
            match passwords::resolve(&PasswordSource::of(&loaded, &name), &name, context) {
                Ok(password) => drop(passwords.insert(name, password)),
                Err(error) => context.note(format!("{}; `kr dev` generates one", error.message)),
            }
        }
        Ok(Some(ClusterFiles { loaded, archives, passwords, is_new }))
    }

    /// Like [`FileArgs::read`], for the cluster with this name.
    pub(super) fn read_for(
        &self,
        name: &str,
        is_fresh: bool,
        context: &mut Context,
    ) -> Result<Option<ClusterFiles>, CliError> {
        let exists = cluster_directory(context, name).is_ok_and(|dir| matches!(dir.state(), Ok(Some(_))));
        self.read(is_fresh || !exists, context)
    }
}

impl ClusterFiles {
    /// Returns true if a new cluster gets records with their own timestamps, which may be older than its retention.
    pub(super) fn may_bring_old_records(&self) -> bool {
        self.is_new
            && (!self.archives.is_empty()
                || self.loaded.manifest.records.iter().any(|records| records.is_json))
    }

    /// Applies the files to a cluster of `kr dev up`, and returns the directories of its users. With `stops_on_failure`,
    /// stops the cluster if that fails.
    pub(super) async fn apply_to(
        self,
        name: &str,
        stops_on_failure: bool,
        context: &mut Context,
    ) -> Result<BTreeMap<String, PathBuf>, CliError> {
        let (dir, state) = existing(context, name)?;
        let mut signals =
            Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))?;
        let outcome = self.apply_until(signals.next(), &dir, &state, context).await;
        if outcome.is_err() && stops_on_failure && remote(&dir, context).down().await.is_ok() {
            wait_until_gone(&dir, name).await?;
        }
        outcome?;
        SecurityDir::of(&dir).users().map_err(up_error)
    }

    /// Makes a cluster that is ready match the files and loads their records and offsets, unless it is interrupted.
    pub(super) async fn apply_until(
        self,
        interruption: impl Future,
        dir: &ClusterDir,
        state: &State,
        context: &mut Context,
    ) -> Result<(), CliError> {
        tokio::select! {
            outcome = Box::pin(self.apply(dir, state, context)) => outcome,
            _ = interruption => Err(CliError::new(Kind::Interrupted, "interrupted before the cluster was ready")),
        }
    }

    async fn apply(mut self, dir: &ClusterDir, state: &State, context: &mut Context) -> Result<(), CliError> {
        if state.secure.is_none() && requires_login(state) {
            return Err(CliError::usage("--file cannot authenticate to a cluster with custom security settings")
                .hint("use --secure, or start the cluster without --file and then run `kr apply` with your credentials"));
        }
        // Parallel starts take turns, so the later ones find everything in place.
        let mut loads = Loads::lock(dir).await.map_err(up_error)?;
        let client = Client::connect(admin_options(dir, state).map_err(up_error)?).await?;
        self.adapt(state, context);
        let given_passwords = &Vec::from_iter(self.passwords.keys().cloned());
        let options = PlanOptions { given_passwords, ..PlanOptions::default() };
        let mut plan = FilePlan::of_files(&client, std::mem::take(&mut self.loaded), options).await;

        let mut failures = [plan.unread.clone(), plan.errors()].concat();
        if failures.is_empty() {
            self.select_changes(&mut plan.planned, dir, context)?;
            self.create_logins(&plan.planned.changes, dir, state).await?;
            create_certificates(&plan.loaded, dir, state, context)?;
            failures = self.send(&mut plan, &client, context).await?;
        }
        if !failures.is_empty() {
            context.print_failures(&failures);
            return Err(CliError::failed("cannot apply the files to the cluster"));
        }
        test_data::load_archives(&client, &self.archives, (dir, state), &mut loads, context).await?;
        test_data::load(&client, &plan.loaded, &mut loads, context).await
    }

    /// Makes the changes of a plan, unless the cluster would reject any. Returns the failures.
    async fn send(
        &self,
        plan: &mut FilePlan,
        client: &Client,
        context: &mut Context,
    ) -> Result<Vec<Failure>, CliError> {
        let inputs = StepInputs {
            throttle: None,
            earlier_runs: None,
            password: &|user| Password::Known(self.passwords[user].clone()),
            workers: &Workers::NotConfigured,
            only_compares: false,
        };
        let intent = plan.steps(client, inputs, context).await?;
        let errors = plan.errors();
        if !errors.is_empty() {
            return Ok(errors);
        }

        let mut sent = ChangeRun::send_to_dev_cluster(context, client, intent, self.is_new).await?;
        Ok(plan.results(&mut sent).1)
    }

    /// Removes from the files what this cluster cannot have, and names it.
    fn adapt(&mut self, state: &State, context: &mut Context) {
        let brokers = state.nodes.iter().filter(|node| node.roles.is_broker()).map(|node| node.id).collect();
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

    /// Selects the changes to make. Existing users keep their password unless one is given. A new cluster loses the
    /// credentials that `--secure` has created if they are in the scope, except the one that `kr dev` logs in with.
    fn select_changes(
        &self,
        planned: &mut ChangePlan,
        dir: &ClusterDir,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let generated = SecurityDir::of(dir).users().map_err(up_error)?;
        let is_wanted = |change: &Change| match change {
            Change::SetCredential { user, mechanism, before: Some(before), .. }
                if !self.passwords.contains_key(user) =>
            {
                let has_known_password = self.is_new && generated.contains_key(user);
                if !has_known_password {
                    context.note(format!(
                        "user \"{user}\" keeps {before} iterations for {}: a change needs its password",
                        mechanism.name()
                    ));
                }
                has_known_password
            }
            _ => true,
        };
        let is_surplus = |change: &Change| {
            matches!(change, Change::DeleteCredential { user, mechanism, .. }
                if self.is_new && generated.contains_key(user) && (user != ADMIN || *mechanism != ScramMechanism::Sha512))
        };
        planned.changes.retain(is_wanted);
        planned.changes.extend(planned.unpruned.drain(..).filter(is_surplus));
        Ok(())
    }

    /// Gives every user a password, and in a secured cluster the client files that `kr dev env --user` prints.
    async fn create_logins(
        &mut self,
        changes: &[Change],
        dir: &ClusterDir,
        state: &State,
    ) -> Result<(), CliError> {
        for user in users_of(changes) {
            let mut password = self.passwords.remove(user);
            if state.secure.is_some() && is_valid_name(user) {
                let stored =
                    kr_devcluster::write_login(dir, state, user, password.as_ref()).map_err(up_error)?;
                password = stored.or(password);
                if state.secure == Some(SecureMode::Plain) {
                    kr_devcluster::add_user(dir, state, user).await.map_err(up_error)?;
                }
            }
            let password =
                password.unwrap_or_else(|| Secret::new(format!("{:032x}", rand::random::<u128>())));
            self.passwords.insert(user.to_owned(), password);
        }
        Ok(())
    }
}

/// Issues certificates for the principals `User:CN=NAME` of the files, and names those that cannot log in.
fn create_certificates(
    loaded: &Loaded,
    dir: &ClusterDir,
    state: &State,
    context: &mut Context,
) -> Result<(), CliError> {
    let Some(mode) = state.secure else { return Ok(()) };
    // A mode without a SASL mechanism is mutual TLS.
    let uses_certificates = mode.mechanism().is_none();

    let acls = loaded.manifest.acls.iter().flatten();
    let users: BTreeSet<&str> = acls.filter_map(|acl| acl.principal.strip_prefix("User:")).collect();
    let in_acls = users.iter().filter_map(|user| user.strip_prefix("CN="));
    let names: BTreeSet<&str> = in_acls.chain(loaded.certificate_users.iter().map(String::as_str)).collect();

    let mut skipped = Vec::new();
    for name in names {
        // `--user NAME` stands for one principal, so `User:NAME` and `User:CN=NAME` cannot both have a login.
        let is_free = is_valid_name(name) && ![ADMIN, ANONYMOUS].contains(&name) && !users.contains(name);
        if is_free && uses_certificates {
            kr_devcluster::write_strimzi_login(dir, state, name).map_err(up_error)?;
        } else {
            skipped.push(format!("\"User:CN={name}\""));
        }
    }

    if !skipped.is_empty() {
        let reason = if uses_certificates {
            "the subject must be CN=NAME, with a name that no other user has"
        } else {
            "certificates need --secure mtls"
        };
        context.status(format!("created no credentials for {}: {reason}", first_few(&skipped, NAMES_MAX)));
    }
    Ok(())
}
