//! Tests of SASL authentication and its error messages.

use kr_client::ErrorClass;

use super::authority::{Authority, file};
use super::proxy::{PASSWORD, Proxy, Requirements, TokenEndpoint, USER, token};
use super::{FakeCluster, connect_and_list, connect_error, options};

const ALL: &[&str] = &["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];

pub fn requirements(sasl: &[&'static str]) -> Requirements {
    Requirements { sasl: sasl.to_vec(), ..Requirements::default() }
}

pub fn credentials<'a>(mechanism: &'a str, password: &'a str) -> Vec<(&'a str, &'a str)> {
    vec![
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", mechanism),
        ("sasl.username", USER),
        ("sasl.password", password),
    ]
}

#[tokio::test]
async fn each_mechanism_accepts_only_the_correct_password() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(ALL)).await;
    for mechanism in ALL {
        connect_and_list(options(&proxy, &credentials(mechanism, PASSWORD))).await.unwrap();
        let (class, message) = connect_error(options(&proxy, &credentials(mechanism, "falsch"))).await;
        assert_eq!(class, ErrorClass::Denied, "{message}");
        assert!(message.starts_with(&format!("SASL {mechanism}: authentication failed: ")), "{message}");
        assert!(!message.contains("falsch"), "{message}");
    }
}

/// API versions are requested before authentication and not again afterwards.
#[tokio::test]
async fn api_versions_are_asked_for_once() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(ALL)).await;
    kr_client::Client::connect(options(&proxy, &credentials("PLAIN", PASSWORD))).await.unwrap();
    assert_eq!(cluster.requests(), [(1, 18, 4), (1, 3, 7)]);
}

#[tokio::test]
async fn sasl_works_over_tls() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let tls = Some(authority.issue("broker", &["127.0.0.1"]).server(None));
    let proxy = Proxy::start(&cluster, Requirements { tls, ..requirements(ALL) }).await;
    let ca = authority.pem();
    let jaas = "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"audit\" password=\"geheim\";";
    let properties = [
        ("security.protocol", "SASL_SSL"),
        ("sasl.mechanism", "SCRAM-SHA-512"),
        ("sasl.jaas.config", jaas),
        ("ssl.ca.pem", ca.as_str()),
    ];
    connect_and_list(options(&proxy, &properties)).await.unwrap();
}

#[tokio::test]
async fn error_lists_the_mechanisms_of_the_broker() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["GSSAPI", "SCRAM-SHA-512"])).await;
    let (class, message) = connect_error(options(&proxy, &credentials("PLAIN", PASSWORD))).await;
    assert_eq!(class, ErrorClass::Denied);
    assert_eq!(message, "SASL: the broker does not support PLAIN; it supports GSSAPI, SCRAM-SHA-512");
}

#[tokio::test]
async fn listener_that_requires_sasl_is_detected() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(ALL)).await;
    let (class, message) = connect_error(options(&proxy, &[])).await;
    assert_eq!(class, ErrorClass::Denied);
    assert_eq!(message, "the broker closed the connection at the first request that requires authentication");
}

#[tokio::test]
async fn a_broker_that_asks_for_too_many_iterations_is_refused_at_once() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, Requirements { iterations: u32::MAX, ..requirements(ALL) }).await;
    let (_, message) = connect_error(options(&proxy, &credentials("SCRAM-SHA-256", PASSWORD))).await;
    assert_eq!(message, "SASL SCRAM-SHA-256: the broker requests more than a million iterations");
}

/// KIP-368: a connection is not used after its session expires.
#[tokio::test]
async fn client_authenticates_again_when_its_session_expires() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, Requirements { lifetime_ms: 1, ..requirements(ALL) }).await;
    let client = connect_and_list(options(&proxy, &credentials("PLAIN", PASSWORD))).await.unwrap();
    let before = proxy.count();
    client.list_topics().await.unwrap();
    assert!(proxy.count() > before);

    let lasting = Proxy::start(&cluster, Requirements { lifetime_ms: 3_600_000, ..requirements(ALL) }).await;
    let client = connect_and_list(options(&lasting, &credentials("PLAIN", PASSWORD))).await.unwrap();
    client.list_topics().await.unwrap();
    assert_eq!(lasting.count(), 1);
}

