//! `-w`: runs a command repeatedly and shows what changed.
//!
//! The command itself does not know about this: each run is independent, and its output is captured here. On a
//! terminal, the new output is drawn over the previous one. Without a terminal, the outputs follow each other. With `-o
//! jsonl`, only events are printed. If a run fails after the first one succeeded, the error is shown and the command is
//! run again, so that the restart of a broker does not end the watch.

mod events;
mod frame;
mod stream;

use std::time::Duration;

use clap::{ArgMatches, FromArgMatches};
use jiff::Timestamp;
use kr_ops::error::Kind;
use kr_text::local_time::show_time;

use crate::commands::{self, Cli};
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::Format;
use crate::process::io::CapturedOutput;
use events::PreviousItems;
use frame::Screen;
use stream::ReplayableInput;

/// Presentation of repeated runs.
enum WatchOutput {
    Screen(Screen),
    Blocks { format: Format, is_first: bool },
    Events(PreviousItems),
}

impl WatchOutput {
    fn of(context: &Context) -> Result<Self, CliError> {
        let format = context.view.format;
        match format {
            Format::Jsonl => Ok(Self::Events(PreviousItems::default())),
            Format::Csv | Format::Tsv | Format::Name | Format::Prometheus => {
                Err(CliError::usage("--watch does not work with csv, tsv, name or prometheus")
                    .hint("-o jsonl prints one event for each change"))
            }
            _ if context.io.stdout_is_terminal => Ok(Self::Screen(Screen::default())),
            _ => Ok(Self::Blocks { format, is_first: true }),
        }
    }
}

/// Runs a command repeatedly until it is interrupted or the first run fails.
pub(crate) async fn run(
    matches: &ArgMatches,
    interval: Duration,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut show = WatchOutput::of(context)?;
    let mut stdin = ReplayableInput::of(context.io.stdin.take());
    let mut is_first = true;
    loop {
        let round = run_once(matches, &mut stdin, context).await?;
        if round.is_interrupted {
            return Ok(Exit::INTERRUPTED);
        }
        if is_first && round.is_fatal {
            context.io.print_result(&round.stdout)?;
            context.io.print_stderr(round.stderr.trim_end());
            return Ok(round.exit);
        }
        is_first = false;
        print(&mut show, round, interval, context)?;

        let pause = async {
            tokio::time::sleep(interval).await;
            context.refresh_brokers().await;
        };
        tokio::select! {
            () = pause => {}
            () = crate::process::signals::interrupted() => {
                if matches!(show, WatchOutput::Screen(_)) {
                    // Further output starts below the `^C` that the terminal shows.
                    context.io.print("\n")?;
                }
                return Ok(Exit::INTERRUPTED);
            }
        }
    }
}

/// Output and result of one run.
struct RunResult {
    stdout: String,
    stderr: String,
    items: Vec<(String, serde_json::Value)>,
    exit: Exit,
    is_interrupted: bool,
    /// True if the watch must end if this is the first run.
    is_fatal: bool,
}

/// Runs the command once with its output captured. An error of the command is part of the result.
async fn run_once(
    matches: &ArgMatches,
    stdin: &mut ReplayableInput,
    context: &mut Context,
) -> Result<RunResult, CliError> {
    let cli = <Cli>::from_arg_matches(matches)
        .map_err(|error| CliError::internal("cannot read the command line again").caused_by(error))?;

    let captured_stdout = CapturedOutput::default();
    let captured_stderr = CapturedOutput::default();
    let real_stdout = std::mem::replace(&mut context.io.stdout, Box::new(captured_stdout.clone()));
    let real_stderr = std::mem::replace(&mut context.io.stderr, Box::new(captured_stderr.clone()));
    context.io.stdin = stdin.again();
    context.watch.items = Some(Vec::new());

    let outcome = commands::run(cli.command, context).await;
    let is_interrupted = matches!(&outcome, Err(error) if error.kind == Kind::Interrupted);
    let has_error = outcome.is_err();
    let exit = match outcome {
        Ok(exit) => exit,
        Err(error) => context.report_error(&error),
    };

    context.io.stdout = real_stdout;
    context.io.stderr = real_stderr;
    let items = context.watch.items.take().unwrap_or_default();
    let stdout = captured_stdout.text();
    let failed_without_output = exit != Exit::DONE && stdout.is_empty() && items.is_empty();
    let is_fatal = has_error || failed_without_output;
    Ok(RunResult { stdout, stderr: captured_stderr.text(), items, exit, is_interrupted, is_fatal })
}

/// Prints the result of one run: over the previous one on a screen, as a further block, or as events for its changes.
fn print(
    show: &mut WatchOutput,
    round: RunResult,
    interval: Duration,
    context: &mut Context,
) -> Result<(), CliError> {
    let now = Timestamp::now().round(jiff::Unit::Second).unwrap_or_else(|_| Timestamp::now());
    let time = show_time(now.as_millisecond());

    match show {
        WatchOutput::Screen(screen) => {
            let title = format!("{time}, every {interval:?}");
            let size = context.io.screen();
            let is_coloured = context.is_coloured();
            let text = [round.stdout.as_str(), &round.stderr].concat();
            context.io.print(screen.draw(&title, &text, size, is_coloured))?;
        }
        WatchOutput::Blocks { format, is_first } => {
            if format.is_for_people() {
                let gap = if *is_first { "" } else { "\n" };
                context.io.print(format!("{gap}{time}\n"))?;
            } else if *format == Format::Yaml {
                context.io.print("---\n")?;
            }
            *is_first = false;
            context.io.print(&round.stdout)?;
            print_stderr(&round.stderr, context);
        }
        WatchOutput::Events(events) => {
            // A failed run does not show which items exist.
            if !round.is_fatal {
                context.io.print(events.of(round.items, &now.to_string())?)?;
            }
            print_stderr(&round.stderr, context);
        }
    }
    context.io.flush()
}

fn print_stderr(text: &str, context: &mut Context) {
    if !text.is_empty() {
        context.io.print_stderr(text.trim_end());
    }
}
