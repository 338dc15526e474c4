//! `kr dev up`: starts a cluster and waits until it ends, or reports that it is already running.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::{Duration, Instant};

use kr_devcluster::{
    ADMIN, AdvertisedAddress, Cluster, Layout, Login, Profile, Remote, SecurityDir, Spec, TopicSpec, Up, up,
    without_effect,
};
use serde::Deserialize;

use super::cluster_file::FileArgs;
use super::clusters::{
    NameArgs, READY_TIMEOUT, cluster_directory, existing, ready_timeout, remote_error, remove_leftovers,
    root, running, up_error,
};
use super::detach;
use super::foreground::{StatusLine, wait_until_stopped};
use super::other_target::warn_of_other_target;
use super::security_args::{SecurityArgs, warn_of_access, warn_of_wrong_certificate};
use super::set_option::{self, Property, warn_of_visible_secrets};
use super::status::warn_of_offline_partitions;
use crate::commands::prelude::*;
use crate::config::{forget_dev_context, register_dev_context};
use crate::output::json;
use crate::signals::Signals;
use crate::spans::parse_duration;

/// Nodes, addresses and settings of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct ShapeArgs {
    /// Number of brokers [default: 3]
    #[arg(short = 'n', long, value_name = "COUNT")]
    pub nodes: Option<u32>,

    /// Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    #[arg(long, value_name = "COUNT")]
    pub controllers: Option<u32>,

    /// Run controllers in the broker nodes, or in nodes of their own [default: combined]
    #[arg(long, value_enum, value_name = "LAYOUT")]
    pub roles: Option<RolesArg>,

    /// Number of log directories of each broker [default: 1]
    #[arg(long, value_name = "COUNT")]
    pub log_dirs: Option<u32>,

    /// Rack names, assigned to the brokers in turn
    #[arg(long, value_name = "RACK,...", value_delimiter = ',')]
    pub racks: Vec<String>,

    /// Listen on this address too, for clients in containers and on other machines; 0.0.0.0 is every address.
    /// Without --secure, anyone who can reach the cluster has full access
    #[arg(long, value_name = "ADDRESS")]
    pub listen: Option<IpAddr>,

    /// Address that clients from elsewhere connect to. A port is that of the first broker; the others follow [default:
    /// the address that the client connected to]
    #[arg(long, value_name = "HOST[:PORT]")]
    pub advertise: Option<AdvertisedAddress>,

    /// Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    #[arg(long, value_enum, value_name = "PROFILE")]
    pub profile: Option<ProfileArg>,

    /// Set a Kafka property on every node; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or
    /// file:PATH; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Property>,

    /// Create this topic if it does not exist; may be repeated
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS[:RF]]")]
    pub topics: Vec<Topic>,

    #[command(flatten)]
    pub security: SecurityArgs,
}

/// Arguments of `kr dev up`.
#[derive(Clone, Debug, Default, Args)]
pub struct UpArgs {
    #[command(flatten)]
    pub name: NameArgs,
    #[command(flatten)]
    pub shape: ShapeArgs,
    #[command(flatten)]
    pub files: FileArgs,

    /// Port of the first broker; the others follow; 0 selects free ports [default: 9092]
    #[arg(long, value_name = "PORT")]
    pub port: Option<u16>,

    /// Start a new cluster with the brokers, racks, topics, configs, users, ACLs and quotas of a metadata snapshot,
    /// such as `kr migrate dry-run --out` writes
    #[arg(long, value_name = "FILE")]
    pub metadata: Option<PathBuf>,

    /// Id of the cluster that the snapshot comes from; the new cluster gets the same id
    #[arg(long, value_name = "ID", requires = "metadata", hide = true)]
    pub copy_of: Option<String>,

    /// Delete the cluster when it stops
    #[arg(long)]
    pub ephemeral: bool,

    /// Delete the data of an earlier cluster with this name first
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

/// `--roles`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RolesArg {
    /// The first nodes are both broker and controller
    Combined,
    /// Controllers run in nodes of their own
    Separate,
}

