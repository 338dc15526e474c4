//! `kr apply`: makes a cluster match cluster files, with the steps of [`kr_ops::apply`].
//!
//! Nothing is sent unless everything that the files declare could be read, every change is possible and accepted by the
//! cluster's validation, and the review refuses nothing.

mod check;
mod plan_file;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use kr_maps::CollectMap;
use kr_ops::acl::right::Right;
use kr_ops::apply::batch::{Batch, batches, results};
use kr_ops::apply::positions::located;
use kr_ops::apply::saved::SavedPlan;
use kr_ops::apply::{intent, mistakes, note_unpruned, replicas};
use kr_ops::change::{Password, ReplicaMoves};
use kr_ops::cluster_state::read_to_compare;
use kr_ops::finding::Finding;
use kr_ops::manifest::plan::{Change, Difference, PlanOptions, Stage};
use kr_ops::manifest::{Loaded, Object, Topic};
use kr_ops::passwords::{PasswordSource, Passwords, users_of};
use kr_ops::send::validate;
use kr_ops::topic::connectors::Workers;
use kr_text::size::parse_bytes;

use crate::commands::prelude::*;
use crate::context::cluster_identity::cluster_identity;
use crate::inputs::cluster_files::{EnvFileArgs, SectionArgs, load_sections, passwords, require_complete};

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
    /// Also delete what the files do not list, but only inside the scope that they declare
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
    /// `topics`, `acls`, `quotas` or `users`.
    section: &'static str,
    /// Name of the topic, ACL, quota entity or user.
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

/// Changes to make, from files or from a saved plan.
#[derive(Default)]
struct Planned {
    changes: Vec<Change>,
    /// Parts of the cluster that could not be read.
    failures: Vec<Failure>,
    /// Changes that cannot be made.
    impossible: Vec<(Object, Failure)>,
    /// Findings about the files.
    findings: Vec<Finding>,
    /// Files, for the positions of their entries.
    loaded: Loaded,
    password_sources: BTreeMap<String, PasswordSource>,
    /// Topics as they are wanted, also those that need no change.
    topics: BTreeMap<String, Topic>,
    throttle: Option<u64>,
    kept_rights: Vec<Right>,
    accepted: Option<BTreeSet<String>>,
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
    if planned.throttle.is_some() {
        add_unfinished_moves(&client, &mut planned).await?;
    }
    let (all_batches, steps) = if planned.failures.is_empty() {
        validated_steps(&client, &mut planned, args.is_dry_run(), context).await?
    } else {
        (Vec::new(), Intent::default())
    };

    planned.failures.extend(located(std::mem::take(&mut planned.impossible), &planned.loaded));
    if !planned.failures.is_empty() {
        let report =
            Report::<ApplyRow> { items: Vec::new(), failures: planned.failures, applied: Some(false) };
        let exit = context.show(&report);
        context.status("nothing was changed");
        return exit;
    }

    let intent = Intent {
        findings: std::mem::take(&mut planned.findings),
        kept_rights: planned.kept_rights.clone(),
        accepted: planned.accepted.clone(),
        ..steps
    };
    let reviewed =
        ChangeRun::review(context, intent, ChangeArgs { dry_run: args.is_dry_run(), ..args.change }).await?;
    // A missing right should stop the plan before its first step.
    client.check_operations(&reviewed.verdict().operations).await?;

    let exit = carry_out(args, &planned, &reviewed, &all_batches, context).await?;
    if let Some(path) = &args.plan_out {
        let cluster_id = cluster_identity(&client, &context.environment);
        let mut saved = SavedPlan::of(&client, cluster_id, planned.changes).await?;
        saved.passwords = planned.password_sources;
        saved.throttle = planned.throttle;
        saved.consequences = reviewed.verdict().consequences();
        plan_file::write(path, &saved, context)?;
    }
    Ok(exit)
}

/// Adds the changes of replicas that an earlier run has begun, so that this one throttles them and waits for their end.
async fn add_unfinished_moves(client: &Client, planned: &mut Planned) -> Result<(), CliError> {
    let mut not_planned = planned.topics.clone();
    for name in replicas::wanted_by(&planned.changes).keys() {
        not_planned.remove(name);
    }
    planned.changes.extend(replicas::unfinished(client, &not_planned).await?);
    Ok(())
}

async fn from_files(args: &ApplyArgs, context: &mut Context) -> Result<Planned, CliError> {
    let is_selected = |section| args.sections.contains(section);
    let loaded = load_sections(&args.files, &args.variables, is_selected, args.prune, context)?;
    let wanted = &loaded.manifest;
    let client = context.client_to_change().await?;
    let (cluster, failures) = read_to_compare(&client, wanted, args.prune).await;
    let given_passwords = passwords::given(&loaded, context)?;
    let options = PlanOptions { prune: args.prune, given_passwords: &given_passwords };
    let plan = kr_ops::manifest::plan::plan(wanted, &cluster, options);
    if args.prune && plan.has_undeclared {
        require_complete(&loaded, context)?;
    }
    let impossible = mistakes::impossible(&plan);
    if failures.is_empty() && impossible.is_empty() {
        note_unpruned(&plan, context);
    }
    let source = |user: &str| (user.to_owned(), PasswordSource::of(&loaded, user));
    Ok(Planned {
        password_sources: users_of(&plan.changes).into_iter().map(source).collect_map(),
        kept_rights: intent::rights_to_read(wanted),
        topics: wanted.topics.clone().unwrap_or_default(),
        findings: [mistakes::unlikely_names(&plan, &cluster.content), plan.scope_findings].concat(),
        changes: plan.changes,
        failures,
        impossible,
        loaded,
        throttle: args.throttle,
        accepted: None,
    })
}

