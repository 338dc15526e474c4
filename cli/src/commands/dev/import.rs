//! `kr dev import`: creates a cluster from copies of Apache Kafka's log directories, and starts it like `kr dev up`.

use std::path::PathBuf;
use std::time::Duration;

use kr_devcluster::Spec;
use kr_interchange::Import;
use kr_text::duration::parse_duration;

use super::clusters::NameArgs;
use super::launch::note_deletion;
use super::shape_args::{ProfileArg, ShapeArgs, note_retention, note_unused_properties};
use super::transfer::{interchange_error, with_progress};
use super::up::{self, UpArgs};
use crate::commands::prelude::*;
use crate::context::dev_clusters::{remove_leftovers, root};
use crate::inputs::dev_options::DeclarableArgs;
use crate::inputs::dev_options::security_args::SecurityArgs;
use crate::inputs::dev_options::set_option::{self, Property, warn_of_visible_secrets};
use crate::inputs::files::expand_wildcards;

declare!("dev import", selects: ConfigFile, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev import -d --name incident broker-1/data broker-2/data broker-3/data
  kr dev import -d --name incident --unsafe broker-2/data
  kr dev import -d --name dev --replace dev-properties";

/// Arguments of `kr dev import`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ImportArgs {
    /// Log directories of stopped brokers and controllers, or directories that contain them
    #[arg(value_name = "DIR", required = true)]
    directories: Vec<PathBuf>,

    #[command(flatten)]
    name: NameArgs,

    /// Import even if the copy differs from the original, for example because nodes are missing
    #[arg(long = "unsafe")]
    force: bool,

    /// Delete the data of a stopped cluster with this name. If it has the same cluster id, it keeps its ports,
    /// settings, certificates and users
    #[arg(long)]
    replace: bool,

    /// Port of the first broker; the others follow; 0 selects free ports [default: 9092]
    #[arg(long, value_name = "PORT")]
    port: Option<u16>,

    /// Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    #[arg(long, value_enum, value_name = "PROFILE")]
    profile: Option<ProfileArg>,

    /// Set a Kafka property on every node, as in the server.properties of the original; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE", add = Names::Pairs(&Names::BrokerConfigs))]
    set: Vec<Property>,

    #[command(flatten)]
    security: SecurityArgs,

    /// Run the cluster in the background
    #[arg(short = 'd', long)]
    detach: bool,

    /// Maximum time to wait until the cluster is ready, after the copy [default: 60s]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    wait: Option<Duration>,
}

/// Runs `kr dev import`.
pub async fn run(mut args: ImportArgs, context: &mut Context) -> Result<Exit, CliError> {
    args.name.resolve(context)?;
    if !args.detach {
        warn_of_visible_secrets(&args.set, context);
    }
    set_option::resolve(&mut args.set, context)?;
    let declarable = DeclarableArgs { set: args.set, security: args.security, ..DeclarableArgs::default() };
    let mut shape = ShapeArgs { declarable, profile: args.profile, ..ShapeArgs::default() };
    let fresh = if args.replace { Some(args.name.naming(context)?) } else { None };
    let spec = Spec { port: args.port, fresh, ..shape.spec(args.name.as_str()) };
    remove_leftovers(context).await?;
    let import =
        Import::check(&expand_wildcards(&args.directories), &root(context)?, &spec, args.force).await;
    let import = import.map_err(interchange_error)?;
    let state = import.state().clone();
    let imported = with_progress(context, |transfer| import.run(transfer)).await?;
    note_deletion(imported.deleted, context);
    for warning in imported.warnings {
        context.warning(warning);
    }
    if state.is_imported {
        note_retention(&state, context);
    }
    note_unused_properties(&shape.declarable.set, context);
    // The cluster has stored its port and its properties.
    shape.declarable.set.clear();
    let start = UpArgs {
        name: args.name,
        shape,
        detach: args.detach,
        wait: args.wait.map(Some),
        ..UpArgs::default()
    };
    up::run(start, context).await
}
