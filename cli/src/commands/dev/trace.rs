//! `kr dev trace`: prints the requests that the nodes serve, as they end.

use std::time::Duration;

use kr_devcluster::{Api, Trace, TraceEvent, TraceOptions};
use kr_text::duration::parse_duration;
use kr_text::json;

use super::clusters::{WhichArgs, remote_error, running};
use super::selector_args::{SelectorArgs, parse_api};
use super::trace_text::TraceText;
use super::up::report_ready;
use crate::commands::prelude::*;
use crate::process::signals;

declare!("dev trace", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev trace
  kr dev trace --client-id billing --exclude-api Fetch,Heartbeat
  kr dev trace --errors --topic orders
  kr dev trace --api Produce -n 1 --for 30s -o json
  kr dev trace --from client,kr";

/// Arguments of `kr dev trace`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TraceArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Only show requests that failed, got no response, or were hit by a fault rule
    #[arg(long)]
    errors: bool,

    /// Do not show these APIs
    #[arg(long = "exclude-api", value_name = "API", value_delimiter = ',', value_parser = parse_api)]
    #[arg(add = Names::Apis)]
    excluded_apis: Vec<Api>,

    /// Stop after N requests; exit with code 3 if the trace ends before
    #[arg(short = 'n', long = "limit", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    count: Option<u64>,

    /// Stop after this time [default: at Ctrl-C, or when the cluster stops]
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    duration: Option<Duration>,

    /// Output format
    #[arg(short = 'o', long = "output", value_enum, value_name = "FORMAT", default_value = "text")]
    output: TraceFormat,

    /// Write one line of JSON to this file descriptor when the trace has started
    #[arg(long, value_name = "FD")]
    ready_fd: Option<u32>,

    #[command(flatten)]
    selector: SelectorArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum TraceFormat {
    /// One line with a summary per request
    Text,
    /// One line of JSON per request, with all fields of the request and the response
    #[value(alias = "jsonl")]
    Json,
}

/// Runs `kr dev trace`.
pub async fn run(args: TraceArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.ready_fd.is_some() {
        crate::error::require_unix("--ready-fd", "wait for the first line on standard error")?;
    }
    // This installs the signal handlers, so that a script may stop the trace as soon as it is ready.
    let mut interrupted = std::pin::pin!(signals::interrupted());
    let mut trace = tokio::select! {
        biased;
        () = &mut interrupted => return Ok(Exit::INTERRUPTED),
        trace = start(&args, context) => trace?,
    };

    let mut time_limit = std::pin::pin!(tokio::time::sleep(args.duration.unwrap_or(Duration::MAX)));
    let mut text = (args.output == TraceFormat::Text).then(|| TraceText::new(context.is_coloured()));
    // The exit code is set when this command stops the trace. The lines up to that moment are still printed.
    let mut stop_exit = None;
    let mut requests_shown = 0;
    let lost = |error| CliError::new(Kind::Unreachable, "cannot read the trace").caused_by(error);
    while args.count != Some(requests_shown) {
        tokio::select! {
            biased;
            () = &mut interrupted, if stop_exit.is_none() => {
                stop_exit = Some(Exit::INTERRUPTED);
                stop(&mut trace).await;
            }
            () = &mut time_limit, if stop_exit.is_none() => {
                stop_exit = Some(Exit::DONE);
                stop(&mut trace).await;
            }
            event = trace.next() => {
                let Some(event) = event.map_err(lost)? else { break };
                if matches!(event, TraceEvent::Request(_)) {
                    requests_shown += 1;
                }
                print(&event, text.as_mut(), context)?;
            }
        }

        // Flush only before waiting for more events.
        if !trace.has_more() {
            context.io.flush()?;
        }
    }

    context.io.flush()?;

    if let Some(count) = args.count
        && requests_shown < count
        && stop_exit != Some(Exit::INTERRUPTED)
    {
        let message = format!("the trace ended after {requests_shown} of {}", counted(count, "request"));
        return Err(CliError::new(Kind::Condition, message));
    }
    if args.count.is_none() && stop_exit.is_none() {
        context.status("the cluster has stopped");
    }
    Ok(stop_exit.unwrap_or(Exit::DONE))
}

/// Starts the trace and announces it.
async fn start(args: &TraceArgs, context: &mut Context) -> Result<Trace, CliError> {
    let name = args.name.name(context)?;
    args.selector.selector_without_nodes()?;
    let remote = running(context, &name)?;
    let selector = args.selector.selector(&remote).await?;
    if !selector.apis.is_empty() && selector.apis.iter().all(|api| args.excluded_apis.contains(api)) {
        return Err(CliError::usage("--exclude-api excludes every API that --api selects"));
    }
    let is_default = selector.from.is_empty() && selector.client_ids.is_empty();
    let options = TraceOptions {
        selector,
        excluded_apis: args.excluded_apis.clone(),
        only_errors: args.errors,
        with_messages: args.output == TraceFormat::Json,
    };
    let trace = remote.trace(options).await.map_err(remote_error)?;
    let advice = if is_default { "; add `--from client,kr` to include the commands of kr" } else { "" };
    context.status(format!("tracing cluster \"{name}\"{advice}"));
    if let Some(fd) = args.ready_fd {
        report_ready(fd, &serde_json::json!({ "name": name, "tracing": true }))?;
    }
    Ok(trace)
}

/// Asks the cluster to end the trace.
async fn stop(trace: &mut Trace) {
    // This fails only if the cluster has stopped, which also ends the trace.
    let _ = trace.stop().await;
}

fn print(event: &TraceEvent, text: Option<&mut TraceText>, context: &mut Context) -> Result<(), CliError> {
    match (event, text) {
        (TraceEvent::Request(line), Some(text)) => context.io.print(text.line(line)),
        (TraceEvent::Request(line), None) => context.io.print(json::line(line).map_err(CliError::json)?),
        (TraceEvent::Dropped(count), text) => {
            if text.is_none() {
                context.io.print(json::line(event).map_err(CliError::json)?)?;
            }
            context.io.flush()?;
            let requests = counted(*count, "request");
            context.warning(format!(
                "the trace cannot keep up and omitted {requests}; narrow it, for example with --api"
            ));
            Ok(())
        }
    }
}
