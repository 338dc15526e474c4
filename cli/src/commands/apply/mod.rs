//! `kr apply`: makes a cluster match cluster files, with the steps of [`kr_ops::apply`].
//!
//! Nothing is sent unless everything that the files declare could be read, every change is possible and accepted by the
//! cluster's validation, and the review refuses nothing.

mod check;
mod plan_file;

use std::collections::BTreeMap;
use std::path::PathBuf;

use kr_maps::CollectMap;
use kr_ops::apply::positions::located;
use kr_ops::apply::saved::SavedPlan;
use kr_ops::apply::{FilePlan, StepInputs, note_unpruned, notes_of_older_versions};
use kr_ops::change::{Password, ReplicaMoves};
use kr_ops::manifest::Object;
use kr_ops::manifest::plan::{Change, Difference, PlanOptions, Stage};
use kr_ops::passwords::{PasswordSource, Passwords, users_of};
use kr_text::size::parse_bytes;

use crate::commands::prelude::*;
use crate::context::cluster_identity::cluster_identity;
use crate::inputs::cluster_files::{EnvFileArgs, SectionArgs, load_sections, passwords};

declare!("apply", selects: Cluster, needs: [], covers: Named);

const EXAMPLES: &str = "\
Examples:
  kr apply cluster.yaml --dry-run
  kr apply cluster.yaml --env-file prod.env --check
  kr apply clusters/prod --prune --yes
  kr apply clusters/prod --prune --plan-out plan.json
  kr apply --plan plan.json --yes
  kr export -c prod --section topics | kr apply - -c staging";

/// Arguments of `kr apply`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ApplyArgs {
    /// Cluster files, or folders of them; - is standard input
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    variables: EnvFileArgs,
    /// Only validate the files, without a cluster; -o json prints the resolved topics
    #[arg(long, conflicts_with_all = ["throttle", "plan_out", "plan", "dry_run", "yes", "unsafe"])]
    check: bool,
    /// Also delete the objects, configs and quotas that the files omit, but only inside their scope
    #[arg(long)]
    prune: bool,
    #[command(flatten)]
    sections: SectionArgs,
    /// Limit replication to this rate per broker, such as 50MiB/s, and wait until it is done
    #[arg(long, value_name = "BYTES/S", value_parser = parse_bytes)]
    throttle: Option<u64>,
    /// Save the reviewed plan in this file, and change nothing
    #[arg(long, value_name = "FILE")]
    plan_out: Option<PathBuf>,
    /// Make the changes of a saved plan and no others; fails if what it touches has changed
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["files", "env_files", "prune", "sections", "throttle", "plan_out"])]
    plan: Option<PathBuf>,
    #[command(flatten)]
    change: ChangeArgs,
}

impl ApplyArgs {
    fn is_dry_run(&self) -> bool {
        self.change.dry_run || self.plan_out.is_some()
    }
}

/// A change.
#[derive(Debug, Serialize, JsonSchema)]
struct ApplyRow {
    /// `create`, `update` or `delete`.
    action: &'static str,
    /// `topics`, `acls`, `quotas`, `users` or `schemas`.
    section: &'static str,
    /// Name of the topic, ACL, quota entity, user or subject.
    name: String,
    /// Config, quota, mechanism or other value that changes; null for a whole topic or an ACL.
    key: Option<String>,
    /// Value before the change; null if there was none.
    before: Option<String>,
    /// Value after the change; null if there is none.
    after: Option<String>,
}

impl From<&Change> for ApplyRow {
    fn from(change: &Change) -> Self {
        let object = change.object();
        let Difference { action, key, before, after } = change.difference();
        Self {
            action: action.name(),
            section: object.section().name(),
            name: object.name(),
            key,
            before,
            after,
        }
    }
}

