//! Copies of log directories for `kr dev export` and `kr dev import`: their progress, interruption and errors.

use std::sync::Arc;
use std::time::Duration;

use kr_interchange::{InterchangeError, Transfer};

use super::clusters::take_signals;
use crate::commands::prelude::*;
use crate::context::dev_clusters::up_error;
use crate::output::progress::Progress;

/// Interval between two updates of the progress.
const UPDATE_INTERVAL: Duration = Duration::from_millis(200);

/// Runs a task that copies files in a thread of its own. Shows its progress, and lets it clean up after a signal.
pub(super) async fn with_progress<T: Send + 'static>(
    context: &mut Context,
    task: impl FnOnce(&Transfer) -> Result<T, InterchangeError> + Send + 'static,
) -> Result<T, CliError> {
    let mut signals = take_signals()?;
    let transfer = Arc::new(Transfer::default());
    let shared = Arc::clone(&transfer);
    let mut task = tokio::task::spawn_blocking(move || task(&shared));
    let mut progress: Option<Progress> = None;
    let outcome = loop {
        tokio::select! {
            outcome = &mut task => break outcome,
            () = signals.next() => transfer.interrupt(),
            () = tokio::time::sleep(UPDATE_INTERVAL) => {
                let (done, total) = transfer.bytes();
                if total > 0 {
                    let progress = progress.get_or_insert_with(|| context.start_progress(total, "copying"));
                    progress.set(done, &mut context.io);
                }
            }
        }
    };
    if let Some(progress) = progress {
        progress.finish();
    }
    outcome
        .map_err(|error| CliError::internal("the copy has failed").caused_by(error))?
        .map_err(interchange_error)
}

pub(super) fn interchange_error(error: InterchangeError) -> CliError {
    let kind = match error {
        InterchangeError::Cluster(error) => return up_error(error),
        InterchangeError::Interrupted => Kind::Interrupted,
        _ => Kind::Failed,
    };
    error.hint().into_iter().fold(CliError::new(kind, error.to_string()), CliError::hint)
}
