//! `kr dev snapshot save|restore|list|delete`: named states of a cluster, from which each test run can start.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_devcluster::{ClusterDir, DeletionProof, State, admin_options, is_valid_name, name_hint};
use kr_interchange::{Snapshot, SnapshotDraft, Snapshots};
use kr_text::size::human_bytes;

use super::clusters::{NameArgs, WhichArgs, existing, remote, remote_error};
use super::down::wait_until_gone;
use super::shape_args::ShapeArgs;
use super::transfer::{interchange_error, with_progress};
use super::up::{self, UpArgs};
use crate::args::ConfirmArgs;
use crate::change::confirm::{Question, confirm};
use crate::commands::prelude::*;
use crate::context::dev_clusters::{snapshots, up_error};

declare!("dev snapshot save" | "dev snapshot restore", selects: DevCluster, needs: []);
declare!("dev snapshot list" | "dev snapshot delete", selects: ConfigFile, needs: []);

/// Maximum time to look for groups with members before a snapshot.
const GROUPS_TIMEOUT: Duration = Duration::from_secs(2);

const SAVE_EXAMPLES: &str = "\
Examples:
  kr dev snapshot save seeded
  kr dev run --snapshot seeded -- cargo test
  kr dev up -d --name second --snapshot seeded";

const RESTORE_EXAMPLES: &str = "\
Examples:
  kr dev snapshot restore seeded --yes
  kr dev snapshot restore seeded --name second";

/// Verbs of `kr dev snapshot`.
#[derive(Debug, Subcommand)]
pub enum SnapshotCommand {
    /// Save the nodes, settings and data of a running or stopped cluster under a name
    ///
    /// A running cluster does not respond while its files are copied, and then continues. Stop your
    /// consumers first; otherwise, after `kr dev snapshot restore`, new members wait until the old sessions
    /// expire.
    #[command(after_help = SAVE_EXAMPLES)]
    Save(OneSnapshotArgs),
    /// Give a cluster the state of a snapshot, and start it
    ///
    /// Replaces all data of an existing cluster after confirmation, but keeps its id and ports. A new
    /// cluster gets free ports. The cluster then runs in the background until `kr dev down`.
    #[command(after_help = RESTORE_EXAMPLES)]
    Restore(OneSnapshotArgs),
    /// List the snapshots
    ///
    /// Shows the snapshots of all your local clusters, with their size and the time they were saved. Start
    /// a cluster from one with `kr dev snapshot restore`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr dev snapshot list")]
    List,
    /// Delete snapshots; clusters that began with them keep their data
    ///
    /// Asks for confirmation, and cannot be undone. If one of the names is unknown, nothing is deleted.
    /// Find the names with `kr dev snapshot list`.
    #[command(after_help = "Examples:\n  kr dev snapshot delete seeded")]
    Delete(DeleteSnapshotArgs),
}

/// Arguments of `kr dev snapshot save` and `restore`.
#[derive(Debug, Args)]
pub struct OneSnapshotArgs {
    /// Name of the snapshot
    #[arg(value_name = "SNAPSHOT", add = Names::DevSnapshots, add = Dash::PipedNames)]
    snapshot: String,

    #[command(flatten)]
    name: WhichArgs,

    #[command(flatten)]
    confirm: ConfirmArgs,
}

/// Arguments of `kr dev snapshot delete`.
#[derive(Debug, Args)]
pub struct DeleteSnapshotArgs {
    /// Names of the snapshots
    #[arg(value_name = "SNAPSHOT", required = true, add = Names::DevSnapshots, add = Dash::PipedNames)]
    snapshots: Vec<String>,

    #[command(flatten)]
    confirm: ConfirmArgs,
}

/// A snapshot of a cluster.
#[derive(Debug, Serialize, JsonSchema)]
struct SnapshotRow {
    name: String,
    /// Name of the cluster that it was saved from.
    cluster: String,
    /// Time of the copy, in milliseconds since 1970.
    saved_ms: i64,
    nodes: usize,
    /// Number of topics, without Kafka's internal ones.
    topics: usize,
    /// Size of all replicas.
    size_bytes: u64,
    /// `tls`, `mtls`, `plain`, `scram` or `oauth`; null without `--secure`.
    secure: Option<String>,
    directory: PathBuf,
}

impl SnapshotRow {
    fn of(Snapshot { name, dir, info, state, .. }: Snapshot) -> Self {
        Self {
            name,
            saved_ms: info.saved_ms,
            nodes: state.nodes.len(),
            topics: info.topics,
            size_bytes: info.size_bytes,
            secure: state.secure.map(|mode| mode.name().to_owned()),
            cluster: state.name,
            directory: dir,
        }
    }
}

