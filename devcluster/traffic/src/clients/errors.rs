//! Finding about errors that a client keeps receiving.
//!
//! Clients recover from retriable errors by themselves, so these must last for a while, and concern the same topic or
//! group. A retry that succeeds clears them. Errors that are a step of the protocol never count.

use std::time::Duration;

use kr_node::{RequestOutcome, ServedRequest};
use kr_text::duration::show_duration;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::time::Now;

use super::error_kinds::ErrorKind;
use super::report::{ClientFinding, FindingKind};
use super::shortened;
use super::windows::Peak;
use crate::trace::{RequestSubject, api_name, subjects_with};

/// Requests with an error that is not retriable which make a finding.
const PERMANENT_ERRORS: usize = 5;
/// Requests with a retriable error which make a finding, if they last for [`RETRIABLE_SPAN`].
const RETRIABLE_ERRORS: usize = 10;
const RETRIABLE_SPAN: Duration = Duration::from_secs(5);
/// Requests with a retriable error which make a finding in any time.
const RAPID_ERRORS: usize = 50;
/// Pause after which the count of an error starts again. It is longer than the backoff of all libraries.
const RUN_PAUSE: Duration = Duration::from_secs(15);
/// The same for Produce and Fetch, if such a request has succeeded meanwhile. Most are only counted, so it is unknown
/// whether that was the retry. It is twice the longest default backoff of the libraries.
const PAUSE_AFTER_SUCCESS: Duration = Duration::from_secs(2);
/// Maximum number of different errors to remember for a client.
const MAX_ERRORS: usize = 32;

/// Way in which a request has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Problem {
    Code(ErrorCode),
    /// The node refused the login or closed the connection for this reason.
    Closed(String),
}

impl Problem {
    fn is_transient(&self, api_key: i16) -> bool {
        // A fault rule can also return a retriable error that is otherwise ordinary.
        matches!(self, Self::Code(code) if code.is_retriable() || ErrorKind::of(api_key, *code) == ErrorKind::Transient)
    }
}

/// Requests of one API that had the same problem without a long pause.
#[derive(Debug)]
struct ErrorRun {
    api_key: i16,
    problem: Problem,
    /// Topic, group or other resource of a transient error, if it is known.
    resource: Option<String>,
    /// Partition of the resource in the last error.
    partition: Option<i64>,
    /// Time without the error after which the count starts again.
    ending_pause: Duration,
    count: usize,
    injected: usize,
    first: Now,
    last: Now,
    /// Last run that made a finding, with the number of its injected errors.
    reported: Option<(Peak, usize)>,
}

/// Errors of one client.
#[derive(Debug, Default)]
pub(super) struct Errors {
    pub(super) failed_requests: u64,
    runs: Vec<ErrorRun>,
}

/// Returns the problems of a request, each with true if a fault rule caused it.
fn problems(served: &ServedRequest) -> impl Iterator<Item = (Problem, bool)> {
    let codes = served.errors.iter().filter_map(move |code| {
        let is_injected = served.rule_that_returned(*code).is_some();
        let is_ordinary = ErrorKind::of(served.header.api_key, *code) == ErrorKind::Ordinary;
        (is_injected || !is_ordinary).then_some((Problem::Code(*code), is_injected))
    });
    let closed = if served.errors.is_empty() { served.reason.as_deref() } else { None };
    codes.chain(closed.map(|reason| (Problem::Closed(shortened(reason)), !served.faults.is_empty())))
}

/// Returns true if a request counts as failed.
pub(super) fn has_problem(served: &ServedRequest) -> bool {
    problems(served).next().is_some()
}