/// `--profile`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ProfileArg {
    /// React to failures within milliseconds
    Fast,
    /// Use Kafka's default timers
    Real,
}

/// Value of `--topic`: original text and parsed topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    text: String,
    spec: TopicSpec,
}

impl FromStr for Topic {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let spec = text.parse().map_err(|error: kr_devcluster::BadTopic| error.to_string())?;
        Ok(Self { text: text.to_owned(), spec })
    }
}

impl ShapeArgs {
    /// Returns the specification of the cluster with this name.
    pub fn spec(&self, name: &str) -> Spec {
        let spec = Spec {
            name: name.to_owned(),
            nodes: self.nodes,
            controllers: self.controllers,
            layout: self.roles.map(|roles| match roles {
                RolesArg::Combined => Layout::Combined,
                RolesArg::Separate => Layout::Separate,
            }),
            log_dirs: self.log_dirs,
            racks: self.racks.clone(),
            listen: self.listen,
            advertise: self.advertise.clone(),
            profile: self.profile.map(|profile| match profile {
                ProfileArg::Fast => Profile::Fast,
                ProfileArg::Real => Profile::Real,
            }),
            properties: self.set.iter().map(|set| (set.key.clone(), set.value.clone())).collect(),
            topics: self.topics.iter().map(|topic| topic.spec.clone()).collect(),
            ..Spec::default()
        };
        self.security.applied_to(spec)
    }

    /// Returns the equivalent command-line arguments, except `--set`, whose values can be secrets.
    fn to_args(&self) -> Vec<String> {
        let mut args = Vec::new();
        let mut option = |name: &str, value: String| args.push(format!("--{name}={value}"));
        if let Some(nodes) = self.nodes {
            option("nodes", nodes.to_string());
        }
        if let Some(controllers) = self.controllers {
            option("controllers", controllers.to_string());
        }
        if let Some(roles) = self.roles.as_ref().and_then(ValueEnum::to_possible_value) {
            option("roles", roles.get_name().to_owned());
        }
        if let Some(log_dirs) = self.log_dirs {
            option("log-dirs", log_dirs.to_string());
        }
        if !self.racks.is_empty() {
            option("racks", self.racks.join(","));
        }
        if let Some(listen) = self.listen {
            option("listen", listen.to_string());
        }
        if let Some(advertise) = &self.advertise {
            option("advertise", advertise.to_string());
        }
        if let Some(profile) = self.profile.as_ref().and_then(ValueEnum::to_possible_value) {
            option("profile", profile.get_name().to_owned());
        }
        for topic in &self.topics {
            option("topic", topic.text.clone());
        }
        args.extend(self.security.to_args());
        args
    }

    /// Names the properties that the nodes accept but ignore.
    pub(super) fn note_unused_properties(&self, context: &mut Context) {
        for name in without_effect(&self.spec("").properties) {
            context.note(&format!("property {name} has no effect here"));
        }
    }
}

impl UpArgs {
    /// Returns the specification of the cluster.
    pub fn spec(&self) -> Spec {
        Spec {
            port: self.port,
            ephemeral: self.ephemeral,
            fresh: self.fresh,
            metadata: self.metadata.clone(),
            copy_of: self.copy_of.clone(),
            ..self.shape.spec(self.name.as_str())
        }
    }

    /// Returns the command-line arguments for the supervisor of a detached cluster.
    pub fn to_args(&self) -> Vec<String> {
        let mut args = vec![format!("--name={}", self.name.as_str())];
        args.extend(self.shape.to_args());
        args.extend(self.port.map(|port| format!("--port={port}")));
        // The supervisor runs in a directory of its own.
        let absolute = |path: &PathBuf| std::path::absolute(path).unwrap_or_else(|_| path.clone());
        args.extend(self.metadata.as_ref().map(|path| format!("--metadata={}", absolute(path).display())));
        args.extend(self.copy_of.as_ref().map(|id| format!("--copy-of={id}")));
        args.extend(self.ephemeral.then(|| "--ephemeral".to_owned()));
        args.extend(self.fresh.then(|| "--fresh".to_owned()));
        args.push(format!("--wait={}ms", self.ready_timeout().as_millis()));
        args
    }

