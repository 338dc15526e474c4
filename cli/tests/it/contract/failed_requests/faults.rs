//! Records the requests of a run, and fails one of them together with its retries.
//!
//! The order of concurrent requests varies, and a retry may go to another node. So a request is identified by its API and
//! content. The node and the occurrence only tell equal requests apart.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, LazyLock, Mutex};

use kr_client::safety::operations_of;
use kr_test_support::clock::{self, Activity};
use kr_test_support::fake::{FakeCluster, FakeState, Reply, Seen};
use kr_wire::error_code::ErrorCode;
use kr_wire::items::Rejection;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::metadata_response::MetadataResponseBroker;
use kr_wire::messages::{ApiKey, BrokerId};
use regex::Regex;

use crate::acls::{request, respond};

/// Number of requests after which a fault ends, because some commands retry until they are interrupted.
const REQUESTS_MAX: usize = 600;

/// Way in which a request fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Failure {
    Denied,
    Unanswered,
    Unsupported,
}

/// Request without the parts that differ between runs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Request {
    /// API key; `None` for HTTP.
    pub api: Option<i16>,
    pub content: String,
    pub can_be_denied: bool,
}

/// Failure of one request.
#[derive(Clone, Debug)]
pub struct Fault {
    failure: Failure,
    request: Request,
    /// Node on which the request fails; `None` for all.
    node: Option<i32>,
    /// Number of times that a node answers the request first.
    answered: usize,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node.map_or("all nodes".to_owned(), |node| format!("node {node}"));
        write!(
            f,
            "{:?} on {node} after {} answers: {:.300}",
            self.failure, self.answered, self.request.content
        )
    }
}

#[derive(Default)]
struct Traffic {
    fault: Option<Fault>,
    has_fault_begun: bool,
    /// Number of occurrences by request and node.
    counts: BTreeMap<Request, BTreeMap<i32, usize>>,
    total: usize,
    writes: BTreeSet<String>,
}

/// State of a run, which all its servers share.
#[derive(Clone)]
pub struct Injector {
    traffic: Arc<Mutex<Traffic>>,
    activity: Activity,
}

impl Injector {
    /// Creates an injector without a fault, and makes the commands of this thread skip their waits.
    pub fn new() -> Self {
        Self { traffic: Arc::default(), activity: clock::skip_waits() }
    }

    /// Passes all requests of a cluster through this injector.
    pub fn attach(&self, cluster: &FakeCluster) {
        let injector = self.clone();
        let never = tokio::sync::watch::Sender::new(false);
        cluster.script_first(move |seen, state| {
            let asked = request(seen);
            let writes = write_targets(seen, &asked);
            let content = if writes.is_empty() { without_times(&asked) } else { writes.join(", ") };
            let denial = denial_code(&asked);
            let request =
                Request { api: Some(seen.header.api_key), content, can_be_denied: denial.is_some() };

            Some(match injector.receive(request, seen.node, writes)? {
                Failure::Denied => respond(seen, deny(&asked, denial?, state)),
                Failure::Unanswered => Reply::After(never.subscribe(), Box::new(Reply::Silence)),
                Failure::Unsupported => Reply::Close,
            })
        });
    }

    /// Forgets the requests so far, and sets the fault. A cluster lacks an unsupported API from the start.
    pub fn arm(&self, cluster: &FakeCluster, fault: Option<&Fault>) {
        *self.traffic.lock().unwrap() = Traffic { fault: fault.cloned(), ..Traffic::default() };
        if let Some(Fault {
            failure: Failure::Unsupported, request: Request { api: Some(api), .. }, ..
        }) = fault
        {
            cluster.state().apis.remove(api);
        }
    }

    /// Records a request with the targets that it changes. Returns its failure, if it has one.
    pub fn receive(&self, request: Request, node: i32, writes: Vec<String>) -> Option<Failure> {
        self.activity.note();
        let traffic = &mut *self.traffic.lock().unwrap();
        traffic.writes.extend(writes);
        traffic.total += 1;
        let count = traffic.counts.entry(request.clone()).or_default().entry(node).or_default();
        *count += 1;

        let fault = traffic.fault.as_ref()?;
        if fault.request != request || fault.node.is_some_and(|faulty| faulty != node) {
            return None;
        }
        traffic.has_fault_begun |= *count > fault.answered;
        (traffic.has_fault_begun && traffic.total < REQUESTS_MAX).then_some(fault.failure)
    }

    /// Returns the targets of all attempted changes.
    pub fn writes(&self) -> BTreeSet<String> {
        self.traffic.lock().unwrap().writes.clone()
    }

    /// Returns the contents of all recorded requests.
    pub fn requests(&self) -> BTreeSet<String> {
        self.traffic.lock().unwrap().counts.keys().map(|request| request.content.clone()).collect()
    }