impl Errors {
    pub(super) fn add(&mut self, served: &ServedRequest, now: Now) {
        if served.errors.is_empty() && served.outcome == RequestOutcome::Answered {
            self.clear_retried(served, now);
        }

        self.failed_requests += u64::from(has_problem(served));
        for (problem, is_injected) in problems(served) {
            let api_key = served.header.api_key;
            let subject = match problem {
                Problem::Code(code) if problem.is_transient(api_key) => {
                    subjects_with(served, code).into_iter().min()
                }
                _ => None,
            };
            let resource = subject.as_ref().map(|subject| shortened(&subject.name));
            let run = self.run_of(api_key, problem, resource, now);
            run.partition = subject.and_then(|subject| subject.partition);
            run.add(is_injected, now);
        }
    }

    /// Forgets the errors that a successful request has retried. Those of fault rules stay, because a test may look for
    /// their finding.
    fn clear_retried(&mut self, served: &ServedRequest, now: Now) {
        let api_key = served.header.api_key;
        if api_key == ApiKey::Produce as i16 || api_key == ApiKey::Fetch as i16 {
            self.add_counted_success(api_key);
        }

        let is_open = |run: &ErrorRun| {
            let is_recent = now.mono - run.last.mono <= RUN_PAUSE;
            run.api_key == api_key && run.resource.is_some() && is_recent && run.injected == 0
        };
        if self.runs.iter().any(is_open) {
            let succeeded = subjects_with(served, ErrorCode::NONE);
            self.runs.retain(|run| !is_open(run) || !succeeded.iter().any(|subject| run.concerns(subject)));
        }
    }

    /// Notes a successful Produce or Fetch request whose partitions are unknown.
    pub(super) fn add_counted_success(&mut self, api_key: i16) {
        for run in
            self.runs.iter_mut().filter(|run| run.api_key == api_key && run.problem.is_transient(api_key))
        {
            run.ending_pause = PAUSE_AFTER_SUCCESS;
        }
    }

    /// Counts a failed request of which only the error codes are known.
    pub(super) fn add_codes(&mut self, api_key: i16, codes: &[ErrorCode], now: Now) {
        let unusual = || codes.iter().filter(|code| ErrorKind::of(api_key, **code) != ErrorKind::Ordinary);
        self.failed_requests += u64::from(unusual().next().is_some());
        for problem in unusual().map(|code| Problem::Code(*code)) {
            // The resource is unknown, so the request continues the last run with this error.
            let similar = self.runs.iter().filter(|run| run.api_key == api_key && run.problem == problem);
            let resource = similar.max_by_key(|run| run.last.mono).and_then(|run| run.resource.clone());
            self.run_of(api_key, problem, resource, now).add(false, now);
        }
    }

    fn run_of(
        &mut self,
        api_key: i16,
        problem: Problem,
        resource: Option<String>,
        now: Now,
    ) -> &mut ErrorRun {
        let is_same =
            |run: &ErrorRun| run.api_key == api_key && run.problem == problem && run.resource == resource;
        if let Some(known) = self.runs.iter().position(is_same) {
            return &mut self.runs[known];
        }
        if self.runs.len() >= MAX_ERRORS {
            self.runs.sort_by_key(|run| (run.reported.is_some(), run.last.mono));
            self.runs.remove(0);
        }
        self.runs.push(ErrorRun {
            api_key,
            problem,
            resource,
            partition: None,
            ending_pause: RUN_PAUSE,
            count: 0,
            injected: 0,
            first: now,
            last: now,
            reported: None,
        });
        self.runs.last_mut().expect("it was just added")
    }

    pub(super) fn findings(&self) -> impl Iterator<Item = ClientFinding> {
        self.runs.iter().filter_map(ErrorRun::finding)
    }
}

impl ErrorRun {
    fn concerns(&self, subject: &RequestSubject) -> bool {
        self.partition == subject.partition && self.resource == Some(shortened(&subject.name))
    }

