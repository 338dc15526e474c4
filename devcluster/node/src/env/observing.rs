//! Steps of the request path that inform the observer. A frame is described when it arrives, before the login sees it.

use bytes::Bytes;
use kr_log::Piece;
use kr_wire::api::ApiKey;
use kr_wire::batch::BatchHeader;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::Frame;
use kr_wire::header::RequestHeader;
use kr_wire::message::{self, RequestKind};
use kr_wire::produce::ProduceRequest;
use kr_wire::time::Now;

use crate::config::node_secret::offered_secret;
use crate::event::ConnId;
use crate::network::conns::{Conn, Conns};
use crate::network::login::Stage;
use crate::observation::{Observation, ObservedDetail, RequestOutcome, ServedRequest};
use crate::request::{Answer, Token};
use crate::selection::{NODE_SOFTWARE, Source};

/// API key and version in place of those of a frame without a header.
const NO_HEADER: i16 = -1;

impl Conns {
    /// Counts a frame instead of observing it, if possible. Returns true in this case.
    pub(crate) fn count_frame(&mut self, conn: ConnId, frame: &[u8]) -> bool {
        if !matches!(self.observer.detail, ObservedDetail::Clients) {
            return false;
        }
        let Some(key) = frame.first_chunk() else { return false };
        let key = i16::from_be_bytes(*key);
        let Some((state, observer)) = self.with_observer(conn).filter(|(state, _)| state.counter.covers(key))
        else {
            return false;
        };

        let counts = observer.counts(conn, &mut state.counter);
        if key == ApiKey::Produce as i16 {
            counts.produces += 1;
        } else {
            counts.fetches += 1;
        }
        counts.request_bytes += frame.len() as u64;
        true
    }

    /// Counts the records of a frame that was counted.
    pub(crate) fn count_records(&mut self, conn: ConnId, request: &ProduceRequest) {
        let Some((state, observer)) = self.with_observer(conn) else { return };
        let counts = observer.counts(conn, &mut state.counter);
        for partition in request.topics.iter().flat_map(|topic| &topic.partitions) {
            if let Some(Ok(batch)) = partition.records.as_deref().map(BatchHeader::parse) {
                counts.records += u64::try_from(batch.count).unwrap_or(0);
            }
        }
    }

    /// Notes the errors in an encoded response.
    pub(super) fn observe_errors(&mut self, token: Token, errors: Vec<ErrorCode>, answer: &Answer, now: Now) {
        let Some((conn, position, api @ (api_key, _))) = self.place_of(token) else { return };
        if let Answer::Frame(frame) = answer {
            self.report_refusal((conn, position), api, errors.clone(), frame, now);
        }
        let Some((state, observer)) = self.with_observer(conn) else { return };
        if let Some(served) = observer.request(conn, position) {
            served.errors = errors;
        } else if state.counter.is_used {
            state.counter.ended(api_key, false);
            observer.counts(conn, &mut state.counter).failures.push((api_key, errors));
        }
    }

    /// Reports the counted requests if they are due.
    pub(crate) fn report_due_counts(&mut self) {
        if self.observer.counts_due.is_some_and(|at| at <= self.observer.now) {
            self.observer.counts_due = None;
            std::mem::take(&mut self.observer.counted).into_iter().for_each(|conn| self.report_counts(conn));
        }
    }

    fn report_counts(&mut self, conn: ConnId) {
        if let Some(counts) = self.get_mut(conn).and_then(|state| state.counter.counts.take()) {
            self.observer.reports.push_back(Observation::Counted { conn, counts });
        }
    }

    /// Ends the observation of a connection that is about to be removed.
    pub(crate) fn observe_close(&mut self, conn: ConnId, outcome: RequestOutcome) {
        self.report_counts(conn);
        self.observer.closed(conn, outcome);
    }

    /// Starts to observe a frame, unless the level of detail leaves out its sender. Also stores the sender in the
    /// connection. The login of a node is never observed, because it contains the secret of the cluster.
    pub(crate) fn observe_frame(&mut self, conn: ConnId, frame: &Bytes, now: Now) {
        let Some(state) = self.get(conn) else { return };
        let is_node = state.principal.is_node() || state.software_name() == Some(NODE_SOFTWARE);
        // This first check needs no decoding. The exact one follows when the header has identified the sender.
        let presumed_source = if is_node { Source::Node } else { Source::Client };
        let is_node_login = || offered_secret(frame).is_some();
        if self.observer.detail < detail_required_for(presumed_source) || is_node_login() {
            return;
        }

        let (header, request) = split_frame(frame, &state.stage);
        let introduction = introduced_software(&header, &request);
        let software = introduction.as_deref().or(state.software_name());
        let source = if is_node {
            Source::Node
        } else {
            Source::of(header.client_id.as_deref().unwrap_or_default(), software)
        };

        let Some((state, observer)) = self.with_observer(conn) else { return };
        let is_same_sender = state.sender.as_ref().is_some_and(|(known_source, known_client_id)| {
            *known_source == source && *known_client_id == header.client_id
        });
        if !is_same_sender {
            state.sender = Some((source, header.client_id.clone()));
        }
        if observer.detail < detail_required_for(source) {
            return;
        }

        let served = ServedRequest {
            request,
            request_bytes: frame.len(),
            topic_names: observer.topic_names.clone(),
            ..report_without_messages(conn, state, source, header, now)
        };
        observer.arrived(state.next_position(), Box::new(served));
    }

