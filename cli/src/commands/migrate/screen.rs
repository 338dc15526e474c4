//! Status of a migration for `kr tui --migration`, from the reader of `kr migrate status`.
//!
//! The reader has its own thread, so that a large metadata log does not delay keys.

use std::path::Path;
use std::time::Duration;

use clap::ArgMatches;
use kr_client::Options;
use kr_migrate::phase::{Assessment, Facts, Trouble, assess};
use kr_migrate::prepared::{Folder, Input, Reach};
use kr_migrate::timeline::Phase;
use kr_monitor::poller::REQUEST_WAIT;
use kr_monitor::snapshot::external::MigrationOutage;
use kr_monitor::snapshot::migration::{MigrationStatus, RegisteredController};
use kr_monitor::snapshot::{Known, UnknownReason};
use kr_text::causes::with_causes;
use kr_tui::app::command_runner::MigrationFeed;
use kr_wire::ids::{LeaderEpoch, NodeId};
use tokio::sync::watch;

use super::folder::folder_error;
use super::folder::{FolderArg, typed_options};
use super::inputs::InputArgs;
use super::state::StatePoller;
use crate::context::Context;
use crate::error::CliError;
use crate::process::io::Io;

/// Pause between two reads.
const PAUSE: Duration = Duration::from_secs(2);

/// Pause after an error that will probably recur, such as a refused login or a wrong chroot.
const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(30);

/// Selects the brokers of a folder, and starts to read the status. Options of the command line override the stored ones.
///
/// Returns an error if the folder cannot be read, or names no running ensemble.
pub fn follow_folder(
    path: &Path,
    command_line: &ArgMatches,
    context: &mut Context,
) -> Result<MigrationFeed, CliError> {
    let InputArgs { source, mut metadata, .. } = live_inputs(path, command_line, context)?;

    // Passwords must be requested before the screen takes the terminal.
    let brokers = with_short_timeout(context.client_options()?);
    let controllers = metadata.client(context)?;
    metadata.known_options = controllers.map(|client| Box::new(with_short_timeout(client.options().clone())));

    let program = context.program;
    let global = context.global.clone();
    let config = context.config.clone();
    let environment = context.environment.clone();
    let (status_sender, status) = watch::channel(Err(UnknownReason::NotAsked));
    let (alarm_sender, alarms) = watch::channel(Vec::new());
    let failed = |error: std::io::Error| CliError::internal("cannot follow the migration").caused_by(error);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    let thread = std::thread::Builder::new().name("kr-tui-migration".to_owned()).spawn(move || {
        let mut context = Context::new(program, global, config, environment, Io::behind_screen());
        context.connections.known_options = Some(brokers);
        let reader = StatePoller::new(&source, &metadata);
        runtime.block_on(Box::pin(poll(reader, &status_sender, &alarm_sender, &mut context)));
    });
    thread.map_err(failed)?;
    Ok(MigrationFeed { status, alarms })
}

/// Returns the inputs of a folder, with the running ensemble in place of an export, which would never change.
fn live_inputs(path: &Path, command_line: &ArgMatches, context: &mut Context) -> Result<InputArgs, CliError> {
    let mut typed = typed_options(command_line);
    if let Some(Folder { stored, .. }) = Folder::open(path).map_err(folder_error)?
        && !stored.options.has_ensemble()
    {
        for input in [Input::ZooKeeper, Input::ZkConfig] {
            typed.set(input, stored.addresses.first(input));
        }
    }

    match (FolderArg { path: Some(path.to_owned()), typed }).resolve(Reach::Cluster, context)? {
        Some(options) if options.inputs.source.is_live() => Ok(options.inputs),
        _ => {
            Err(CliError::usage(format!("the migration folder {} has no ZooKeeper address", path.display()))
                .hint("add it with `kr migrate prepare --zookeeper SERVERS`"))
        }
    }
}

/// Limits the time for retries, because the read is repeated anyway.
fn with_short_timeout(options: Options) -> Options {
    Options { timeout: options.timeout.min(options.lengthened(REQUEST_WAIT)), ..options }
}

/// Reads the status until all receivers are dropped.
async fn poll(
    mut reader: StatePoller<'_>,
    status_sender: &watch::Sender<Known<MigrationStatus>>,
    alarm_sender: &watch::Sender<Vec<MigrationOutage>>,
    context: &mut Context,
) {
    loop {
        let (status, alarms, pause) = match reader.read_minimal(context).await {
            Ok(facts) => {
                let assessment = assess(&facts);
                (Ok(status(&facts, &assessment)), outages(&assessment), PAUSE)
            }
            Err(error) => (Err(unknown(&with_causes(&error))), Vec::new(), PAUSE_AFTER_ERROR),
        };

        alarm_sender.send_replace(alarms);
        if status_sender.send(status).is_err() {
            return reader.close().await;
        }
        tokio::time::sleep(pause).await;
    }
}

/// Returns the alarms about brokers that serve no metadata.
fn outages(assessment: &Assessment) -> Vec<MigrationOutage> {
    assessment.alarms().filter(|alarm| alarm.is_outage()).map(outage).collect()
}

fn outage(trouble: &Trouble) -> MigrationOutage {
    MigrationOutage {
        check: trouble.check.to_owned(),
        evidence: trouble.what.clone(),
        remedy: trouble.remedy.to_owned(),
    }
}

fn status(facts: &Facts, assessment: &Assessment) -> MigrationStatus {
    let phase = match assessment.phase {
        Some(phase) => Ok(format!("{} {}", phase.letter(), phase.name()).into()),
        None => Err(unknown(assessment.evidence.last().map_or("", String::as_str))),
    };
    MigrationStatus {
        phase,
        is_final: assessment.phase == Some(Phase::Final),
        registered: registered_controller(facts),
        quorum_leader: quorum_leader(facts),
    }
}

fn registered_controller(facts: &Facts) -> Known<Option<RegisteredController>> {
    let Some(zookeeper) = &facts.zookeeper else {
        return Err(facts.outage.as_deref().map_or(UnknownReason::NotAsked, unknown));
    };
    match &zookeeper.controller {
        None => Ok(None),
        Some(Err(unreadable)) => Err(unknown(&unreadable.why)),
        Some(Ok(controller)) => Ok(Some(RegisteredController {
            id: NodeId(controller.id),
            is_kraft: controller.is_kraft(),
            epoch: zookeeper.controller_epoch,
        })),
    }
}

fn quorum_leader(facts: &Facts) -> Known<Option<(NodeId, LeaderEpoch)>> {
    let quorum = facts.quorum.as_ref().ok_or(UnknownReason::NotAsked)?;
    match &quorum.refusal {
        Some(refusal) => Err(UnknownReason::Denied(refusal.as_str().into())),
        None => Ok(quorum.leader.map(NodeId).zip(quorum.epoch.map(LeaderEpoch))),
    }
}

fn unknown(reason: &str) -> UnknownReason {
    UnknownReason::Failed(reason.into())
}
