//! Applies the fault rules to the requests of the schema registry, and passes them to the traces.

use std::sync::Arc;
use std::time::Duration;

use kr_node::{FaultAction, FaultRules, Level, RegistryRequest, RequestOutcome};
use kr_registry_server::http::{Request, Response};
use kr_registry_server::{Exchange, Middleware, error_response};
use kr_server::Clock;
use kr_traffic::{RefusalCount, RequestError, TraceFault, TraceLine};
use kr_wire::time::Now;
use serde_json::{Value, json};

use super::Traffic;
use crate::cluster_dir::ClusterDir;
use crate::logs;
use crate::names::SUPERVISOR;

/// Pause between two checks whether a rule still holds a request.
const RULE_POLL: Duration = Duration::from_millis(20);

/// Maximum size of a body that a line of a trace contains.
const BODY_MAX_BYTES: usize = 1 << 20;

/// Parts of the cluster that see the requests of the registry.
pub(crate) struct RegistryTraffic {
    pub(crate) rules: FaultRules,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) cluster_dir: ClusterDir,
}

impl RegistryTraffic {
    pub(crate) fn into_middleware(self) -> Middleware {
        let shared = Arc::new(self);
        Box::new(move |exchange| Box::pin(Arc::clone(&shared).serve(exchange)))
    }

    /// Answers a request, subject to the fault rules that hit it. `None` closes the connection without a response.
    async fn serve(self: Arc<Self>, exchange: Exchange<'_>) -> Option<Response> {
        let mut open = OpenRequest::new(&exchange, &self.traffic);
        if !exchange.is_refused {
            open.hits = self.rules.fire_for_registry(&open.selected(), open.received.mono);
        }
        for (rule, action) in &open.hits {
            let message = format!("fault rule {rule} ({action}) hits {:?} of {}", open.line, open.address);
            logs::sink(&self.cluster_dir, SUPERVISOR)(Level::Info, &message);
        }

        let deciding_fault =
            open.hits.iter().copied().find(|(_, action)| !matches!(action, FaultAction::Delay { .. }));
        let response = match deciding_fault {
            Some((_, FaultAction::RegistryError(code))) => {
                Some(error_response(code, "Error injected by a fault rule"))
            }
            Some((_, FaultAction::CloseBefore)) => None,
            Some((rule, FaultAction::Silence)) => {
                open.outcome = RequestOutcome::Silenced;
                wait_while(|| self.rules.lasts(rule, Clock::now().mono)).await;
                return None;
            }
            // The only other action that the registry supports closes the connection after the work.
            Some(_) => {
                exchange.answer.await;
                None
            }
            None => Some(exchange.answer.await),
        };

        // A delay ends early if its rule is removed.
        for (rule, action) in &open.hits {
            if let FaultAction::Delay { ms } = action {
                let removed = wait_while(|| self.rules.contains(*rule));
                let _ = tokio::time::timeout(Duration::from_millis(*ms), removed).await;
            }
        }

        // `open` passes these fields to the traces when it is dropped.
        open.outcome =
            if response.is_some() { RequestOutcome::Answered } else { RequestOutcome::ClosedByNode };
        open.response =
            response.as_ref().map(|response| (response.status().as_u16(), response.body().clone()));
        response
    }
}

async fn wait_while(holds: impl Fn() -> bool) {
    while holds() {
        tokio::time::sleep(RULE_POLL).await;
    }
}

/// Request that has not ended. Dropping it reports it, so the trace also shows a client that has left.
struct OpenRequest<'a> {
    traffic: &'a Traffic,
    request: &'a Request,
    line: String,
    client_id: Option<String>,
    user: Option<String>,
    address: String,
    received: Now,
    hits: Vec<(u64, FaultAction)>,
    outcome: RequestOutcome,
    /// Status and body.
    response: Option<(u16, String)>,
}

impl<'a> OpenRequest<'a> {
    fn new(exchange: &Exchange<'a>, traffic: &'a Traffic) -> Self {
        Self {
            traffic,
            request: exchange.request,
            line: exchange.line(),
            client_id: exchange.software().map(str::to_owned),
            user: exchange.user.clone(),
            address: exchange.address().to_string(),
            received: Clock::now(),
            hits: Vec::new(),
            outcome: RequestOutcome::ClosedByClient,
            response: None,
        }
    }

