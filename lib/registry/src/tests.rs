//! The client against scripted servers that are slow, broken or demand a login.

mod vendors;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use kr_client::Options;
use kr_client::safety::Guard;
use kr_schema::{Level, SchemaId};
use serde_json::json;

use crate::{Deleted, ErrorKind, Listing, Registry};

/// Server on a free port. Its thread ends with the tests.
struct Scripted {
    url: String,
    /// Method and path of each request, with its headers for the login, and its body after a line end.
    requests: Arc<Mutex<Vec<String>>>,
    connections: Arc<AtomicUsize>,
}

impl Scripted {
    /// Starts a server that answers with a status and a body, or never for the status 0.
    fn start(answer: impl Fn(&str) -> (u16, String) + Send + Sync + 'static) -> Self {
        Self::closing_after(usize::MAX, answer)
    }

    /// Starts a server that closes each connection without notice after this number of requests.
    fn closing_after(count: usize, answer: impl Fn(&str) -> (u16, String) + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = Self { url, requests: Arc::default(), connections: Arc::default() };
        let (requests, connections, answer) =
            (server.requests.clone(), server.connections.clone(), Arc::new(answer));
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                connections.fetch_add(1, Ordering::Relaxed);
                let (requests, answer) = (Arc::clone(&requests), Arc::clone(&answer));
                std::thread::spawn(move || {
                    let mut reader = BufReader::new(&stream);
                    for request in std::iter::from_fn(|| read_request(&mut reader)).take(count) {
                        let (status, body) = answer(&request);
                        requests.lock().unwrap().push(request);
                        let response =
                            format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len());
                        if status != 0 {
                            _ = (&stream).write_all(response.as_bytes());
                        }
                    }
                });
            }
        });
        server
    }

    fn always(status: u16, body: &'static str) -> Self {
        Self::start(move |_| (status, body.to_owned()))
    }

    fn requests(&self) -> Vec<String> {
        self.requests.lock().unwrap().clone()
    }
}

fn read_request(reader: &mut BufReader<&TcpStream>) -> Option<String> {
    let (mut request, mut length) = (String::new(), 0);
    for line in reader.lines().map_while(Result::ok).take_while(|line| !line.is_empty()) {
        let login =
            ["authorization:", "confluent-identity-pool-id:"].iter().find_map(|name| line.strip_prefix(name));
        request.extend(line.strip_suffix(" HTTP/1.1").or(login));
        length = line.strip_prefix("content-length: ").map_or(length, |length| length.parse().unwrap());
    }
    if length > 0 {
        request.push('\n');
        reader.take(length).read_to_string(&mut request).ok()?;
    }
    (!request.is_empty()).then_some(request)
}

fn options(urls: &str, properties: &str) -> Options {
    let mut options = Options::unguarded();
    for (key, value) in
        properties.split(' ').filter_map(|pair| pair.split_once('=')).chain([("schema.registry.url", urls)])
    {
        options.set_property(key, value).unwrap();
    }
    options
}

fn client(urls: &str, properties: &str) -> Registry {
    Registry::new(&options(urls, properties)).unwrap().unwrap()
}

/// Returns the body for a record that has a field of each referenced type.
fn record(name: &str, referenced: &[&str]) -> (u16, String) {
    let fields: Vec<_> = referenced.iter().map(|to| json!({ "name": to, "type": to })).collect();
    let references: Vec<_> = referenced
        .iter()
        .map(|to| json!({ "name": to, "subject": format!("s/{to}"), "version": 1 }))
        .collect();
    let schema = json!({ "type": "record", "name": name, "fields": fields }).to_string();
    (200, json!({ "schema": schema, "references": references }).to_string())
}

