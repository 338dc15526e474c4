//! `kr dev up`: starts a cluster and waits until it ends, or reports that it is already running.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use kr_devcluster::{ClusterDir, Spec, State};
use kr_text::duration::parse_duration;

use super::cluster_file::{ClusterFiles, FileArgs};
use super::clusters::{NameArgs, READY_TIMEOUT, existing, ready_timeout, running, take_signals};
use super::container;
use super::detach;
use super::foreground::StatusLine;
use super::foreign_settings::EXISTING;
use super::launch::{Launch, abandon, note_deletion, serve, start};
use super::other_target::report_other_target;
use super::ready::ReadyCluster;
use super::selection::selected_cluster;
use super::shape_args::{NETWORK, ShapeArgs};
use super::status::warn_of_offline_partitions;
use super::test_data::warn_of_unfinished_loads;
use crate::commands::prelude::*;
use crate::config::dev_context::DevConnection;
use crate::config::register_dev_context;
use crate::context::dev_clusters::{remove_leftovers, up_error};
use crate::declaration::EverydayOptions;
use crate::inputs::dev_options::security_args::{warn_of_access, warn_of_wrong_certificate};
use crate::inputs::dev_options::set_option::warn_of_visible_secrets;
use crate::output::json;

declare!("dev up", selects: DevCluster, needs: []);

const EVERYDAY: EverydayOptions = EverydayOptions(&[
    ("detach", "Run in the background"),
    ("nodes", "Number of brokers"),
    ("topic", "Create a topic"),
    ("port", "Port of the first broker"),
    ("name", "Run beside other clusters"),
    ("fresh", "Delete earlier data first"),
    ("set", "Set a Kafka property"),
    ("schema-registry", "Add a schema registry"),
    ("secure", "Use TLS, authentication and ACLs"),
]);

/// Arguments of `kr dev up`.
#[derive(Clone, Debug, Default, Args)]
#[command(add = EVERYDAY)]
pub struct UpArgs {
    #[command(flatten)]
    pub name: NameArgs,
    #[command(flatten)]
    pub shape: ShapeArgs,
    #[command(flatten)]
    pub files: FileArgs,

    /// Port of the first broker; the others follow, and controllers add 10000; 0 selects free ports, as --snapshot does [default: 9092]
    #[arg(long, value_name = "PORT")]
    pub port: Option<u16>,

    /// Start a new cluster with the brokers, racks, topics, configs, users, ACLs and quotas of a metadata snapshot,
    /// such as `kr migrate dry-run --out` writes
    #[arg(long, value_name = "FILE", conflicts_with = "snapshot", help_heading = EXISTING)]
    pub metadata: Option<PathBuf>,

    /// Id of the cluster that the snapshot comes from; the new cluster gets the same id
    #[arg(long, value_name = "ID", requires = "metadata", hide = true)]
    pub copy_of: Option<String>,

    /// Take the place of the broker in a Kafka image: use all KAFKA_* variables and CLUSTER_ID, listen on every
    /// address, and keep no settings of earlier starts
    #[arg(long, conflicts_with_all = ["snapshot", "metadata", "from_env"], help_heading = NETWORK)]
    pub container: bool,

    /// Start a new cluster, and delete it when it stops
    #[arg(long)]
    pub ephemeral: bool,

    /// Delete the data of the cluster with this name first, even if it runs; its nodes, ports and settings stay
    #[arg(long)]
    pub fresh: bool,

    /// Run the cluster in the background
    #[arg(short = 'd', long)]
    pub detach: bool,

    /// Maximum time to wait until the cluster is ready [default: 60s]
    #[arg(long, value_name = "DURATION", num_args = 0..=1, value_parser = parse_duration)]
    pub wait: Option<Option<Duration>>,

    /// Write one line of JSON to this file descriptor when the cluster is ready
    #[arg(long, value_name = "FD")]
    pub ready_fd: Option<u32>,
}

impl UpArgs {
    /// Returns the request for the process that runs the cluster.
    fn launch(&self) -> Launch {
        let of_line = Spec {
            port: self.port,
            ephemeral: self.ephemeral,
            // The supervisor of a detached cluster runs in another directory.
            metadata: self.metadata.clone().map(|path| std::path::absolute(&path).unwrap_or(path)),
            copy_of: self.copy_of.clone().or_else(|| self.shape.cluster_id.clone()),
            ..self.shape.spec(self.name.as_str())
        };
        Launch {
            spec: self.shape.with_files(of_line),
            snapshot: self.shape.snapshot.clone(),
            snapshot_root: None,
            ready_timeout: self.wait.flatten().unwrap_or(READY_TIMEOUT),
            exits_on_failure: self.container,
        }
    }
}

