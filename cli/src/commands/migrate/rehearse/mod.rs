//! `kr migrate rehearse`: tries the migration on a copy. The embedded mode starts the result as a local cluster in
//! seconds. With a Kafka distribution, it runs every phase and the rollback.

mod embedded;
mod real;
mod report;

use std::path::PathBuf;

use kr_migrate::checks::{Facts, Verdict};
use kr_migrate::config::{ConfigOptions, Voter, files};
use kr_migrate::inputs::Inputs;
use kr_migrate::secrets::Mask;
use kr_migrate::timeline::Step;

use super::folder;
use super::inputs::InputArgs;
use super::source::HEADING;
use crate::commands::prelude::*;
use crate::context::dev_clusters::ClusterFromMetadata;

declare!("migrate rehearse", selects: Migration, needs: []);

const HELP: &str = "Without --kafka, the migrated cluster starts on this machine: the same cluster id, broker ids, racks, topics, configs,
users, ACLs and quotas, and no records. Use it with `kr -c rehearsal`, `kr tui` and your own tools, and stop brokers with
`kr dev stop`. Users, ACLs and quotas are stored and shown, but not enforced: every client has full access. Passwords and
addresses in broker configs are left out.

With --kafka, ZooKeeper, the controllers and a stand-in for each running broker start on this machine, from the
distribution of Kafka 3.9 in that directory. They go through every phase with the files and scripts that `kr migrate
config` and `kr migrate plan` write: to dual write, back to ZooKeeper, and then to the end. It takes minutes and 400 MB of
memory per node. With --properties, the stand-ins have the listeners, security and other settings of your files.

The stand-ins cannot reach your cluster: addresses and plugins are replaced or removed, and on Linux the nodes get their
own network namespace. Keystores and secrets that are not available are generated, with the permissions of those that they
replace. The report lists each replacement.

Examples:
  kr migrate rehearse --sample --detach
  kr migrate rehearse migration
  kr migrate rehearse migration --kafka /opt/kafka_2.13-3.9.2
  kr migrate rehearse --zk-data /backup/zk1 --chroot /kafka
  kr migrate rehearse --zk-dump cluster.json.gz --detach
  kr migrate rehearse --zk-dump cluster.json.gz --kafka /opt/kafka_2.13-3.9.2 --properties 'brokers/*'

Exit code 3 means that Kafka could not migrate the metadata or, with --kafka, that the checks found a blocker.";

/// Arguments of `kr migrate rehearse`.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub struct RehearseArgs {
    #[command(flatten)]
    pub(super) inputs: InputArgs,
    /// Use a built-in sample cluster in place of your own
    #[arg(long, help_heading = HEADING, conflicts_with = folder::ARG)]
    #[arg(conflicts_with_all = ["kafka", "keep", "voters", "no_namespace"])]
    pub(super) sample: bool,
    /// Directory of a Kafka 3.9 distribution: go through the whole migration with it
    #[arg(long, value_name = "DIR")]
    kafka: Option<PathBuf>,
    /// Keep all files of the rehearsal in this new directory [default: delete them]
    #[arg(long, value_name = "DIR", requires = "kafka")]
    keep: Option<PathBuf>,
    /// Planned controllers as ID@HOST:PORT, separated by commas; the stand-ins get their ids [default: those of the files,
    /// or three]
    #[arg(long, value_name = "VOTERS", value_delimiter = ',', requires = "kafka", add = Names::FreeText)]
    voters: Vec<Voter>,
    /// Do not use a network namespace, so that other programs on this machine can connect to the nodes
    #[arg(long, requires = "kafka")]
    no_namespace: bool,
    /// Name of the local cluster; an earlier rehearsal with this name is replaced
    #[arg(long, value_name = "NAME", default_value = "rehearsal", conflicts_with = "kafka")]
    #[arg(add = Names::DevClusters)]
    name: String,
    /// First port; the others follow; 0 selects free ports [default: 9092, or 23100 with --kafka]
    #[arg(long, value_name = "PORT")]
    port: Option<u16>,
    /// Run the cluster in the background
    #[arg(short = 'd', long, conflicts_with = "kafka")]
    detach: bool,
}

impl RehearseArgs {
    /// Runs the checks and warns of blockers. As in `kr migrate plan`, problems that the generated files solve do not
    /// count.
    fn judge(&self, inputs: &Inputs, context: &mut Context) -> Verdict {
        let options = ConfigOptions {
            controllers: self.voters.clone(),
            directory: None,
            version: self.inputs.target.name().to_owned(),
            model: inputs.model(),
            password_secret: inputs.settings.password_secret.clone(),
            jaas: inputs.jaas.clone(),
        };
        let verdict = match files(&inputs.properties, &options, &Mask::default()) {
            Ok(files) if inputs.folder.is_none() && !inputs.is_sample => {
                Verdict::of(&Facts { properties: &files.migrating(), ..inputs.facts() })
            }
            _ => inputs.verdict(),
        };
        for blocker in verdict.blockers(Step::Kraft) {
            context.warning(format!("the real migration would fail: {blocker}"));
        }
        verdict
    }
}

/// Runs `kr migrate rehearse`.
pub async fn run(
    args: RehearseArgs,
    start_copy: impl AsyncFnOnce(ClusterFromMetadata, &mut Context) -> Result<Exit, CliError>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    match args.kafka.clone() {
        Some(kafka) => real::run(&args, &kafka, context).await,
        None => embedded::run(args, start_copy, context).await,
    }
}