impl Item for SnapshotRow {
    const KIND: &'static str = "kr.dev.snapshot/v1";
    const COLUMNS: Columns<Self> = &[
        ("NAME", |row| Cell::text(&row.name)),
        ("CLUSTER", |row| Cell::text(&row.cluster)),
        ("SAVED", |row| Cell::time(row.saved_ms)),
        ("NODES", |row| Cell::number(row.nodes)),
        ("TOPICS", |row| Cell::number(row.topics)),
        ("SIZE", |row| Cell::number(human_bytes(row.size_bytes))),
        ("SECURE", |row| Cell::text_or_dash(row.secure.as_deref())),
    ];
    const IF_EMPTY: &str = "no snapshots; create one with `kr dev snapshot save NAME`";
}

published!(SnapshotRow, "dev snapshot save", "dev snapshot list");

/// A snapshot that was deleted.
#[derive(Debug, Serialize, JsonSchema)]
struct DeletedSnapshot {
    name: String,
}

impl Item for DeletedSnapshot {
    const KIND: &'static str = "kr.dev.snapshot.delete/v1";
    const COLUMNS: Columns<Self> =
        &[("NAME", |row| Cell::text(&row.name)), ("OUTCOME", |_| Cell::done("deleted"))];
}

published!(DeletedSnapshot, "dev snapshot delete");

/// Runs a verb of `kr dev snapshot`.
pub async fn run(command: SnapshotCommand, context: &mut Context) -> Result<Exit, CliError> {
    let snapshots = snapshots(context)?;
    match command {
        SnapshotCommand::Save(args) => save(args, snapshots, context).await,
        SnapshotCommand::Restore(args) => restore(args, &snapshots, context).await,
        SnapshotCommand::List => list(&snapshots, context),
        SnapshotCommand::Delete(args) => delete(args, &snapshots, context),
    }
}

async fn save(args: OneSnapshotArgs, snapshots: Snapshots, context: &mut Context) -> Result<Exit, CliError> {
    let name = args.snapshot;
    if !is_valid_name(&name) {
        return Err(
            CliError::usage(format!("\"{name}\" is not a valid snapshot name")).hint(name_hint(&name))
        );
    }
    let (cluster_dir, state) = existing(context, &args.name.name(context)?)?;
    let earlier = if snapshots.path(&name).is_some() {
        Some(snapshots.named(&name).map_err(interchange_error)?)
    } else {
        None
    };
    if let Some(earlier) = &earlier {
        // The snapshot of one cluster is replaced by that of another only if the user means the other.
        if let Some(origin) = earlier.cluster().filter(|origin| *origin != cluster_dir.name()) {
            let naming = args.name.naming(context)?.with_candidates([origin]);
            DeletionProof::from_naming(&cluster_dir, &naming).map_err(up_error)?;
        }
        ask(&format!("replace snapshot \"{name}\""), &[all_data_in(earlier.dir())], &args.confirm, context)?;
    }

    let draft =
        copy_cluster(snapshots.draft().map_err(interchange_error)?, cluster_dir, &state, context).await?;
    let replaces = earlier.is_some();
    draft.commit(&name, earlier).map_err(interchange_error)?;
    if replaces {
        context.status(format!("deleted the earlier snapshot \"{name}\""));
    }

    let saved = SnapshotRow::of(snapshots.open(&name).map_err(interchange_error)?);
    context.show(&Report::of(vec![saved]))
}

/// Copies a cluster while no node can change its files.
async fn copy_cluster(
    draft: SnapshotDraft,
    cluster_dir: ClusterDir,
    state: &State,
    context: &mut Context,
) -> Result<SnapshotDraft, CliError> {
    let lock = cluster_dir.lock().map_err(|error| {
        CliError::failed(format!("cannot lock {}", cluster_dir.dir().display())).caused_by(error)
    })?;
    let mut frozen = None;
    if lock.is_none() {
        warn_of_members(&cluster_dir, state, context).await;
        frozen = Some(remote(&cluster_dir, context).freeze().await.map_err(remote_error)?);
    }
    let draft = with_progress(context, move |transfer| draft.copy(&cluster_dir, transfer)).await?;
    if let Some(frozen) = frozen
        && !frozen.thaw().await.map_err(remote_error)?
    {
        return Err(CliError::failed("did not save the snapshot: a node started or stopped during the copy")
            .hint("repeat the command"));
    }
    Ok(draft)
}

/// Warns of groups whose members would delay the first rebalance in every cluster from the snapshot.
async fn warn_of_members(cluster_dir: &ClusterDir, state: &State, context: &mut Context) {
    let listed = async {
        let client = Client::connect(admin_options(cluster_dir, state).ok()?).await.ok()?;
        client.list_groups().await.ok()
    };
    // The snapshot is valid without the answer.
    let Ok(Some((mut groups, _))) = tokio::time::timeout(GROUPS_TIMEOUT, listed).await else { return };
    groups.retain(|group| !matches!(group.state.as_deref(), None | Some("Empty" | "Dead")));
    if let Some(first) = groups.first() {
        context.warning(format!(
            "the snapshot has the members of {} (such as \"{}\"); after a restore, new members wait until \
             their sessions expire",
            counted(groups.len(), "group"),
            first.id
        ));
    }
}