    fn add(&mut self, is_injected: bool, now: Now) {
        if now.mono - self.last.mono > self.ending_pause {
            (self.count, self.injected, self.first) = (0, 0, now);
        }
        self.ending_pause = RUN_PAUSE;
        self.count += 1;
        self.injected += usize::from(is_injected);
        self.last = now;
        let span = now.mono - self.first.mono;
        let is_repeated = if self.problem.is_transient(self.api_key) {
            self.count >= RAPID_ERRORS || self.count >= RETRIABLE_ERRORS && span >= RETRIABLE_SPAN
        } else {
            self.count >= PERMANENT_ERRORS
        };
        if is_repeated {
            self.reported = Some((Peak { count: self.count, span, last: now }, self.injected));
        }
    }

    fn finding(&self) -> Option<ClientFinding> {
        let (peak, injected) = self.reported?;
        let count = peak.count;
        let span = show_duration(peak.span);

        let requests =
            api_name(self.api_key).map_or_else(|| "connections".to_owned(), |api| format!("{api} requests"));
        let (result, advice) = match &self.problem {
            Problem::Code(code) => (format!("failed with {}", code.name()), advice(*code)),
            Problem::Closed(reason) => (
                format!("were refused: {reason}"),
                "correct this cause; the client itself may report only a closed connection",
            ),
        };
        let resource = self.resource.as_ref().map(|name| format!(" for \"{name}\"")).unwrap_or_default();
        let by_rules =
            if injected > 0 { format!(" ({injected} because of fault rules)") } else { String::new() };
        let advice = if injected == count {
            "remove the rule with `kr dev fault remove` when the test is over"
        } else {
            advice
        };

        Some(ClientFinding {
            id: FindingKind::RepeatedError,
            evidence: format!("{count} {requests} in {span} {result}{resource}{by_rules}"),
            advice: advice.to_owned(),
            last_seen_ms: peak.last.wall_ms,
        })
    }
}

/// Returns the advice for a client that keeps receiving this error.
fn advice(code: ErrorCode) -> &'static str {
    match code {
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
        | ErrorCode::UNKNOWN_TOPIC_ID
        | ErrorCode::INVALID_TOPIC_EXCEPTION => {
            "correct the name of the topic, or create it; `kr dev trace --errors` shows the name"
        }
        ErrorCode::TOPIC_AUTHORIZATION_FAILED
        | ErrorCode::GROUP_AUTHORIZATION_FAILED
        | ErrorCode::CLUSTER_AUTHORIZATION_FAILED
        | ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => {
            "grant the missing right with `kr acl add`; `kr dev logs` names it"
        }
        ErrorCode::SASL_AUTHENTICATION_FAILED | ErrorCode::UNSUPPORTED_SASL_MECHANISM => {
            "correct the mechanism or the credentials; `kr dev logs` names the cause"
        }
        ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE => {
            "send smaller records, or raise max.message.bytes of the topic"
        }
        ErrorCode::NOT_ENOUGH_REPLICAS | ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND => {
            "start the missing brokers, or compare min.insync.replicas with the replication factor"
        }
        ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::ILLEGAL_GENERATION | ErrorCode::FENCED_MEMBER_EPOCH => {
            "the member was removed from its group; poll more often than max.poll.interval.ms"
        }
        ErrorCode::INCONSISTENT_GROUP_PROTOCOL => {
            "add the group's assignor to partition.assignment.strategy; `kr group describe` names it"
        }
        ErrorCode::FENCED_INSTANCE_ID | ErrorCode::UNRELEASED_INSTANCE_ID => {
            "give each consumer of the group its own group.instance.id"
        }
        ErrorCode::OFFSET_OUT_OF_RANGE => "move to an offset that exists, for example with auto.offset.reset",
        ErrorCode::PRODUCER_FENCED | ErrorCode::INVALID_PRODUCER_EPOCH => {
            "give each instance its own transactional.id, and end transactions within transaction.timeout.ms"
        }
        _ if code.is_retriable() => {
            "retries do not help; check the cluster with `kr doctor`, and see the items with `kr dev trace --errors`"
        }
        _ => {
            "the same request cannot succeed, so handle the error; `kr dev trace --errors` shows its message"
        }
    }
}