    /// Returns the time to wait for readiness.
    pub fn ready_timeout(&self) -> Duration {
        self.wait.flatten().unwrap_or(READY_TIMEOUT)
    }
}

/// A cluster that is ready.
#[derive(Clone, Debug, JsonSchema, Serialize, Deserialize)]
pub struct ReadyCluster {
    /// Name of the cluster.
    pub name: String,
    /// `cluster.id`
    pub cluster_id: String,
    /// Addresses for clients.
    pub bootstrap_servers: String,
    /// Addresses for clients in containers and on other machines; null if there are none, or if they depend on the
    /// address that the client connects to.
    pub advertised_servers: Option<String>,
    /// Ids of its nodes.
    pub nodes: Vec<i32>,
    /// Id of the process that runs the cluster.
    pub pid: Option<u32>,
    /// Milliseconds from the start of the command until the cluster was ready.
    pub ready_ms: u64,
    /// True if the cluster was already running.
    pub already_running: bool,
    /// Directory of its state.
    pub data_dir: PathBuf,
    /// The context that points to it.
    pub kr_context: Option<String>,
    /// `tls`, `mtls`, `plain`, `scram` or `oauth`; null without `--secure`.
    pub secure: Option<String>,
    /// Directory with the credentials and client files of each user; empty without `--secure`.
    pub users: BTreeMap<String, PathBuf>,
}

impl Item for ReadyCluster {
    const KIND: &'static str = "kr.dev.up/v1";

    fn write(items: &[Self], page: &mut Page) {
        for ready in items {
            if ready.already_running {
                page.line(&format!("cluster \"{}\" is already running", ready.name));
            } else {
                page.line(&format!("cluster \"{}\" is ready after {} ms", ready.name, ready.ready_ms));
            }
            let nodes: Vec<_> = ready.nodes.iter().map(ToString::to_string).collect();
            let mut fields = vec![
                ("bootstrap", ready.bootstrap_servers.clone()),
                ("nodes", nodes.join(", ")),
                ("data", ready.data_dir.display().to_string()),
                ("context", ready.kr_context.clone().unwrap_or_else(|| "-".to_owned())),
            ];
            if let Some(servers) = &ready.advertised_servers {
                fields.insert(1, ("advertised", servers.clone()));
            }
            fields.extend(ready.secure.clone().map(|mode| ("secure", mode)));
            fields.extend(ready.users.values().map(|directory| ("user", directory.display().to_string())));
            page.fields(fields);
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ReadyCluster, "dev up", "dev import");

/// Runs `kr dev up`.
pub async fn run(mut args: UpArgs, context: &mut Context) -> Result<Exit, CliError> {
    let began = Instant::now();
    args.wait = Some(Some(ready_timeout(args.wait.flatten(), context)));
    if !args.detach {
        warn_of_visible_secrets(&args.shape.set, context);
    }
    set_option::resolve(&mut args.shape.set, context)?;
    let files = args.files.read_for(args.name.as_str(), args.fresh, context)?;
    if args.detach {
        let mut ready = detach::start_supervisor(&args, context, began).await?;
        if let Some(files) = files {
            ready.users = files.apply_to(&ready.name, !ready.already_running, context).await?;
            ready.ready_ms = began.elapsed().as_millis() as u64;
        }
        return announce(ready, &args, context).await;
    }
    remove_leftovers(context).await?;
    let mut signals = take_signals()?;
    let (mut ready, cluster) = start(&args, &mut signals, context, began).await?;
    if let Some(files) = files {
        let users = files.apply_to(&ready.name, false, context).await;
        if let (Err(_), Some(cluster)) = (&users, &cluster) {
            cluster.crash().await;
        }
        ready.users = users?;
        ready.ready_ms = began.elapsed().as_millis() as u64;
    }
    let exit = announce(ready, &args, context).await?;
    let Some(cluster) = cluster else { return Ok(exit) };
    if context.io.stderr_is_terminal {
        context.note("press Ctrl-C to stop it; use it from another terminal");
    }
    serve(&cluster, &args, &mut signals, StatusLine::of(context), context).await
}

/// Starts the cluster and waits until it is ready. Returns no cluster if another process runs it.
pub(super) async fn start(
    args: &UpArgs,
    signals: &mut Signals,
    context: &Context,
    began: Instant,
) -> Result<(ReadyCluster, Option<Cluster>), CliError> {
    match up(&root(context)?, &args.spec()).await.map_err(up_error)? {
        Up::Running(remote) => Ok((describe_running_cluster(&remote, args, context, began).await?, None)),
        Up::Started(cluster) => {
            Ok((wait_for_new_cluster(&cluster, args, signals, began).await?, Some(cluster)))
        }
    }
}

/// Waits until the cluster is stopped. Removes the context of a cluster that is deleted then.
pub(super) async fn serve(
    cluster: &Cluster,
    args: &UpArgs,
    signals: &mut Signals,
    line: StatusLine,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let exit = wait_until_stopped(cluster, signals, line, context).await;
    if args.ephemeral {
        forget_dev_context(&context.environment, context.global.config.as_deref(), args.name.as_str())?;
    }
    Ok(exit)
}

/// Registers the signal handlers, so that signals cause a clean shutdown.
pub(super) fn take_signals() -> Result<Signals, CliError> {
    Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))
}