#[tokio::test]
async fn each_schema_and_each_unknown_id_is_requested_once() {
    let server = Scripted::start(|request| match request.strip_prefix("GET /base").unwrap() {
        "/schemas/ids/1" | "/schemas/ids/2" => record("Top", &["A", "B"]),
        "/subjects/s%2FA/versions/1?deleted=true" => record("A", &["C"]),
        "/subjects/s%2FB/versions/1?deleted=true" => record("B", &["C"]),
        "/subjects/s%2FC/versions/1?deleted=true" => record("C", &["A"]),
        _ => (404, r#"{"error_code":40403,"message":"Schema not found"}"#.to_owned()),
    });
    let registry = client(&format!("{}/base/", server.url), "");
    for id in [1, 2, 3, 1, 2, 3] {
        let (one, other) = tokio::join!(
            registry.schema(SchemaId::Number(id), None),
            registry.schema(SchemaId::Number(id), None)
        );
        assert_eq!((one.is_ok(), other.is_err_and(|error| error.is_not_found())), (id != 3, id == 3));
    }
    let requests: Vec<String> =
        server.requests().iter().map(|request| request.replace("/versions/1?deleted=true", "")).collect();
    let names: Vec<&str> = requests.iter().filter_map(|request| request.rsplit('/').next()).collect();
    assert_eq!(names, ["1", "s%2FA", "s%2FC", "s%2FB", "2", "3"]);
}

#[tokio::test]
async fn endless_chain_of_references_is_refused() {
    let count = AtomicUsize::new(0);
    let server =
        Scripted::start(move |_| record("T", &[&format!("T{}", count.fetch_add(1, Ordering::Relaxed))]));
    let error = client(&server.url, "").schema(SchemaId::Number(1), None).await.unwrap_err();
    assert!(error.to_string().starts_with("the schema refers to more than 256 others"), "{error}");
}

#[tokio::test]
async fn next_url_is_used_and_kept_when_one_hangs_or_fails() {
    let servers = [Scripted::always(0, ""), Scripted::always(503, "<html>"), Scripted::always(200, "[]")];
    let urls: Vec<&str> = servers.iter().map(|server| server.url.as_str()).collect();
    let registry = client(&urls.join(","), "request.timeout.ms=300");
    for _ in 0..2 {
        assert_eq!(registry.subjects(Deleted::Hidden).await, Ok(Listing::default()));
    }
    assert!(servers[0].requests().len() <= 1 && servers[1].requests().len() <= 1);
}

#[tokio::test]
async fn after_a_timeout_other_ids_fail_without_a_request() {
    let server = Scripted::always(0, "");
    let registry = client(&server.url, "default.api.timeout.ms=200");
    let error = registry.schema(SchemaId::Number(1), None).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        format!("cannot get schema 1: the schema registry {} did not respond within 200ms", server.url)
    );
    assert_eq!(registry.schema(SchemaId::Number(2), None).await.unwrap_err(), error);
}