/// Runs `kr dev up`: reads its files, which may name the cluster, and starts that.
pub async fn run_with_files(mut args: UpArgs, context: &mut Context) -> Result<Exit, CliError> {
    let began = Instant::now();
    let is_on_line = selected_cluster(args.name.name.as_deref(), context)?.is_some();
    let mut files = args.files.read(false, context).await?;

    // A variable may be left over from another project.
    let declared_name = files.as_ref().and_then(|files| files.declared.as_ref()?.name.clone());
    if !is_on_line && declared_name.is_some() {
        args.name.name = declared_name;
    }
    args.name.resolve(context)?;

    if let Some(files) = &mut files {
        if args.container && files.declared.is_some() {
            return Err(CliError::usage(
                "--container takes its settings from the image, and not from the section dev",
            ));
        }
        // A cluster that starts from a snapshot is not new.
        if args.shape.snapshot.is_none() {
            files.prepare_for(args.name.as_str(), is_on_line, args.fresh, context)?;
        }
    }
    start_and_announce(args, files, began, context).await
}

/// Like [`run_with_files`], for a cluster that has its name and no files.
pub async fn run(args: UpArgs, context: &mut Context) -> Result<Exit, CliError> {
    start_and_announce(args, None, Instant::now(), context).await
}

/// With `-d`, or if another process runs the cluster, returns when it is ready. Otherwise serves it until it is stopped.
async fn start_and_announce(
    mut args: UpArgs,
    files: Option<ClusterFiles>,
    began: Instant,
    context: &mut Context,
) -> Result<Exit, CliError> {
    if args.ready_fd.is_some() {
        crate::error::require_unix("--ready-fd", "`kr dev up -d -o json` returns when the cluster is ready")?;
    }
    // `args.launch()` reads the resolved timeout from here.
    args.wait = Some(Some(ready_timeout(args.wait.flatten(), context)));
    if !args.detach {
        warn_of_visible_secrets(&args.shape.declarable.set, context);
    }

    let container =
        if args.container { Some(container::read(&mut args.shape.foreign, context)?) } else { None };
    args.shape.resolve(context)?;
    args.shape.add_files(files.as_ref())?;
    let mut launch = Launch { snapshot_root: context.snapshot_root.clone(), ..args.launch() };
    if args.fresh {
        launch.spec.fresh = Some(args.name.naming(context)?);
    }
    if let Some(container) = container {
        launch.spec = container::plan(container, launch.spec, context)?;
    }

    if args.detach {
        run_detached(&args, &launch, files, began, context).await
    } else {
        run_in_foreground(&args, &launch, files, began, context).await
    }
}

/// Starts the cluster in the background unless it is running, applies the files, and announces it.
async fn run_detached(
    args: &UpArgs,
    launch: &Launch,
    files: Option<ClusterFiles>,
    began: Instant,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut ready = detach::start_supervisor(launch, context, began).await?;
    if let Some(files) = files {
        files.apply_to(&mut ready, &launch.spec, None, context).await?;
        ready.ready_ms = began.elapsed().as_millis() as u64;
    }
    announce(ready, args, context).await
}

/// Starts the cluster in this process, applies the files, announces it, and serves it until it is stopped. If another
/// process runs the cluster, returns after the announcement.
async fn run_in_foreground(
    args: &UpArgs,
    launch: &Launch,
    files: Option<ClusterFiles>,
    began: Instant,
    context: &mut Context,
) -> Result<Exit, CliError> {
    remove_leftovers(context).await?;
    let mut signals = take_signals()?;
    let mut deleted = None;
    let started = start(launch, &mut signals, &mut deleted, context, began).await;
    note_deletion(deleted, context);
    // `cluster` is `None` if another process runs it.
    let (mut ready, cluster) = started?;
    if let Some(files) = files {
        files.apply_to(&mut ready, &launch.spec, cluster.as_ref(), context).await?;
        ready.ready_ms = began.elapsed().as_millis() as u64;
    }

    let announced = announce(ready, args, context).await;
    let Some(cluster) = cluster else { return announced };
    // If the reader has ended, the announcement is still in the buffer, and nobody knows of the cluster.
    let announced = announced.and_then(|exit| context.io.flush().map(|()| exit));
    if announced.is_err() {
        abandon(&cluster, launch, context).await?;
        return announced;
    }
    if context.io.stderr_is_terminal {
        context.status("press Ctrl-C to stop it; use it from another terminal");
    }
    serve(&cluster, launch, &mut signals, StatusLine::of(context), context).await
}

/// Registers a context for the cluster, notifies waiting processes and prints the cluster.
async fn announce(mut ready: ReadyCluster, args: &UpArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (cluster_dir, state) = existing(context, &ready.name)?;
    ready.kr_context = register_context(&cluster_dir, &state, context)?;
    if let Some(fd) = args.ready_fd {
        report_ready(fd, &ready)?;
    }
    args.shape.note_settings(&state, context);
    if !ready.already_running {
        warn_of_access(&state, context);
    }
    warn_of_wrong_certificate(state.wrong_certificate, context);
    warn_of_unfinished_loads(&cluster_dir, &state, context).await;
    let exit = context.show(&Report::of(vec![ready.clone()]))?;
    if args.container {
        container::print_ready_lines(&state, context)?;
    }
    let is_of_file = args.shape.of_files.as_ref().is_some_and(|declared| declared.name == args.name.name);
    report_other_target(&ready, args.name.name.is_some() && !is_of_file, context);
    // Another process may stop the cluster as soon as it is announced.
    if let Ok(remote) = running(context, &ready.name)
        && let Ok(status) = remote.status().await
    {
        warn_of_offline_partitions(&status, context);
    }
    Ok(exit)
}

