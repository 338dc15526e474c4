//! Tests of TLS certificate verification and its error messages.

use kr_client::ErrorClass;

use super::authority::{Authority, file, self_signed};
use super::proxy::{Proxy, Requirements};
use super::{FakeCluster, connect_and_list, connect_error, options, options_for};

const HOSTS: &[&str] = &["localhost", "127.0.0.1"];

fn requirements(tls: std::sync::Arc<rustls::ServerConfig>) -> Requirements {
    Requirements { tls: Some(tls), ..Requirements::default() }
}

#[tokio::test]
async fn certificate_from_a_trusted_authority_is_accepted() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy = Proxy::start(&cluster, requirements(authority.issue("broker", HOSTS).server(None))).await;
    let ca = authority.file();
    let location = ca.path().display().to_string();
    for (key, value) in [
        ("ssl.truststore.location", location.as_str()),
        ("ssl.ca.location", location.as_str()),
        ("ssl.truststore.certificates", &authority.pem().replace('\n', " ")),
        ("enable.ssl.certificate.verification", "false"),
    ] {
        connect_and_list(options(&proxy, &[("security.protocol", "SSL"), (key, value)])).await.unwrap();
    }
}

#[tokio::test]
async fn unknown_authority_is_named_with_the_trust_store() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy = Proxy::start(&cluster, requirements(authority.issue("broker", HOSTS).server(None))).await;
    let other = Authority::new("Other CA").file();
    let location = other.path().display().to_string();
    let properties = [("security.protocol", "SSL"), ("ssl.truststore.location", location.as_str())];
    let (class, message) = connect_error(options(&proxy, &properties)).await;
    assert_eq!(class, ErrorClass::Unreachable);
    assert_eq!(
        message,
        format!(
            "TLS: the broker's certificate \"CN=broker\" is issued by \"CN=Good CA\", \
            which is not in {location} (ssl.truststore.location)"
        )
    );
}

#[tokio::test]
async fn host_name_mismatch_is_reported_unless_verification_is_disabled() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let leaf = authority.issue("broker", &["kafka.example", "10.0.0.1"]);
    let proxy = Proxy::start(&cluster, requirements(leaf.server(None))).await;
    let ca = authority.file();
    let location = ca.path().display().to_string();
    let mut properties = vec![("security.protocol", "SSL"), ("ssl.truststore.location", location.as_str())];
    let (_, message) = connect_error(options(&proxy, &properties)).await;
    assert_eq!(
        message,
        "TLS: the broker's certificate is valid for kafka.example, 10.0.0.1, not for \"127.0.0.1\""
    );
    properties.push(("ssl.endpoint.identification.algorithm", ""));
    connect_and_list(options(&proxy, &properties)).await.unwrap();
    // The chain is still verified.
    let other = Authority::new("Other CA").file();
    let location = other.path().display().to_string();
    properties.push(("ssl.truststore.location", location.as_str()));
    let (_, message) = connect_error(options(&proxy, &properties)).await;
    assert!(message.contains("is issued by \"CN=Good CA\""), "{message}");
}

#[tokio::test]
async fn expired_certificate_is_named_with_its_date() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy =
        Proxy::start(&cluster, requirements(authority.issue_expired("old", HOSTS).server(None))).await;
    let pem = authority.pem();
    let properties = [("security.protocol", "SSL"), ("ssl.ca.pem", pem.as_str())];
    let (_, message) = connect_error(options(&proxy, &properties)).await;
    assert_eq!(message, "TLS: certificate \"CN=old\" of the broker expired on 2002-02-03");
}

/// Java and OpenSSL trust a certificate that is itself in the trust store.
#[tokio::test]
async fn certificate_in_the_trust_store_is_trusted_itself() {
    let cluster = FakeCluster::start(1);
    let leaf = self_signed("broker", HOSTS);
    let proxy = Proxy::start(&cluster, requirements(leaf.server(None))).await;
    let properties = [("security.protocol", "SSL"), ("ssl.ca.pem", leaf.pem.as_str())];
    connect_and_list(options(&proxy, &properties)).await.unwrap();
    let elsewhere = self_signed("broker", &["elsewhere"]);
    let proxy = Proxy::start(&cluster, requirements(elsewhere.server(None))).await;
    let properties = [("security.protocol", "SSL"), ("ssl.ca.pem", elsewhere.pem.as_str())];
    let (_, message) = connect_error(options(&proxy, &properties)).await;
    assert_eq!(message, "TLS: the broker's certificate is valid for elsewhere, not for \"127.0.0.1\"");
}