/// Waits until a new cluster and its topics are ready, or until the interruption.
pub(super) async fn wait_until_ready(
    cluster: &Cluster,
    topics: &[TopicSpec],
    ready_timeout: Duration,
    interruption: impl Future,
) -> Result<(), CliError> {
    let ready = async {
        cluster.ready(ready_timeout).await?;
        cluster.create_topics(topics, ready_timeout).await
    };
    tokio::select! {
        outcome = ready => outcome.map_err(up_error),
        _ = interruption => Err(CliError::new(Kind::Interrupted, "interrupted before the cluster was ready")),
    }
}

/// Waits until a new cluster and its topics are ready. If that fails, stops the cluster.
async fn wait_for_new_cluster(
    cluster: &Cluster,
    args: &UpArgs,
    signals: &mut Signals,
    began: Instant,
) -> Result<ReadyCluster, CliError> {
    let outcome = wait_until_ready(cluster, &args.spec().topics, args.ready_timeout(), signals.next()).await;
    if let Err(error) = outcome {
        cluster.crash().await;
        return Err(error);
    }
    let state = cluster.state();
    Ok(ReadyCluster {
        name: state.name.clone(),
        cluster_id: state.cluster_id.clone(),
        bootstrap_servers: cluster.bootstrap(),
        advertised_servers: state.advertised_servers(),
        nodes: state.nodes.iter().map(|node| node.id).collect(),
        pid: Some(std::process::id()),
        ready_ms: began.elapsed().as_millis() as u64,
        already_running: false,
        data_dir: cluster.cluster_dir().dir().to_owned(),
        kr_context: None,
        secure: state.secure.map(|mode| mode.name().to_owned()),
        users: SecurityDir::of(cluster.cluster_dir()).users().map_err(up_error)?,
    })
}

