//! Runs a search for records and reports its progress to the core.
//!
//! A search has its own thread and connections, because it can use a whole CPU and must not delay the polls.

use std::sync::Arc;
use std::time::Duration;

use kr_client::{Client, Error, Options};
use kr_monitor::poller::{REQUEST_WAIT, convert};
use kr_records::schemas::RecordSchemas;
use kr_records::search::{Search, SearchRequest};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

use crate::model::msg::Msg;
use crate::model::records::{SearchState, SearchUpdate};

/// Minimum time between two reports.
const REPORT_GAP: Duration = Duration::from_millis(100);

/// Starts a search. Dropping the returned value cancels it.
pub fn start(
    options: Options,
    schemas: RecordSchemas,
    serial: u64,
    request: SearchRequest,
    sender: mpsc::Sender<Msg>,
) -> oneshot::Sender<()> {
    let (cancel, cancelled) = oneshot::channel();
    let reporter = Reporter { serial, sender };
    std::thread::spawn(move || match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(async {
            tokio::select! {
                _ = cancelled => {}
                () = run(options, schemas, request, &reporter) => {}
            }
        }),
        Err(error) => {
            let state = SearchState::Failed(format!("cannot start the search: {error}").into());
            // Sending fails only if the terminal UI has ended.
            let _ = reporter.sender.blocking_send(reporter.message(state, None));
        }
    });
    cancel
}

struct Reporter {
    serial: u64,
    sender: mpsc::Sender<Msg>,
}

impl Reporter {
    fn message(&self, state: SearchState, search: Option<&Search>) -> Msg {
        let found = search.map(|search| Arc::new(search.progress()));
        Msg::Records(SearchUpdate { serial: self.serial, state, found })
    }

    async fn report(&self, state: SearchState, search: Option<&Search>) {
        // Sending fails only if the terminal UI has ended, which cancels the search.
        let _ = self.sender.send(self.message(state, search)).await;
    }
}

/// Connects and runs a search to its end. Reports progress at most once per `REPORT_GAP`, and then the result.
async fn run(mut options: Options, schemas: RecordSchemas, request: SearchRequest, reporter: &Reporter) {
    options.request_timeout = options.request_timeout.min(REQUEST_WAIT);
    options.connect_timeout = options.connect_timeout.min(REQUEST_WAIT);
    let failed = |error: Error| SearchState::Failed(convert::chain(&error));

    let start = async { Search::start(&Client::connect(options).await?, request, schemas).await };
    let mut search = match start.await {
        Ok(search) => search,
        Err(error) => return reporter.report(failed(error), None).await,
    };

    let mut next_report_at = Instant::now();
    let mut has_news = true;
    let end = loop {
        tokio::select! {
            biased;
            () = sleep_until(next_report_at), if has_news => {
                reporter.report(SearchState::Running, Some(&search)).await;
                next_report_at = Instant::now() + REPORT_GAP;
                has_news = false;
            }
            step = search.step() => match step {
                Ok(true) => has_news = true,
                Ok(false) => break SearchState::Complete,
                Err(error) => break failed(error),
            },
        }
        // Lets the next fetches, the timer and the cancellation run between two chunks.
        tokio::task::yield_now().await;
    };
    reporter.report(end, Some(&search)).await;
}