    fn selected(&self) -> RegistryRequest<'_> {
        let client_id = self.client_id.as_deref().unwrap_or_default();
        RegistryRequest { line: &self.line, client_id, user: self.user.as_deref() }
    }

    /// Describes the request, with both bodies if `with_messages` is set. Its headers are left out, because they have the
    /// credentials.
    fn trace_line(&self, with_messages: bool) -> TraceLine {
        let request = self.request;
        let response = self.response.as_ref();
        let response_body = response.map(|(_, text)| body(text.as_bytes())).unwrap_or_default();

        let mut request_message = Value::Null;
        let mut response_message = Value::Null;
        if with_messages {
            request_message = json!({
                "method": request.method().as_str(),
                "path": request.uri().path(),
                "query": request.uri().query(),
                "body": body(request.body()),
            });
            if let Some((status, _)) = response {
                response_message = json!({ "status": status, "body": response_body });
            }
        }

        TraceLine {
            timestamp_ms: self.received.wall_ms,
            node: TraceLine::REGISTRY_NODE,
            client_id: self.client_id.clone(),
            user: self.user.clone(),
            address: self.address.clone(),
            api: Some("SchemaRegistry".to_owned()),
            version: None,
            correlation_id: None,
            summary: self.summary(&response_body),
            outcome: self.outcome,
            reason: None,
            errors: self.error(&response_body).into_iter().collect(),
            faults: self
                .hits
                .iter()
                .map(|(rule, action)| TraceFault { rule: *rule, action: action.to_string() })
                .collect(),
            duration_ms: (Clock::now().mono - self.received.mono).as_micros() as f64 / 1000.0,
            request_bytes: request.body().len(),
            response_bytes: response.map_or(0, |(_, text)| text.len()),
            request: request_message,
            response: response_message,
        }
    }

    /// Returns the request line with its query, followed by the status and by the id and version in the response.
    fn summary(&self, response_body: &Value) -> String {
        let mut summary = self.line.clone();
        if let Some(query) = self.request.uri().query() {
            summary += &format!("?{query}");
        }
        if let Some((status, _)) = &self.response {
            summary += &format!(" -> {status}");
        }
        for name in ["id", "version"] {
            if let Some(number) = response_body[name].as_i64() {
                summary += &format!(", {name} {number}");
            }
        }
        summary
    }

    /// Returns the error in the response, with the rule that has injected it.
    fn error(&self, response_body: &Value) -> Option<RequestError> {
        let (status, _) = self.response.as_ref().filter(|(status, _)| *status >= 400)?;
        let injecting_hit =
            self.hits.iter().find(|(_, action)| matches!(action, FaultAction::RegistryError(_)));
        let message = response_body["message"].as_str();
        Some(RequestError {
            name: format!("HTTP_{status}"),
            code: i16::try_from(*status).unwrap_or_default(),
            item: None,
            message: message.map(|text| format!("{text} (error {})", response_body["error_code"])),
            rule: injecting_hit.map(|(rule, _)| *rule),
        })
    }

    /// Returns the refusal of the request, unless clients retry it, or have only asked if something exists.
    fn refusal(&self) -> Option<RefusalCount> {
        /// Codes for a subject or a schema that a serializer needs.
        const MISSING: [i64; 2] = [40401, 40403];

        let (status, text) = self.response.as_ref().filter(|(status, _)| (400..500).contains(status))?;
        let response_body = body(text.as_bytes());
        let is_of_kr =
            self.client_id.as_deref().is_some_and(|software| software == "kr" || software.starts_with("kr-"));
        let is_missing = response_body["error_code"].as_i64().is_some_and(|code| MISSING.contains(&code));
        if [408, 429].contains(status) || *status == 404 && (is_of_kr || !is_missing) {
            return None;
        }

        Some(RefusalCount {
            api: "SchemaRegistry".to_owned(),
            resource: Some(self.line.clone()),
            error: self.error(&response_body)?,
            user: self.user.clone(),
            is_retriable: false,
            count: 1,
        })
    }
}

impl Drop for OpenRequest<'_> {
    fn drop(&mut self) {
        self.traffic.with_tally(|tally| self.refusal().into_iter().for_each(|refusal| tally.count(refusal)));
        let is_plain =
            self.hits.is_empty() && self.response.as_ref().is_some_and(|(status, _)| *status < 400);
        self.traffic.offer_line(self.received.mono, |options| {
            let is_shown =
                !(options.only_errors && is_plain) && options.selector.matches_registry(&self.selected());
            is_shown.then(|| self.trace_line(options.with_messages))
        });
    }
}

/// Returns a body as JSON, or as text if it is not JSON. Returns null if it is empty or too large.
fn body(bytes: &[u8]) -> Value {
    if bytes.is_empty() || bytes.len() > BODY_MAX_BYTES {
        return Value::Null;
    }
    serde_json::from_slice(bytes).unwrap_or_else(|_| String::from_utf8_lossy(bytes).into())
}