    /// Reports a response with errors, unless it goes to a node. The request has this position on its connection.
    pub(super) fn report_refusal(
        &mut self,
        (conn, position): (ConnId, u64),
        (api_key, api_version): (i16, i16),
        errors: Vec<ErrorCode>,
        response: &Frame<Piece>,
        now: Now,
    ) {
        let Some((state, observer)) = self.with_observer(conn) else { return };
        let is_node = state.principal.is_node() || state.software_name() == Some(NODE_SOFTWARE);
        let sender = state.sender.clone().filter(|(source, _)| !is_node && *source != Source::Node);
        let Some((source, client_id)) = sender else { return };
        let header = RequestHeader { api_key, api_version, correlation_id: 0, client_id };
        let mut refused = report_without_messages(conn, state, source, header, now);
        (refused.errors, refused.response) = (errors, response.clone());
        if let Some(observed) = observer.request(conn, position) {
            (refused.request, refused.faults) = (observed.request.clone(), observed.faults.clone());
        }
        observer.reports.push_back(Observation::Refused(Box::new(refused)));
    }

    /// Returns the request that was registered last for a connection, if it is observed and has not ended.
    pub(crate) fn last_observed(&mut self, conn: ConnId) -> Option<&mut ServedRequest> {
        let position = self.get(conn)?.next_position().checked_sub(1)?;
        self.observer.request(conn, position)
    }

    /// Notes that a fault rule makes the node ignore the last request of a connection.
    pub(crate) fn observe_silence(&mut self, conn: ConnId) {
        if let Some(served) = self.last_observed(conn) {
            served.outcome = RequestOutcome::Silenced;
        }
    }

    /// Ends the observation of a frame that the login has refused without a response.
    pub(crate) fn observe_refusal(&mut self, conn: ConnId) {
        if let Some(state) = self.get(conn) {
            self.observer.unanswered(conn, state.next_position(), RequestOutcome::ClosedByNode);
        }
    }

    /// Ends the observation of all connections, because the node ends.
    pub(crate) fn observe_end(&mut self) {
        for conn in self.ids() {
            self.observe_close(conn, RequestOutcome::NodeEnded);
        }
    }

    /// Notes why a login has failed. A failed TLS handshake has no frame, and gets a report of its own.
    pub(crate) fn observe_failed_login(&mut self, conn: ConnId, cause: &str, now: Now) {
        if !self.observer.explain(conn, cause) {
            self.observe_frame(conn, &Bytes::new(), now);
            self.observer.explain(conn, cause);
            self.observe_refusal(conn);
        }
    }
}

/// Returns the lowest level of detail at which the requests of a sender are observed.
fn detail_required_for(source: Source) -> ObservedDetail {
    match source {
        Source::Client => ObservedDetail::Clients,
        Source::Kr => ObservedDetail::Trace,
        Source::Node => ObservedDetail::TraceWithNodes,
    }
}

/// Returns the header and the body of a frame. A frame without a readable header gets a placeholder and an empty body.
fn split_frame(frame: &Bytes, stage: &Stage) -> (RequestHeader, Bytes) {
    // A SASL message without a header is never decoded, because a password could end up in the client id. One may also
    // follow a failed login.
    let is_raw = stage.expects_raw_message();
    let may_decode = !is_raw && !matches!(stage, Stage::Failed);
    if may_decode && let Ok((header, length)) = RequestHeader::decode(frame) {
        return (header, frame.slice(length..));
    }

    let api_key = if is_raw { ApiKey::SaslAuthenticate as i16 } else { NO_HEADER };
    (RequestHeader { api_key, api_version: NO_HEADER, correlation_id: 0, client_id: None }, Bytes::new())
}

fn report_without_messages(
    conn: ConnId,
    state: &Conn,
    source: Source,
    header: RequestHeader,
    now: Now,
) -> ServedRequest {
    ServedRequest {
        conn,
        address: state.remote,
        listener: state.listener,
        source,
        user: (!state.principal.is_anonymous()).then(|| state.principal.name().to_owned()),
        header,
        received: now,
        request: Bytes::new(),
        request_bytes: 0,
        response: Vec::new(),
        errors: Vec::new(),
        faults: Vec::new(),
        outcome: RequestOutcome::Answered,
        reason: None,
        subjects: Vec::new(),
        topic_names: Default::default(),
    }
}

/// Returns the name of the client library if the request is an ApiVersions request that has one.
fn introduced_software(header: &RequestHeader, body: &Bytes) -> Option<String> {
    if header.api_key != ApiKey::ApiVersions as i16 {
        return None;
    }
    match message::decode_request(header.api_key, header.api_version, body.clone()) {
        Ok(RequestKind::ApiVersions(request)) if !request.client_software_name.is_empty() => {
            Some(request.client_software_name.as_str().to_owned())
        }
        _ => None,
    }
}