/// Waits until a running cluster is ready and describes it.
async fn describe_running_cluster(
    remote: &Remote,
    args: &UpArgs,
    context: &Context,
    began: Instant,
) -> Result<ReadyCluster, CliError> {
    remote.ready(args.ready_timeout()).await.map_err(remote_error)?;
    let topics: Vec<String> = args.shape.topics.iter().map(|topic| topic.text.clone()).collect();
    if !topics.is_empty() {
        remote.create_topics(topics, args.ready_timeout()).await.map_err(remote_error)?;
    }
    let status = remote.status().await.map_err(remote_error)?;
    let users = SecurityDir::of(&cluster_directory(context, &status.name)?).users().map_err(up_error)?;
    Ok(ReadyCluster {
        secure: status.secure,
        users,
        name: status.name,
        cluster_id: status.cluster_id,
        bootstrap_servers: status.bootstrap,
        advertised_servers: status.advertised_servers,
        nodes: status.nodes.iter().map(|node| node.id).collect(),
        pid: status.pid,
        ready_ms: began.elapsed().as_millis() as u64,
        already_running: true,
        data_dir: PathBuf::from(status.data_dir),
        kr_context: None,
    })
}

/// Registers a context for the cluster, notifies waiting processes and prints the cluster.
async fn announce(mut ready: ReadyCluster, args: &UpArgs, context: &mut Context) -> Result<Exit, CliError> {
    let servers: Vec<String> = ready.bootstrap_servers.split(',').map(str::to_owned).collect();
    let flag = context.global.config.as_deref();
    let (cluster_dir, state) = existing(context, &ready.name)?;
    let login = Login::read(&cluster_dir, &state, ADMIN).map_err(up_error)?;
    let properties = login.as_ref().map(Login::context_properties).unwrap_or_default();
    match register_dev_context(&context.environment, flag, &ready.name, &servers, &properties) {
        Ok(registered) => ready.kr_context = Some(registered.context),
        // The cluster works without a context.
        Err(error) => context.warn(&format!("warning: cannot register a context for the cluster: {error}")),
    }
    if let Some(fd) = args.ready_fd {
        report_ready(fd, &ready)?;
    }
    args.shape.note_unused_properties(context);
    if !ready.already_running {
        warn_of_access(&state, context);
    }
    warn_of_wrong_certificate(state.wrong_certificate, context);
    let exit = context.show(&Report::of(vec![ready.clone()]))?;
    warn_of_other_target(&ready, context);
    // Another process may stop the cluster as soon as it is announced.
    if let Ok(remote) = running(context, &ready.name)
        && let Ok(status) = remote.status().await
    {
        warn_of_offline_partitions(&status, context);
    }
    Ok(exit)
}

fn report_ready(fd: u32, ready: &ReadyCluster) -> Result<(), CliError> {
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
        let args = parse(&typed);
        let again = args.to_args();
        let mut again = parse(&again.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(again.shape.set, []);
        again.shape.set.clone_from(&args.shape.set);
        assert_eq!(format!("{:?}", args.spec()), format!("{:?}", again.spec()));
        assert_eq!(args.ready_timeout(), again.ready_timeout());
        assert_eq!(args.ready_timeout(), Duration::from_secs(90));
        assert!(!again.detach);
    }

    #[test]
    fn wait_has_an_optional_duration() {
        assert_eq!(parse(&["--wait", "-d"]).ready_timeout(), READY_TIMEOUT);
        assert_eq!(parse(&[]).ready_timeout(), READY_TIMEOUT);
        assert_eq!(parse(&["--wait", "5"]).ready_timeout(), Duration::from_secs(5));
    }

    #[test]
    fn properties_accept_units() {
        let properties =
            parse(&["--set", "log.retention.ms=1d", "--set", "log.segment.bytes=1Mi"]).spec().properties;
        assert_eq!(properties.values().collect::<Vec<_>>(), ["86400000", "1048576"]);
    }

    #[test]
    fn invalid_values_are_rejected() {
        for bad in [
            ["--set", "novalue"],
            ["--set", "=v"],
            ["--topic", "t:0"],
            ["--listen", "box"],
            ["--advertise", "0.0.0.0"],
        ] {
            assert!(Line::try_parse_from([&["up"], &bad[..]].concat()).is_err(), "{bad:?}");
        }
    }
}