    /// Returns the faults of all recorded requests. The second occurrence of a request stands for all later ones.
    pub fn possible_faults(&self) -> Vec<Fault> {
        let mut faults = Vec::new();
        // Every cluster supports these.
        let mut seen_apis = BTreeSet::from([ApiKey::ApiVersions as i16, ApiKey::Metadata as i16]);
        for (request, counts) in &self.traffic.lock().unwrap().counts {
            let unanswered =
                Fault { failure: Failure::Unanswered, request: request.clone(), node: None, answered: 0 };
            let mut everywhere = vec![unanswered.clone()];
            if request.can_be_denied {
                everywhere.push(Fault { failure: Failure::Denied, ..unanswered.clone() });
            }

            if counts.values().any(|count| *count > 1) {
                faults.extend(everywhere.iter().map(|fault| Fault { answered: 1, ..fault.clone() }));
            }
            if counts.len() > 1 {
                faults.extend(counts.keys().map(|node| Fault { node: Some(*node), ..unanswered.clone() }));
            }
            if request.api.is_none_or(|api| seen_apis.insert(api)) {
                faults.push(Fault { failure: Failure::Unsupported, ..unanswered });
            }
            faults.extend(everywhere);
        }
        faults
    }
}

fn without_times(request: &RequestKind) -> String {
    static TIMES: LazyLock<Regex> = LazyLock::new(|| Regex::new("_ms: [0-9]+|[0-9]{13}").unwrap());
    TIMES.replace_all(&format!("{request:?}"), "").into_owned()
}

/// Returns the operation and the resource of each change in a request.
fn write_targets(seen: &Seen<'_>, request: &RequestKind) -> Vec<String> {
    let version = seen.header.api_version;
    let operations = operations_of(seen.header.api_key, version, seen.body);
    let Some(operation) = operations.first() else { return Vec::new() };

    let mut targets = Vec::new();
    request.visit_items(version, &mut |path| targets.push(format!("{operation} {path:?}")));
    if let RequestKind::DeleteAcls(deletion) = request {
        targets.extend(deletion.filters.iter().map(|filter| format!("{operation} {filter:?}")));
    }
    if targets.is_empty() {
        targets.push(format!("{operation} {:?}", request.own_resources(version)));
    }
    targets
}

fn deny(request: &RequestKind, code: ErrorCode, state: &FakeState) -> ResponseKind {
    let rejection = Rejection::new(code, "denied");
    // In version 0, Fetch and Metadata have errors only in their items, which is where a denial belongs.
    let mut response = request.refuse(&rejection).unwrap_or_else(|| request.refuse_with_items(&rejection, 0));

    if let ResponseKind::Metadata(metadata) = &mut response {
        metadata.cluster_id = state.cluster_id.map(StrBytes::from_static_str);
        metadata.controller_id = BrokerId(state.controller);
        for (id, address) in &state.brokers {
            let broker = MetadataResponseBroker::default().with_node_id(BrokerId(*id));
            let host = StrBytes::from_string(address.ip().to_string());
            metadata.brokers.push(broker.with_host(host).with_port(address.port().into()));
        }
    }
    response
}

/// Returns the error with which Kafka denies a request, or `None` if the request needs no right.
fn denial_code(request: &RequestKind) -> Option<ErrorCode> {
    use RequestKind as R;
    const TOPIC_RESOURCE: i8 = 2;
    const GROUP_KEY: i8 = 0;

    Some(match request {
        R::ApiVersions(_) | R::DescribeCluster(_) => return None,
        R::Metadata(asked) if asked.topics.as_ref().is_none_or(Vec::is_empty) => return None,
        R::DescribeConfigs(asked)
            if asked.resources.iter().all(|one| one.resource_type == TOPIC_RESOURCE) =>
        {
            ErrorCode::TOPIC_AUTHORIZATION_FAILED
        }
        R::Metadata(_)
        | R::Produce(_)
        | R::Fetch(_)
        | R::ListOffsets(_)
        | R::DescribeProducers(_)
        | R::CreateTopics(_)
        | R::DeleteTopics(_)
        | R::DeleteRecords(_)
        | R::CreatePartitions(_) => ErrorCode::TOPIC_AUTHORIZATION_FAILED,
        R::FindCoordinator(asked) if asked.key_type == GROUP_KEY => ErrorCode::GROUP_AUTHORIZATION_FAILED,
        R::OffsetFetch(_)
        | R::OffsetCommit(_)
        | R::OffsetDelete(_)
        | R::DescribeGroups(_)
        | R::StreamsGroupDescribe(_)
        | R::DeleteGroups(_)
        | R::LeaveGroup(_) => ErrorCode::GROUP_AUTHORIZATION_FAILED,
        R::FindCoordinator(_) | R::DescribeTransactions(_) => {
            ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED
        }
        _ => ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
    })
}