#[tokio::test]
async fn client_certificate_is_sent_when_required() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let server = authority.issue("broker", HOSTS).server(Some(&authority.der()));
    let proxy = Proxy::start(&cluster, requirements(server)).await;
    let ca = authority.pem();
    let base = [("security.protocol", "SSL"), ("ssl.ca.pem", ca.as_str())];

    let (class, message) = connect_error(options(&proxy, &base)).await;
    assert_eq!(class, ErrorClass::Denied);
    assert_eq!(
        message,
        "TLS: the broker rejected a client without a certificate (ssl.keystore.location is not set): the broker requires one"
    );

    let client = authority.issue("kr", &[]);
    let key = client.key.serialize_pem();
    let both = file(&format!("{}{key}", client.pem));
    let both = both.path().display().to_string();
    let keystore = [base[0], base[1], ("ssl.keystore.location", both.as_str())];
    connect_and_list(options(&proxy, &keystore)).await.unwrap();
    let texts =
        [base[0], base[1], ("ssl.certificate.pem", client.pem.as_str()), ("ssl.key.pem", key.as_str())];
    connect_and_list(options(&proxy, &texts)).await.unwrap();

    let stranger = Authority::new("Other CA").issue("stranger", &[]);
    let key = stranger.key.serialize_pem();
    let wrong =
        [base[0], base[1], ("ssl.certificate.pem", stranger.pem.as_str()), ("ssl.key.pem", key.as_str())];
    let (class, message) = connect_error(options(&proxy, &wrong)).await;
    assert_eq!(class, ErrorClass::Denied);
    assert!(
        message.starts_with("TLS: the broker rejected client certificate \"CN=stranger\" of ssl.key.pem"),
        "{message}"
    );
}

/// Java key stores and trust stores need no conversion.
#[tokio::test]
async fn java_key_and_trust_stores_are_read() {
    let dir = format!("{}/testdata/stores", env!("CARGO_MANIFEST_DIR"));
    let dir = std::path::Path::new(&dir);
    let pem = std::fs::read_to_string(dir.join("ca.pem")).unwrap();
    let clients = rustls_pki_types::pem::PemObject::from_pem_slice(pem.as_bytes()).unwrap();
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy =
        Proxy::start(&cluster, requirements(authority.issue("broker", HOSTS).server(Some(&clients)))).await;
    let ca = authority.pem();
    for (store, key_password) in
        [("client.p12", ""), ("client.jks", ""), ("client-key.jks", "keypass1"), ("openssl.p12", "")]
    {
        let store = dir.join(store).display().to_string();
        let mut properties = vec![
            ("security.protocol", "SSL"),
            ("ssl.ca.pem", ca.as_str()),
            ("ssl.keystore.location", store.as_str()),
            ("ssl.keystore.password", "changeit"),
        ];
        if !key_password.is_empty() {
            properties.push(("ssl.key.password", key_password));
        }
        connect_and_list(options(&proxy, &properties)).await.unwrap();
        properties.retain(|(key, _)| *key != "ssl.keystore.password");
        properties.push(("ssl.keystore.password", "wrong"));
        let (class, message) = connect_error(options(&proxy, &properties)).await;
        assert_eq!(class, ErrorClass::Caller);
        assert!(message.contains(&store) && message.contains("password is wrong"), "{message}");
    }
}

#[tokio::test]
async fn tls_to_a_plaintext_listener_is_detected() {
    let cluster = FakeCluster::start(1);
    let proxy = Proxy::start(&cluster, Requirements::default()).await;
    let ca = Authority::new("Good CA").pem();
    let (class, message) =
        connect_error(options(&proxy, &[("security.protocol", "SSL"), ("ssl.ca.pem", &ca)])).await;
    assert_eq!(class, ErrorClass::Unreachable);
    assert_eq!(message, "TLS: it did not respond with TLS (the connection was closed at the start of TLS)");
}

#[tokio::test]
async fn plaintext_to_a_tls_listener_is_detected() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy = Proxy::start(&cluster, requirements(authority.issue("broker", HOSTS).server(None))).await;
    let (class, message) = connect_error(options(&proxy, &[])).await;
    assert_eq!(class, ErrorClass::Unreachable);
    assert_eq!(message, "it responded with TLS, but security.protocol is PLAINTEXT");
}