#[tokio::test]
async fn each_kind_of_answer_has_its_kind_of_error() {
    for (status, body, kind, requests) in [
        (500, r#"{"error_code":50001,"message":"store"}"#, ErrorKind::Failing, 4),
        (401, "", ErrorKind::NotAuthenticated, 1),
        (403, r#"{"error_code":40301,"message":"denied"}"#, ErrorKind::Forbidden, 1),
        (404, "<html>", ErrorKind::Rejected(404), 1),
        (422, r#"{"error_code":42208,"message":"subject"}"#, ErrorKind::Rejected(42208), 1),
        (302, "", ErrorKind::InvalidResponse, 1),
        (200, "<html>", ErrorKind::InvalidResponse, 1),
        (200, "{}", ErrorKind::InvalidResponse, 1),
    ] {
        let server = Scripted::always(status, body);
        let error =
            client(&server.url.replace("//", "//u:geheim@"), "").subjects(Deleted::Hidden).await.unwrap_err();
        assert_eq!((error.kind(), server.requests().len()), (kind, requests), "{error}");
        assert!(!format!("{error:?}").contains("geheim"), "{error:?}");
    }
}

#[tokio::test]
async fn login_of_the_brokers_is_sent_only_after_a_demand() {
    let server =
        Scripted::start(|request| (if request.contains("Basic") { 200 } else { 401 }, "[]".to_owned()));
    let registry = client(
        &server.url,
        "security.protocol=SASL_PLAINTEXT sasl.mechanism=PLAIN sasl.username=a sasl.password=b",
    );
    for _ in 0..2 {
        registry.subjects(Deleted::Hidden).await.unwrap();
    }
    assert_eq!(server.requests(), ["GET /subjects", "GET /subjects Basic YTpi", "GET /subjects Basic YTpi"]);
}

#[tokio::test]
async fn deletion_needs_consent_and_is_never_repeated() {
    let server = Scripted::always(504, "");
    let options =
        Options { guard: Arc::new(Guard::strict(false)), ..options(&server.url, "bearer.auth.token=t") };
    let registry = Registry::new(&options).unwrap().unwrap();
    assert_eq!(registry.delete("a", None, false).await.unwrap_err().kind(), ErrorKind::Refused);
    registry.guard().consent(kr_client::safety::Operation::SCHEMA_DELETE);
    assert!(registry.delete("a", None, false).await.unwrap_err().may_have_been_done());
    assert_eq!(server.requests(), ["DELETE /subjects/a Bearer t"]);
}

#[tokio::test]
async fn rejection_after_a_lost_response_leaves_the_outcome_of_a_change_unknown() {
    let rejecting_after = |first_status: u16| {
        let attempts = AtomicUsize::new(0);
        Scripted::start(move |_| match attempts.fetch_add(1, Ordering::Relaxed) {
            0 => (first_status, String::new()),
            _ => (422, json!({ "error_code": 42203, "message": "no" }).to_string()),
        })
    };

    for (first_status, is_unknown) in [(504, true), (429, false)] {
        let server = rejecting_after(first_status);
        let error = client(&server.url, "").set_level(None, Some(Level::Full)).await.unwrap_err();
        assert_eq!((error.kind(), error.may_have_been_done()), (ErrorKind::Rejected(42203), is_unknown));
    }

    let server = rejecting_after(504);
    assert!(!client(&server.url, "").subjects(Deleted::Hidden).await.unwrap_err().may_have_been_done());
}

#[tokio::test]
async fn reads_share_a_connection_and_survive_its_end() {
    let server = Scripted::closing_after(3, |_| (200, "[]".to_owned()));
    let registry = client(&server.url, "");
    for _ in 0..6 {
        assert!(registry.probe().await[0].outcome.is_ok());
    }
    assert_eq!((server.connections.load(Ordering::Relaxed), server.requests().len()), (2, 6));
}

#[tokio::test]
async fn http_proxy_gets_whole_urls_and_is_asked_to_connect_for_tls() {
    let proxy =
        Scripted::start(|request| (if request.starts_with("GET") { 200 } else { 403 }, "[]".to_owned()));
    let port = proxy.url.rsplit(':').next().unwrap();
    let properties = format!("schema.registry.proxy.host=127.0.0.1 schema.registry.proxy.port={port}");
    let probes = client("http://r.invalid:81,https://r.invalid", &properties).probe().await;
    assert_eq!(proxy.requests(), ["GET http://r.invalid:81/subjects?limit=1", "CONNECT r.invalid:443"]);
    assert!(probes[0].outcome.is_ok());
    assert!(
        probes[1].outcome.as_ref().unwrap_err().to_string().ends_with(&format!("{port}: it answered 403 X"))
    );
}

#[tokio::test]
async fn inherited_token_has_the_pool_of_the_brokers_and_the_scope_of_the_registry() {
    let server = Scripted::start(|request| {
        (200, if request.starts_with("POST") { r#"{"access_token":"a.b.c"}"# } else { "[]" }.to_owned())
    });
    let mut options = options(
        &server.url,
        &format!(
            "sasl.oauthbearer.token.endpoint.url={}/token bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT \
            bearer.auth.scope=schemas",
            server.url
        ),
    );
    let entry = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId=a clientSecret=b \
        scope=brokers extension_identityPoolId=pool;";
    options.set_property("sasl.jaas.config", entry).unwrap();
    Registry::new(&options).unwrap().unwrap().subjects(Deleted::Hidden).await.unwrap();
    let requests = server.requests();
    assert!(requests[0].contains("scope=schemas"), "{requests:?}");
    assert_eq!(requests[1], "GET /subjects pool Bearer a.b.c");
}

#[tokio::test]
async fn rejected_password_is_not_repeated_but_one_without_rights_is() {
    for (status, kind, requests) in [(401, ErrorKind::NotAuthenticated, 1), (403, ErrorKind::Forbidden, 3)] {
        let server = Scripted::always(status, "");
        let options = options(&server.url, "basic.auth.user.info=me:secret");
        for _ in 0..3 {
            let registry = Registry::new(&options).unwrap().unwrap();
            assert_eq!(registry.schema(SchemaId::Number(1), None).await.unwrap_err().kind(), kind);
        }
        assert_eq!(server.requests().len(), requests);
    }
}
