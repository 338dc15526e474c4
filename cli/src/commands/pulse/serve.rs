//! `kr pulse --listen`: serves `/metrics` from the poller of the screen. A scrape gets the last result, and sends
//! nothing to the cluster.

use std::net::TcpListener;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_health::{Facts, diagnose};
use kr_monitor::clock::system_time;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::Change;
use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::poller::{self, PollOptions, PollerCommand};
use kr_monitor::state::ClusterState;
use kr_registry_server::http::{self, Limits, Request, Response, Service, StatusCode};
use tokio::sync::mpsc;

use super::{Pulse, metrics};
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::Format;
use crate::output::metrics::Metrics;
use crate::output::rows::cause::CauseRow;

/// Media type of Prometheus's text format.
const TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";
/// Age of the last answer from which nothing is reported about the cluster.
const CURRENT_FOR: Duration = Duration::from_secs(60);

/// Parses `PORT`, `HOST:PORT`, or `:PORT` for all interfaces.
pub(super) fn parse_address(text: &str) -> Result<String, String> {
    let (host, port) = text.rsplit_once(':').unwrap_or(("127.0.0.1", text));
    let port: u16 =
        port.parse().map_err(|_| "expected a port such as 9308, or an address such as 0.0.0.0:9308")?;
    Ok(format!("{}:{port}", if host.is_empty() { "0.0.0.0" } else { host }))
}

#[derive(Default)]
struct Exporter(Mutex<ClusterState>);

/// Polls and serves until the process is interrupted. A cluster that is down is a result, and no reason to end.
pub(super) async fn run(
    address: &str,
    options: PollOptions,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let view = &context.view;
    let has_output_options =
        !view.columns.is_empty() || view.sort.is_some() || view.no_headers || context.watch.items.is_some();
    if has_output_options || !matches!(view.format, Format::Table | Format::Prometheus) {
        return Err(CliError::usage(
            "--listen prints nothing, so it does not work with --watch or output options",
        ));
    }

    let failed = |error: std::io::Error| {
        CliError::failed(format!("cannot listen on {address}: {error}"))
            .hint("choose another address with --listen")
    };
    let socket = TcpListener::bind(address).map_err(failed)?;
    context.status(format!("serving http://{}/metrics", socket.local_addr().map_err(failed)?));
    kr_os::heap::release_regularly();

    let exporter = Arc::new(Exporter::default());
    exporter.state().external.expectations = Arc::clone(&context.config.expectations);
    let (sender, updates) = mpsc::channel(256);
    let (commands, received) = mpsc::unbounded_channel();
    // Sending cannot fail, because the receiver exists.
    let _ = commands.send(PollerCommand::Focus(DisplayedContent {
        moves: true,
        alarms: true,
        ..DisplayedContent::default()
    }));

    let apply = apply_updates(updates, &exporter, context);
    tokio::select! {
        Err(error) = http::serve(Arc::clone(&exporter), socket) => Err(failed(error)),
        _ = async { tokio::join!(poller::run(options, received, sender), apply) } => Err(CliError::failed("the poller has ended")),
    }
}

/// Applies the updates of the poller until it ends. Prints a message only when the cluster stops or starts answering.
async fn apply_updates(
    mut updates: mpsc::Receiver<ClusterUpdate>,
    exporter: &Exporter,
    context: &mut Context,
) {
    let mut was_lost = false;
    while let Some(update) = updates.recv().await {
        let failure = exporter.apply(update);
        match &failure {
            Some(error) if !was_lost => {
                context.warning(error);
                let advice = Arc::clone(&exporter.state().external.advice);
                for hint in &advice.hints {
                    context.hint(hint);
                }
            }
            None if was_lost => context.statement("the cluster answers"),
            _ => {}
        }
        was_lost = failure.is_some();
    }
}

impl Exporter {
    fn state(&self) -> MutexGuard<'_, ClusterState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies an update. Returns the reason if no broker answers.
    fn apply(&self, update: ClusterUpdate) -> Option<Arc<str>> {
        let mut state = self.state();
        match update {
            ClusterUpdate::Observed(seen) => state.observe(seen),
            ClusterUpdate::Failed(failure) => state.fail(failure),
            ClusterUpdate::External(seen) => state.observe_external(seen),
            ClusterUpdate::Unrecorded(at, seen) => state.observe_unrecorded(at, seen),
            ClusterUpdate::Traffic(traffic) => state.record_traffic(traffic),
            ClusterUpdate::Events(mut events) => {
                events.retain(|event| !matches!(event.change, Change::Group { .. }));
                state.apply_events(events);
            }
            _ => {}
        }
        total_failure(&state)
    }

    /// Advances the state to the current time, and returns the body of `/metrics`.
    ///
    /// While the cluster does not answer, its last values are left out. Only the cause and the alarms of groups remain.
    fn text(&self) -> String {
        let mut state = self.state();
        state.tick(system_time());
        state.settle();
        let pulse = Pulse::of(&state, state.causes());
        let age = state.cluster.as_ref().map(|seen| state.now.since(seen.as_of));
        let is_stale = age.is_some_and(|age| age >= CURRENT_FOR);
        // Stale data also counts as no answer, but has no error text.
        let no_answer =
            total_failure(&state).map(|error| error.to_string()).or_else(|| is_stale.then(String::new));
        let is_up = no_answer.is_none() && age.is_some() && state.topics_as_of.is_some();

        let mut all = if is_up {
            metrics::of(&pulse, &state)
        } else {
            Metrics::new("kr_pulse", pulse.cluster_id.clone())
        };
        let connection_facts =
            Facts { no_answer, is_login_failed: state.external.advice.is_login, ..Facts::unread() };
        if !is_up {
            let mut causes = diagnose(&connection_facts);
            causes.extend(state.alarms().iter().filter(|alarm| alarm.kind.is_of_group()).cloned());
            metrics::add_causes(&mut all, &CauseRow::from_causes(&causes));
        }

        all.require(is_up);
        all.gauge("up", "1 if the cluster answers.").sample(&[], Some(u8::from(is_up)));
        all.gauge("age_seconds", "Time since the cluster last listed its brokers.")
            .sample(&[], age.map(|age| age.as_secs_f64()));
        let lag = is_up.then(|| metrics::lag(&state, pulse.cluster_id).into_text());
        all.into_text() + &lag.unwrap_or_default()
    }
}

fn total_failure(state: &ClusterState) -> Option<Arc<str>> {
    state.failures.values().find(|failure| failure.is_total).map(|failure| Arc::clone(&failure.error))
}

impl Service for Exporter {
    const LIMITS: Limits = Limits { body_bytes: 0, connections: 64, wait: Duration::from_secs(20) };
    type Session = ();

    async fn answer(&self, (): &(), request: Request) -> Response {
        match (request.method().as_str(), request.uri().path()) {
            ("GET" | "HEAD", "/metrics") => http::response(StatusCode::OK, TEXT, self.text()),
            (_, "/metrics") => self.refusal(StatusCode::METHOD_NOT_ALLOWED, "use GET"),
            _ => self.refusal(StatusCode::NOT_FOUND, "the metrics are at /metrics"),
        }
    }

    fn refusal(&self, status: StatusCode, reason: &str) -> Response {
        http::response(status, "text/plain; charset=utf-8", format!("{reason}\n"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_bare_port_binds_to_loopback() {
        let parsed =
            ["9308", ":9308", "[::1]:1", "host", "70000"].map(|text| parse_address(text).unwrap_or_default());
        assert_eq!(parsed, ["127.0.0.1:9308", "0.0.0.0:9308", "[::1]:1", "", ""]);
    }
}