#[tokio::test]
async fn handshake_with_an_unresponsive_listener_times_out() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let ca = Authority::new("Good CA").pem();
    let server = listener.local_addr().unwrap().to_string();
    let mut options = options_for(&server, &[("security.protocol", "SSL"), ("ssl.ca.pem", &ca)]);
    options.request_timeout = std::time::Duration::from_millis(100);
    let (_, message) = connect_error(options).await;
    assert_eq!(message, "the TLS handshake did not finish within 100ms");
}

#[tokio::test]
async fn old_tls_versions_can_be_disabled() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy = Proxy::start(&cluster, requirements(authority.issue("broker", HOSTS).server(None))).await;
    let ca = authority.pem();
    for (version, suite) in
        [("TLSv1.2", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"), ("TLSv1.3", "TLS_AES_256_GCM_SHA384")]
    {
        let properties = [
            ("security.protocol", "SSL"),
            ("ssl.ca.pem", ca.as_str()),
            ("ssl.enabled.protocols", version),
            ("ssl.cipher.suites", suite),
        ];
        let probe = kr_client::connection::probe::probe(
            &proxy.address.to_string().parse().unwrap(),
            &options(&proxy, &properties),
        )
        .await;
        let tls = probe.tls.unwrap_or_else(|| panic!("{:?}", probe.steps));
        assert_eq!(
            (tls.version.as_str(), tls.cipher_suite.replace("TLS13_", "TLS_").as_str()),
            (version, suite)
        );
        assert_eq!(tls.chain[0].subject, "CN=broker");
        assert_eq!(tls.chain[0].names, HOSTS);
    }
}

#[tokio::test]
async fn certificate_that_is_not_valid_yet_is_named_with_its_date() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy =
        Proxy::start(&cluster, requirements(authority.issue_not_yet_valid("new", HOSTS).server(None))).await;
    let pem = authority.pem();
    let properties = [("security.protocol", "SSL"), ("ssl.ca.pem", pem.as_str())];
    let (_, message) = connect_error(options(&proxy, &properties)).await;
    assert_eq!(message, "TLS: certificate \"CN=new\" of the broker is not valid before 4001-02-03");
}

#[tokio::test]
async fn recreated_authority_is_distinguished_from_an_unknown_one() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let proxy = Proxy::start(&cluster, requirements(authority.issue("broker", HOSTS).server(None))).await;
    let pem = Authority::new("Good CA").pem();
    let (_, message) =
        connect_error(options(&proxy, &[("security.protocol", "SSL"), ("ssl.ca.pem", &pem)])).await;
    assert_eq!(
        message,
        "TLS: the broker's certificate \"CN=broker\" is issued by \"CN=Good CA\", but not signed by the authority \
         with this name in ssl.ca.pem"
    );
}

#[tokio::test]
async fn tls_version_mismatch_is_reported() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let server = authority.issue("broker", HOSTS).server_of(&[&rustls::version::TLS12], None);
    let proxy = Proxy::start(&cluster, requirements(server)).await;
    let pem = authority.pem();
    let properties =
        [("security.protocol", "SSL"), ("ssl.ca.pem", pem.as_str()), ("ssl.enabled.protocols", "TLSv1.3")];
    let (_, message) = connect_error(options(&proxy, &properties)).await;
    assert_eq!(message, "TLS: the broker supports none of the enabled versions (TLSv1.3)");
}

/// Brokers close connections without a TLS close_notify alert.
#[tokio::test]
async fn missing_close_notify_is_reported_as_a_closed_connection() {
    let authority = Authority::new("Good CA");
    let acceptor = tokio_rustls::TlsAcceptor::from(authority.issue("broker", HOSTS).server(None));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let (mut stream, _) = acceptor.accept(stream).await.unwrap().into_inner();
            // Read the client's data, because it would otherwise get a connection reset.
            tokio::io::AsyncWriteExt::shutdown(&mut stream).await.unwrap();
            tokio::spawn(async move { tokio::io::copy(&mut stream, &mut tokio::io::sink()).await });
        }
    });
    let pem = authority.pem();
    let ssl = [("security.protocol", "SSL"), ("ssl.ca.pem", pem.as_str())];
    let sasl = [
        ("security.protocol", "SASL_SSL"),
        ssl[1],
        ("sasl.mechanism", "PLAIN"),
        ("sasl.username", "u"),
        ("sasl.password", "p"),
    ];
    for (properties, reason) in [
        (&ssl[..], "the broker closed the connection"),
        (&sasl, "the broker closed the connection during SASL"),
    ] {
        let (class, message) = connect_error(options_for(&server, properties)).await;
        assert_eq!(
            (class, message),
            (ErrorClass::Unreachable, format!("lost the connection to {server}: {reason}"))
        );
    }
}
