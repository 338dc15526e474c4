//! Observed requests of a node, from their arrival until the driver takes their reports.
//!
//! A request is identified by its connection and its index on that connection. The driver limits the number of open
//! requests, and takes the reports after each event.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kr_log::Piece;
use kr_maps::CollectMap;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::Frame;
use kr_wire::ids::{Offset, TopicId};
use kr_wire::message::ResponseKind;
use kr_wire::time::Mono;

use super::counts::{Counter, RequestCounts};
use super::served::{Observation, ObservedDetail, RequestOutcome, ServedRequest};
use crate::event::{ConnId, Listener};
use crate::selection::Source;

/// Maximum time until counted requests are reported.
const COUNTS_DELAY: Duration = Duration::from_millis(100);

/// Observed requests of a node.
#[derive(Debug, Default)]
pub(crate) struct Observer {
    pub(crate) detail: ObservedDetail,
    open: BTreeMap<(ConnId, u64), Box<ServedRequest>>,
    pub(crate) reports: VecDeque<Observation>,
    pub(crate) topic_names: Arc<BTreeMap<TopicId, String>>,
    /// Offset of the metadata that the names come from.
    names_offset: Option<Offset>,
    /// Connections whose counts have not been reported, and the time at which they must be.
    pub(crate) counted: Vec<ConnId>,
    pub(crate) counts_due: Option<Mono>,
    /// Time of the current event.
    pub(crate) now: Mono,
}

impl Observer {
    /// Updates the names of the topics for a trace.
    pub(crate) fn learn_topic_names(&mut self, image: &Image, offset: Offset) {
        if self.detail >= ObservedDetail::Trace {
            self.update_topic_names(image, offset);
        }
    }

    /// Returns the names of the topics by their ids.
    pub(crate) fn topic_names(&mut self, image: &Image, offset: Offset) -> Arc<BTreeMap<TopicId, String>> {
        self.update_topic_names(image, offset);
        Arc::clone(&self.topic_names)
    }

    /// Updates the names of the topics, unless they come from the same metadata.
    fn update_topic_names(&mut self, image: &Image, offset: Offset) {
        if self.names_offset.replace(offset) != Some(offset) {
            self.topic_names =
                Arc::new(image.topics().map(|topic| (topic.id, topic.name.to_string())).collect_map());
        }
    }

    /// Returns the counts of a connection, and schedules their report.
    pub(crate) fn counts<'a>(&mut self, conn: ConnId, counter: &'a mut Counter) -> &'a mut RequestCounts {
        counter.is_used = true;
        counter.counts.get_or_insert_with(|| {
            self.counted.push(conn);
            self.counts_due.get_or_insert(self.now + COUNTS_DELAY);
            RequestCounts::default()
        })
    }

    pub(crate) fn arrived(&mut self, position: u64, request: Box<ServedRequest>) {
        self.open.insert((request.conn, position), request);
    }

    /// Returns a request that has not ended, if it is observed.
    pub(crate) fn request(&mut self, conn: ConnId, position: u64) -> Option<&mut ServedRequest> {
        self.open.get_mut(&(conn, position)).map(AsMut::as_mut)
    }

    /// Notes the errors of a response, and returns them.
    pub(crate) fn responded(
        &mut self,
        conn: ConnId,
        position: u64,
        version: i16,
        response: &ResponseKind,
    ) -> Vec<ErrorCode> {
        let mut errors = Vec::new();
        if self.detail > ObservedDetail::Off {
            response.errors(version, |code| {
                if !errors.contains(&code) {
                    errors.push(code);
                }
            });
        }
        if let Some(request) = self.request(conn, position) {
            request.errors.clone_from(&errors);
        }
        errors
    }

    /// Ends a request whose response is sent. An empty frame stands for no response.
    pub(crate) fn sent(&mut self, conn: ConnId, position: u64, frame: &Frame<Piece>, counter: &mut Counter) {
        let Some(mut request) = self.open.remove(&(conn, position)) else {
            if counter.is_used {
                self.counts(conn, counter).response_bytes +=
                    frame.iter().map(Piece::len).sum::<usize>() as u64;
            }
            return;
        };
        if frame.is_empty() && request.outcome == RequestOutcome::Answered {
            request.outcome = RequestOutcome::NoResponse;
        }
        request.response.clone_from(frame);
        if request.source == Source::Client && request.listener == Listener::Broker {
            counter.ended(request.header.api_key, !request.has_failed());
        }
        self.reports.push_back(Observation::Served(request));
    }

    /// Ends a request without a response.
    pub(crate) fn unanswered(&mut self, conn: ConnId, position: u64, outcome: RequestOutcome) {
        if let Some(mut request) = self.open.remove(&(conn, position)) {
            request.outcome = outcome;
            request.errors.clear();
            self.reports.push_back(Observation::Served(request));
        }
    }

    /// Notes why the open requests of a connection fail. Returns false if there are none.
    pub(crate) fn explain(&mut self, conn: ConnId, reason: &str) -> bool {
        let mut has_requests = false;
        for (_, request) in self.open.range_mut((conn, 0)..=(conn, u64::MAX)) {
            request.reason = Some(reason.to_owned());
            has_requests = true;
        }
        has_requests
    }

    /// Ends a connection and its open requests.
    pub(crate) fn closed(&mut self, conn: ConnId, outcome: RequestOutcome) {
        while let Some((&(_, position), _)) = self.open.range((conn, 0)..=(conn, u64::MAX)).next() {
            self.unanswered(conn, position, outcome);
        }
        if self.detail != ObservedDetail::Off {
            let is_by_client = outcome == RequestOutcome::ClosedByClient;
            self.reports.push_back(Observation::Disconnected { conn, is_by_client });
        }
    }
}