pub fn oauth(url: &str) -> Vec<(&str, &str)> {
    vec![
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "OAUTHBEARER"),
        ("sasl.oauthbearer.token.endpoint.url", url),
        (
            "sasl.jaas.config",
            "OAuthBearerLoginModule required clientId=\"me\" clientSecret=\"geheim\" scope=\"kafka all\";",
        ),
    ]
}

#[tokio::test]
async fn oauth_token_is_shared_by_all_connections() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["OAUTHBEARER"])).await;
    let (authority, own) = (Authority::new("IdP CA"), token("me", 3600));
    for is_https in [false, true] {
        let tls = is_https.then(|| authority.issue("idp", &["127.0.0.1"]).server(None));
        let answer = format!("{{\"access_token\":\"{own}\",\"expires_in\":3600}}");
        let endpoint = TokenEndpoint::start(tls, "200 OK", answer).await;
        let scheme = if is_https { "https" } else { "http" };
        let url = format!("{scheme}://{}/oauth/token?x=1", endpoint.address);
        let ca = authority.pem();
        let mut properties = oauth(&url);
        properties.push(("https.ca.pem", &ca));
        let options = options(&proxy, &properties);
        connect_and_list(options.clone()).await.unwrap();
        connect_and_list(options).await.unwrap();
        let requests = endpoint.requests.lock().unwrap();
        assert_eq!(requests.len(), 1, "{requests:?}");
        let request = &requests[0];
        assert!(request.starts_with("POST /oauth/token?x=1 HTTP/1.1\r\n"), "{request}");
        assert!(request.to_lowercase().contains("authorization: basic bwu6z2vozwlt\r\n"), "{request}");
        // As in Java, only `sasl.oauthbearer.header.urlencode` encodes the scope.
        assert!(request.ends_with("grant_type=client_credentials&scope=kafka all"), "{request}");
        assert!(proxy.messages.lock().unwrap().last().unwrap().contains(&own));
    }
}

/// KIP-1139: the assertion is exchanged for a token. KIP-1258: it replaces the client secret.
#[tokio::test]
async fn signed_assertion_is_exchanged_for_a_token() {
    const RETRIEVER: &str = "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever";
    const GRANT: &str = "grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer&assertion=";
    const INSTEAD: &str = "client_assertion_type=\
                           urn%3Aietf%3Aparams%3Aoauth%3Aclient-assertion-type%3Ajwt-bearer&client_assertion=";
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["OAUTHBEARER"])).await;
    let key = file(&rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem());
    let key = key.path().display().to_string();
    for (retriever, start, end) in
        [(RETRIEVER, GRANT, "&scope=kafka"), ("", INSTEAD, "&grant_type=client_credentials&scope=kafka")]
    {
        let answer = format!("{{\"access_token\":\"{}\"}}", token("me", 3600));
        let endpoint = TokenEndpoint::start(None, "200 OK", answer).await;
        let url = format!("http://{}/", endpoint.address);
        let properties = [
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "OAUTHBEARER"),
            ("sasl.oauthbearer.token.endpoint.url", url.as_str()),
            ("sasl.oauthbearer.jwt.retriever.class", retriever),
            ("sasl.oauthbearer.assertion.private.key.file", key.as_str()),
            ("sasl.oauthbearer.assertion.algorithm", "ES256"),
            ("sasl.oauthbearer.assertion.claim.iss", "me"),
            ("sasl.oauthbearer.scope", "kafka"),
        ];
        connect_and_list(options(&proxy, &properties)).await.unwrap();
        let requests = endpoint.requests.lock().unwrap();
        let (head, sent) = requests[0].split_once("\r\n\r\n").unwrap();
        assert!(!head.to_lowercase().contains("authorization"), "{head}");
        assert!(sent.starts_with(start) && sent.ends_with(end), "{sent}");
    }
}