async fn from_plan(saved: SavedPlan, context: &mut Context) -> Result<Planned, CliError> {
    let client = context.client_to_change().await?;
    let (changes, failures) =
        saved.due(&client, cluster_identity(&client, &context.environment).as_deref()).await?;
    if failures.is_empty() && changes.len() < saved.changes.len() {
        context.status(format!(
            "{} of the plan made already",
            counted(saved.changes.len() - changes.len(), "change")
        ));
    }
    let source = |user: &str| (user.to_owned(), saved.passwords.get(user).cloned().unwrap_or_default());
    Ok(Planned {
        password_sources: users_of(&changes).into_iter().map(source).collect_map(),
        changes,
        failures,
        topics: replicas::wanted_by(&saved.changes),
        throttle: saved.throttle,
        accepted: Some(saved.consequences),
        ..Planned::default()
    })
}

/// Divides the changes into batches, and returns them with the steps that send them. The cluster validates the steps, and
/// the changes that it rejects are added to `planned.impossible`.
async fn validated_steps(
    client: &Client,
    planned: &mut Planned,
    is_dry_run: bool,
    context: &mut Context,
) -> Result<(Vec<Batch>, Intent), CliError> {
    let all_batches = batches(client, &planned.changes).await?;

    // Passwords that need a program or a question are not resolved yet.
    let passwords = passive_passwords(planned, is_dry_run, context);
    let password = |user: &str| match passwords.get(user) {
        Some(password) => Password::Known(password.clone()),
        None => Password::Deferred(planned.password_sources[user].clone()),
    };
    let deletes_topics = all_batches.iter().any(|batch| batch.stage == Stage::DeleteTopics);
    let workers = if deletes_topics { context.workers() } else { Workers::NotConfigured };
    let earlier_runs = planned.throttle.map(|_| change::reassignment::earlier_runs(client, context));
    let inputs = intent::StepInputs {
        throttle: planned.throttle,
        earlier_runs: earlier_runs.as_ref(),
        password: &password,
        workers: &workers,
    };
    let steps = intent::of(client, &all_batches, inputs, context).await?;

    let (_, rejected) = results(&all_batches, &mut validate(client, &steps).await?);
    planned.impossible.extend(rejected);
    Ok((all_batches, steps))
}

/// Resolves the passwords that need neither a program nor a question. Those that are missing make the plan impossible.
///
/// A dry run does without the passwords of users that have no other change, because a review often has no access to secrets.
fn passive_passwords(planned: &mut Planned, is_dry_run: bool, context: &mut Context) -> Passwords {
    let changing = users_of(planned.changes.iter().filter(|change| !change.may_change_nothing()));
    let mut resolved = Passwords::new();
    for (user, source) in
        planned.password_sources.iter().filter(|(user, source)| passwords::is_passive(source, user))
    {
        match passwords::resolve(source, user, context) {
            Ok(password) => drop(resolved.insert(user.clone(), password)),
            Err(error) if is_dry_run && !changing.contains(user.as_str()) => {
                context.note(format!("{}; the real run needs it", error.message));
            }
            Err(error) => {
                let failure = Failure { target: user.clone(), ..Failure::of_command(&error) };
                planned.impossible.push((Object::User(user.clone()), failure));
            }
        }
    }
    resolved
}

async fn carry_out(
    args: &ApplyArgs,
    planned: &Planned,
    reviewed: &ChangeRun,
    batches: &[Batch],
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut report = Report::default();
    let mut has_moved = false;
    let sent = reviewed
        .send(context, &mut report, |report, sent| {
            let (made, failures) = results(batches, sent);
            has_moved = made.iter().any(|change| change.stage() == Stage::Replicas);
            report.items = made.into_iter().map(ApplyRow::from).collect();
            report.failures = located(failures, &planned.loaded);
        })
        .await?;

    match (has_moved, planned.throttle) {
        _ if args.is_dry_run() => {}
        (true, None) => context.status("follow the reassignment with `kr reassign status`"),
        (false, Some(_)) => {
            let topics = planned.topics.keys().map(String::as_str).collect();
            change::reassignment::end_earlier_throttles(&ReplicaMoves::default(), &topics, context).await?;
        }
        _ => {}
    }

    let unsent: usize = batches[sent.steps..].iter().map(|batch| batch.changes.len()).sum();
    if unsent > 0 {
        context.incomplete(format!("did not send {} after the failure", counted(unsent, "later change")));
    }
    context.show(&report)
}