impl Item for ApplyRow {
    const KIND: &'static str = "kr.apply/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("SECTION", |row| Cell::text(row.section)),
        ("NAME", |row| Cell::text(&row.name)),
        ("OUTCOME", |row| {
            Cell::done(&format!("{}d", row.action)).styled_if(row.action == "delete", TextStyle::Bad)
        }),
        ("KEY", |row| Cell::text_or_dash(row.key.as_deref())),
        ("BEFORE", |row| Cell::config(row.key.as_deref().unwrap_or_default(), row.before.as_deref())),
        ("AFTER", |row| Cell::config(row.key.as_deref().unwrap_or_default(), row.after.as_deref())),
    ];
    const IF_EMPTY: &str = "no changes";

    fn name(&self) -> String {
        self.key.iter().fold(format!("{}/{}", self.section, self.name), |name, key| format!("{name}/{key}"))
    }
}

published!(ApplyRow, "apply");

/// Plan from files or from a saved one, with the options that it is made with.
struct Planned {
    plan: FilePlan,
    password_sources: BTreeMap<String, PasswordSource>,
    throttle: Option<u64>,
}

/// Runs `kr apply`: plans the changes, lets the cluster validate them, and makes them. With `--plan-out`, it does a dry run
/// and saves the plan.
pub async fn run(args: &ApplyArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.check {
        return check::run(args, context);
    }
    if let Some(path) = &args.plan_out {
        plan_file::check_replaceable(path)?;
    }
    let mut planned = match &args.plan {
        Some(path) => from_plan(plan_file::read(path, context)?, context).await?,
        None => from_files(args, context).await?,
    };

    let client = context.client().await?;
    let mut failures = planned.plan.unread.clone();
    let mut intent = Intent::default();
    if failures.is_empty() {
        (intent, failures) = steps(&client, &mut planned, args.is_dry_run(), context).await?;
    }
    failures.extend(planned.plan.errors());
    if !failures.is_empty() {
        let exit = context.show(&Report::<ApplyRow> { items: Vec::new(), failures, applied: Some(false) });
        context.status("nothing was changed");
        return exit;
    }

    note_unpruned(&planned.plan.planned, context);
    notes_of_older_versions(&planned.plan.planned).for_each(|note| context.note(note));
    let reviewed =
        ChangeRun::review(context, intent, ChangeArgs { dry_run: args.is_dry_run(), ..args.change }).await?;
    // A missing right should stop the plan before its first step.
    if !args.is_dry_run() {
        client.check_operations(&reviewed.verdict().operations).await?;
    }

    let exit = carry_out(args, &planned, &reviewed, context).await?;
    if let Some(path) = &args.plan_out {
        let cluster_id = cluster_identity(&client, &context.environment);
        let mut saved = SavedPlan::of(&client, cluster_id, planned.plan.planned.changes).await?;
        if saved.has_schemas() {
            saved.registry_urls = context.required_registry()?.urls();
        }
        saved.passwords = planned.password_sources;
        saved.throttle = planned.throttle;
        saved.consequences = reviewed.verdict().consequences();
        plan_file::write(path, &saved, context)?;
    }
    Ok(exit)
}

async fn from_files(args: &ApplyArgs, context: &mut Context) -> Result<Planned, CliError> {
    let is_selected = |section| args.sections.contains(section);
    let loaded = load_sections(&args.files, &args.variables, is_selected, args.prune, context)?;
    let options = PlanOptions { prune: args.prune, ..PlanOptions::default() };
    let plan = change::file_plan::of_files(loaded, options, context).await?;

    let source = |user: &str| (user.to_owned(), PasswordSource::of(&plan.loaded, user));
    let password_sources = users_of(&plan.planned.changes).into_iter().map(source).collect_map();
    Ok(Planned { plan, password_sources, throttle: args.throttle })
}