#[tokio::test]
async fn token_is_refreshed_before_it_expires() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["OAUTHBEARER"])).await;
    let answer = format!("{{\"access_token\":\"{}\"}}", token("me", 5));
    let endpoint = TokenEndpoint::start(None, "200 OK", answer).await;
    let options = options(&proxy, &oauth(&format!("http://{}/", endpoint.address)));
    connect_and_list(options.clone()).await.unwrap();
    connect_and_list(options).await.unwrap();
    assert_eq!(endpoint.requests.lock().unwrap().len(), 2);
}

#[tokio::test]
async fn rejection_by_the_token_endpoint_is_reported() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["OAUTHBEARER"])).await;
    let answer = "{\"error\":\"invalid_client\"}".to_owned();
    let endpoint = TokenEndpoint::start(None, "401 Unauthorized", answer).await;
    let url = format!("http://{}/", endpoint.address);
    let (class, message) = connect_error(options(&proxy, &oauth(&url))).await;
    assert_eq!(class, ErrorClass::Denied);
    assert_eq!(
        message,
        format!(
            "OAUTHBEARER: cannot get a token from {url}: the response is 401 Unauthorized: invalid_client"
        )
    );
}

#[tokio::test]
async fn token_request_is_repeated_after_a_temporary_failure() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["OAUTHBEARER"])).await;
    let answer = format!("{{\"access_token\":\"{}\"}}", token("me", 3600));
    let statuses = vec!["503 Service Unavailable", "429 Too Many Requests", "200 OK"];
    let endpoint = TokenEndpoint::start_with(None, statuses, answer).await;
    connect_and_list(options(&proxy, &oauth(&format!("http://{}/", endpoint.address)))).await.unwrap();
    assert_eq!(endpoint.requests.lock().unwrap().len(), 3);
}

#[tokio::test]
async fn token_endpoint_is_verified_with_the_trust_store_of_the_login_module() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, requirements(&["OAUTHBEARER"])).await;
    let authority = Authority::new("IdP CA");
    let tls = authority.issue("idp", &["127.0.0.1"]).server(None);
    let answer = format!("{{\"access_token\":\"{}\"}}", token("me", 3600));
    let endpoint = TokenEndpoint::start(Some(tls), "200 OK", answer).await;
    let url = format!("https://{}/", endpoint.address);
    let trusting = |file: &tempfile::NamedTempFile| {
        let line =
            format!("OAuthBearerLoginModule required ssl.truststore.location='{}';", file.path().display());
        options(&proxy, &[oauth(&url), vec![("sasl.jaas.config", line.as_str())]].concat())
    };
    let (right, wrong) = (authority.file(), Authority::new("Other CA").file());
    connect_and_list(trusting(&right)).await.unwrap();
    let (_, message) = connect_error(trusting(&wrong)).await;
    assert!(message.contains("the token endpoint's certificate \"CN=idp\" is issued by"), "{message}");
}

#[tokio::test]
async fn token_rejected_by_the_broker_is_reported() {
    let cluster = FakeCluster::start(1);
    let proxy =
        Proxy::start(&cluster, Requirements { tokens: vec!["good"], ..requirements(&["OAUTHBEARER"]) }).await;
    let properties = |token| {
        [
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "OAUTHBEARER"),
            ("sasl.oauthbearer.token.command", token),
            ("sasl.oauthbearer.extensions", "pool=x"),
        ]
    };
    connect_and_list(options(&proxy, &properties("echo good"))).await.unwrap();
    assert_eq!(proxy.messages.lock().unwrap()[0], "n,,\u{1}auth=Bearer good\u{1}pool=x\u{1}\u{1}");
    let (class, message) = connect_error(options(&proxy, &properties("echo bad"))).await;
    assert_eq!(class, ErrorClass::Denied);
    assert!(message.contains("authentication failed") && message.contains("invalid_token"), "{message}");
}
