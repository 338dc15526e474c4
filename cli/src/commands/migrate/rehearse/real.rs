//! The rehearsal with real Kafka.

use std::path::Path;

use kr_migrate::checks::MISSING_LOGIN;
use kr_migrate::timeline::Step;
use kr_rehearsal::migration::{Options, Rehearsal};
use kr_rehearsal::{Distribution, FIRST_PORT, Isolation, Original};

use super::{RehearseArgs, report};
use crate::commands::migrate::inputs::require_zookeeper;
use crate::commands::migrate::rehearsal_error::rehearsal_error;
use crate::commands::prelude::*;
use kr_os::signal::Signals;

/// Runs the migration forward, back, and to the end, with the distribution in `kafka`. Exits with [`Exit::CONDITION`] if it
/// does not finish or a check blocks it.
pub(super) async fn run(args: &RehearseArgs, kafka: &Path, context: &mut Context) -> Result<Exit, CliError> {
    crate::error::require_unix("a rehearsal with --kafka", "run it in WSL, or rehearse without --kafka")?;
    let kafka = Distribution::open(kafka).map_err(rehearsal_error)?;
    if args.port == Some(0) {
        return Err(CliError::usage("--port 0 cannot be used with --kafka: specify the first port"));
    }

    let inputs = args.inputs.read(context).await?;
    let (dump, model) = require_zookeeper(&inputs)?;
    let verdict = args.judge(&inputs, context);
    // The stand-ins would get a generated login, and succeed where the real nodes fail.
    if let Some(finding) = verdict.blockers(Step::Kraft).find(|finding| finding.check.id == MISSING_LOGIN) {
        let message = "cannot rehearse: the nodes have no credentials for the controller listener";
        return Err(CliError::new(Kind::Condition, message).hint(finding.fix()));
    }

    let files: Vec<_> = inputs.properties.iter().map(|node| inputs.jaas.with_logins(node)).collect();
    let isolation =
        if args.no_namespace { Isolation::Shared("--no-namespace".to_owned()) } else { Isolation::detect() };
    let mut signals =
        Signals::take().map_err(|error| CliError::internal("cannot handle signals").caused_by(error))?;
    let mut rehearsal = Rehearsal::prepare(&Options {
        kafka: &kafka,
        keep: args.keep.as_deref(),
        first_port: args.port.unwrap_or(FIRST_PORT),
        isolation: &isolation,
        chroot: args.inputs.source.chroot(),
        zxid: dump.zxid,
        original: Original {
            tree: &dump.tree,
            model,
            files: &files,
            voters: &args.voters,
            password_secret: inputs.settings.password_secret.as_ref(),
            version: args.inputs.target.name(),
        },
        settings: &inputs.settings,
        verdict: &verdict,
    })
    .map_err(rehearsal_error)?;

    context.status(rehearsal.describe());
    context.status(format!("protection: {}", isolation.describe()));
    let result = tokio::select! {
        result = rehearsal.run(|progress| context.status(progress)) => result.map_err(rehearsal_error)?,
        () = signals.next() => return Err(CliError::new(Kind::Interrupted, "interrupted")),
    };

    let has_passed = result.is_done() && verdict.blockers(Step::Kraft).next().is_none();
    let item = report::Rehearsal::new(result, rehearsal.replacements(), &isolation, &verdict);
    drop(rehearsal);
    let exit = context.show(&Report::of(vec![item]))?;
    Ok(if has_passed { exit } else { Exit::CONDITION })
}