async fn from_plan(saved: SavedPlan, context: &mut Context) -> Result<Planned, CliError> {
    let client = context.client_to_change().await?;
    let registry = change::file_plan::registry(saved.has_schemas(), context)?;
    let plan = FilePlan::of_saved(
        &client,
        registry,
        &saved,
        cluster_identity(&client, &context.environment).as_deref(),
    )
    .await?;
    let made = saved.changes.len() - plan.planned.changes.len();
    if plan.unread.is_empty() && made > 0 {
        context.status(format!("{} of the plan made already", counted(made, "change")));
    }

    let source = |user: &str| (user.to_owned(), saved.passwords.get(user).cloned().unwrap_or_default());
    let password_sources = users_of(&plan.planned.changes).into_iter().map(source).collect_map();
    Ok(Planned { plan, password_sources, throttle: saved.throttle })
}

/// Returns the steps that make the changes, and the failures of the passwords that are missing.
async fn steps(
    client: &Client,
    planned: &mut Planned,
    is_dry_run: bool,
    context: &mut Context,
) -> Result<(Intent, Vec<Failure>), CliError> {
    // Passwords that need a program or a question are not resolved yet.
    let (passwords, missing) = passive_passwords(planned, is_dry_run, context);
    let password = |user: &str| match passwords.get(user) {
        Some(password) => Password::Known(password.clone()),
        None => Password::Deferred(planned.password_sources[user].clone()),
    };

    let earlier_runs = planned.throttle.map(|_| change::reassignment::earlier_runs(client, context));
    let inputs = StepInputs {
        throttle: planned.throttle,
        earlier_runs: earlier_runs.as_ref(),
        password: &password,
        workers: &change::file_plan::workers(&planned.plan, context),
        only_compares: false,
    };
    Ok((planned.plan.steps(client, inputs, context).await?, missing))
}

/// Resolves the passwords that need neither a program nor a question, and returns the failures of those that are missing.
///
/// A review often has no access to secrets. So a dry run does without the passwords of users that have no other change, and
/// without any in a read-only context.
fn passive_passwords(
    planned: &Planned,
    is_dry_run: bool,
    context: &mut Context,
) -> (Passwords, Vec<Failure>) {
    let changing =
        users_of(planned.plan.planned.changes.iter().filter(|change| !change.may_change_nothing()));
    let mut resolved = Passwords::new();
    let mut missing = Vec::new();
    for (user, source) in
        planned.password_sources.iter().filter(|(user, source)| passwords::is_passive(source, user))
    {
        match passwords::resolve(source, user, context) {
            Ok(password) => drop(resolved.insert(user.clone(), password)),
            Err(error)
                if is_dry_run && (context.config.safety.read_only || !changing.contains(user.as_str())) =>
            {
                context.note(format!("{}; the real run needs it", error.message));
            }
            Err(error) => {
                let failure = Failure { target: user.clone(), ..Failure::of_command(&error) };
                missing.push((Object::User(user.clone()), failure));
            }
        }
    }
    (resolved, located(missing, &planned.plan.loaded))
}

async fn carry_out(
    args: &ApplyArgs,
    Planned { plan, throttle, .. }: &Planned,
    reviewed: &ChangeRun,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut report = Report::default();
    let mut has_moved = false;
    let sent = reviewed
        .send(context, &mut report, |report, sent| {
            let (made, failures) = plan.results(sent);
            has_moved = made.iter().any(|change| change.stage() == Stage::Replicas);
            report.items = made.into_iter().map(ApplyRow::from).collect();
            report.failures = failures;
        })
        .await?;

    match (has_moved, throttle) {
        _ if args.is_dry_run() => {}
        (true, None) => context.status("follow the reassignment with `kr reassign status`"),
        (false, Some(_)) => {
            let topics = plan.wanted_topics().map(|(name, _)| name.as_str()).collect();
            change::reassignment::end_earlier_throttles(&ReplicaMoves::default(), &topics, context).await?;
        }
        _ => {}
    }

    let unsent = plan.count_unsent(&sent);
    if unsent > 0 {
        context.incomplete(format!("did not send {} after the failure", counted(unsent, "later change")));
    }
    context.show(&report)
}
