//! `kr dev export`: writes a cluster for Apache Kafka, as properties, a Compose file or Strimzi resources.

use std::path::PathBuf;

use kr_interchange::{ExportFormat, export};

use super::clusters::{WhichArgs, existing};
use super::transfer::with_progress;
use crate::commands::prelude::*;

declare!("dev export", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev export --to compose
  kr dev export --to properties --data --out kafka
  kr dev export --to strimzi --name staging";

/// Arguments of `kr dev export`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExportArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Form of the exported cluster
    #[arg(long, value_enum, value_name = "FORM")]
    to: FormArg,

    /// Copy the records, committed offsets and transactions too; needs `--to properties` and a stopped cluster
    #[arg(long)]
    data: bool,

    /// Directory for the files, which must be new or empty [default: NAME-FORM]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// `--to`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum FormArg {
    /// A server.properties and log directories for each node
    Properties,
    /// A Compose file with one container for each node
    Compose,
    /// Resources for the Strimzi operator on Kubernetes
    Strimzi,
}

/// A cluster that was exported for Apache Kafka.
#[derive(Debug, Serialize, JsonSchema)]
struct ExportedCluster {
    /// Name of the cluster.
    name: String,
    /// `properties`, `compose` or `strimzi`.
    to: String,
    /// True if the export has the records, committed offsets and transactions.
    with_data: bool,
    /// Directory of the export.
    directory: PathBuf,
    /// Files that describe the cluster.
    files: Vec<PathBuf>,
    /// Shell commands that start the exported cluster.
    commands: Vec<String>,
    /// Ways in which the exported cluster differs.
    warnings: Vec<String>,
}

impl Item for ExportedCluster {
    const KIND: &'static str = "kr.dev.export/v1";

    fn write(items: &[Self], page: &mut Page) {
        for cluster in items {
            let data = if cluster.with_data { "with" } else { "without" };
            page.line(&format!(
                "exported cluster \"{}\" {data} its data to {}",
                cluster.name,
                cluster.directory.display()
            ));
            for file in &cluster.files {
                page.line(&format!("  {}", file.strip_prefix(&cluster.directory).unwrap_or(file).display()));
            }
            page.line("start it with:");
            cluster.commands.iter().for_each(|command| page.line(&format!("  {command}")));
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ExportedCluster, "dev export");

/// Runs `kr dev export`.
pub async fn run(args: ExportArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (format, to) = match (args.to, args.data) {
        (FormArg::Properties, false) => (ExportFormat::Properties, "properties"),
        (FormArg::Properties, true) => (ExportFormat::PropertiesWithData, "properties"),
        (FormArg::Compose, false) => (ExportFormat::Compose, "compose"),
        (FormArg::Strimzi, false) => (ExportFormat::Strimzi, "strimzi"),
        (_, true) => return Err(CliError::usage("--data needs --to properties")),
    };

    let name = args.name.name(context)?;
    let (cluster_dir, state) = existing(context, &name)?;
    let holds_ports = format != ExportFormat::Strimzi && cluster_dir.is_running();
    let out = args.out.unwrap_or_else(|| format!("{name}-{to}").into());
    let directory = std::path::absolute(&out).map_err(|error| {
        CliError::usage(format!("{} is not a valid path", out.display())).caused_by(error)
    })?;

    let target = directory.clone();
    let mut exported =
        with_progress(context, move |transfer| export(&cluster_dir, &state, format, &target, transfer))
            .await?;
    // The exported cluster needs the ports of the running one.
    if holds_ports {
        exported.commands.insert(0, context.hint_target().in_command("kr dev down"));
    }

    exported.warnings.iter().for_each(|warning| context.warning(warning));
    context.show(&Report::of(vec![ExportedCluster {
        name,
        to: to.to_owned(),
        with_data: args.data,
        directory,
        files: exported.files,
        commands: exported.commands,
        warnings: exported.warnings,
    }]))
}