/// Starts the cluster in the background from a snapshot. Asks before it replaces an existing cluster. A running one is
/// stopped first, and keeps its listening and advertised addresses.
async fn restore(
    args: OneSnapshotArgs,
    snapshots: &Snapshots,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let proof = args.name.deletion_proof(context)?;
    let cluster_dir = proof.cluster_dir();
    let name = cluster_dir.name();
    // A damaged snapshot must be found before the cluster is replaced.
    let snapshot = snapshots.open(&args.snapshot).map_err(interchange_error)?;
    snapshot.verify().map_err(interchange_error)?;
    // Without a name, the user may mean the cluster from which the snapshot was saved.
    let naming = args.name.naming(context)?.with_candidates([snapshot.state.name.clone()]);
    DeletionProof::from_naming(cluster_dir, &naming).map_err(up_error)?;
    let security = snapshot.state.secure;
    drop(snapshot);

    let running = match cluster_dir.state() {
        Ok(Some(state)) if cluster_dir.is_running() => Some(state),
        _ => None,
    };
    running.iter().try_for_each(check_restart)?;

    let exists = cluster_dir.holds_state();
    if exists {
        let action = format!("replace cluster \"{name}\" by snapshot \"{}\"", args.snapshot);
        ask(&action, &[all_data_in(cluster_dir.dir())], &args.confirm, context)?;
        proof.verify().map_err(up_error)?;
    }

    let mut shape = ShapeArgs { snapshot: Some(args.snapshot), ..ShapeArgs::default() };
    if let Some(state) = running {
        remote(cluster_dir, context).down().await.map_err(remote_error)?;
        wait_until_gone(cluster_dir, &name).await?;
        // Other machines must not reach a cluster that loses its authentication.
        if state.secure.is_none() || state.secure == security {
            shape.listen = state.listen;
            shape.advertise = state.advertise;
        }
    }
    let name = NameArgs { name: Some(name) };
    up::run(UpArgs { name, shape, fresh: exists, detach: true, ..UpArgs::default() }, context).await
}

/// Fails if a running cluster cannot be stopped and started again.
fn check_restart(State { name, ephemeral, pid, .. }: &State) -> Result<(), CliError> {
    let refused = |reason: &str| CliError::failed(format!("cannot restore cluster \"{name}\": {reason}"));
    if *pid == Some(1) {
        return Err(refused("its container would stop with it")
            .hint("restore it as a second cluster, with another --name"));
    }
    if *ephemeral {
        return Err(refused("it is deleted when it stops").hint(format!(
            "choose another --name, or discard it with `kr dev down --name {name}` and repeat this command"
        )));
    }
    Ok(())
}

fn list(snapshots: &Snapshots, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    for name in snapshots.names().map_err(interchange_error)? {
        match snapshots.open(&name) {
            Ok(snapshot) => report.items.push(SnapshotRow::of(snapshot)),
            Err(error) => report.failures.push(Failure::new("UNREADABLE", name, error.to_string())),
        }
    }
    context.show_list(report)
}

fn delete(
    mut args: DeleteSnapshotArgs,
    snapshots: &Snapshots,
    context: &mut Context,
) -> Result<Exit, CliError> {
    args.snapshots.sort();
    args.snapshots.dedup();
    let named = args.snapshots.iter().map(|name| snapshots.named(name));
    let named = named.collect::<Result<Vec<_>, _>>().map_err(interchange_error)?;
    let losses: Vec<_> = named.iter().map(|snapshot| all_data_in(snapshot.dir())).collect();
    ask(&format!("delete {}", counted(losses.len(), "snapshot")), &losses, &args.confirm, context)?;

    let mut report = Report::default();
    for (name, snapshot) in args.snapshots.into_iter().zip(named) {
        match snapshots.delete(snapshot) {
            Ok(()) => report.items.push(DeletedSnapshot { name }),
            Err(error) => report.failures.push(Failure::new("NOT_POSSIBLE", name, error.to_string())),
        }
    }
    context.show(&report)
}

fn all_data_in(dir: &Path) -> String {
    format!("all data in {}", dir.display())
}

fn ask(action: &str, effects: &[String], args: &ConfirmArgs, context: &mut Context) -> Result<(), CliError> {
    let without_person = "repeat with --yes";
    confirm(context, &Question { action, effects, type_to_agree: None, without_person }, args.yes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_process_of_a_container_is_not_stopped_for_a_restore() {
        let is_allowed = |pid| {
            let mut state =
                State::new("dev".to_owned(), "id".to_owned(), kr_devcluster::Profile::Fast, false);
            state.pid = Some(pid);
            check_restart(&state).is_ok()
        };
        assert_eq!([1, 4711].map(is_allowed), [false, true]);
    }
}