/// Creates or updates the context of a cluster, and returns its name.
pub(super) fn register_context(
    cluster_dir: &ClusterDir,
    state: &State,
    context: &mut Context,
) -> Result<Option<String>, CliError> {
    let connection = DevConnection::read(cluster_dir, state).map_err(up_error)?;
    let flag = context.global.config.as_deref();
    let registered = register_dev_context(&context.environment, flag, &state.name, &connection);
    match registered.and_then(|name| context.reload_config().map(|()| name)) {
        Ok(name) => Ok(Some(name)),
        // The cluster works without a context.
        Err(error) => {
            context.warning(format!("cannot register a context for the cluster: {error}"));
            Ok(None)
        }
    }
}

/// Writes a line of JSON to the descriptor of `--ready-fd`.
pub(super) fn report_ready(fd: u32, ready: &impl Serialize) -> Result<(), CliError> {
    let failed = |error: std::io::Error| {
        CliError::failed(format!("cannot write to file descriptor {fd}")).caused_by(error)
    };
    let line = json::line(ready).map_err(|error| failed(error.into()))?;
    // Open the descriptor by its path, because its number may be used by something else in this process.
    let mut file = std::fs::OpenOptions::new().write(true).open(format!("/dev/fd/{fd}")).map_err(failed)?;
    std::io::Write::write_all(&mut file, &line).map_err(failed)
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        up: UpArgs,
    }

    fn parse(args: &[&str]) -> UpArgs {
        Line::try_parse_from([&["up"], args].concat()).expect("a command line").up
    }

    #[test]
    fn detached_supervisor_gets_the_same_specification() {
        let typed = [
            "-n5",
            "--controllers",
            "1",
            "--roles",
            "separate",
            "--racks",
            "a,b",
            "--port",
            "0",
            "--name",
            "x",
            "--ephemeral",
            "--fresh",
            "--set",
            "a.b=c=d",
            "--set",
            "e=",
            "--topic",
            "t:6:3",
            "--profile",
            "real",
            "--listen",
            "::",
            "--advertise",
            "[fd00::2]:9092",
            "-d",
            "--wait",
            "90s",
        ];
        let mut launch = parse(&typed).launch();
        launch.spec.fresh = Some(kr_devcluster::Naming::Implied(["dev".to_owned()].into()));
        let received: Launch = serde_json::from_str(&serde_json::to_string(&launch).unwrap()).unwrap();
        assert_eq!(format!("{received:?}"), format!("{launch:?}"));
        assert_eq!(received.ready_timeout, Duration::from_secs(90));
    }

    #[test]
    fn wait_has_an_optional_duration() {
        assert_eq!(parse(&["--wait", "-d"]).launch().ready_timeout, READY_TIMEOUT);
        assert_eq!(parse(&[]).launch().ready_timeout, READY_TIMEOUT);
        assert_eq!(parse(&["--wait", "5"]).launch().ready_timeout, Duration::from_secs(5));
    }

    #[test]
    fn properties_accept_units() {
        let properties = parse(&["--set", "log.retention.ms=1d", "--set", "log.segment.bytes=1Mi"])
            .launch()
            .spec
            .properties;
        assert_eq!(properties.values().collect::<Vec<_>>(), ["86400000", "1048576"]);
    }

    #[test]
    fn ids_levels_and_properties_of_one_node_reach_the_specification() {
        let typed =
            ["--node-ids=7,0-1", "--quorum=dynamic", "--metadata-version=3.9", "--set=7:num.partitions=2"];
        let spec = parse(&typed).launch().spec;
        assert_eq!(spec.node_ids, [0, 1, 7]);
        assert_eq!(spec.feature_levels.into_values().collect::<Vec<_>>(), [1, 21]);
        assert!(spec.properties.is_empty());
        assert_eq!(spec.node_properties[&7]["num.partitions"], "2");
    }

    #[test]
    fn invalid_values_are_rejected() {
        for bad in [
            ["--set", "novalue"],
            ["--set", "=v"],
            ["--set", "one:a=v"],
            ["--feature", "group.version=7"],
            ["--metadata-version", "2.8"],
            ["--topic", "t:0"],
            ["--listen", "box"],
            ["--advertise", "0.0.0.0"],
        ] {
            assert!(Line::try_parse_from([&["up"], &bad[..]].concat()).is_err(), "{bad:?}");
        }
    }
}
