//! Tests of certificates that Java accepts but plain rustls does not, and of those that must still be rejected. The
//! rules were compared with the trust manager of a JDK.

use kr_client::{Client, Error};
use rcgen::{BasicConstraints, GeneralSubtree, IsCa, Issuer, KeyPair, NameConstraints};
use rustls::pki_types::CertificateDer;

use super::authority::{Authority, Leaf, named};
use super::proxy::{Proxy, Requirements};
use super::version_1::version_1;
use super::{FakeCluster, innermost_message, options_for};

/// Connects by the name `localhost`.
async fn connect(
    cluster: &FakeCluster,
    server: &Leaf,
    trusted: &str,
    more: &[(&str, &str)],
) -> Result<Client, Error> {
    connect_to("localhost", cluster, server, trusted, more).await
}

async fn connect_to(
    host: &str,
    cluster: &FakeCluster,
    server: &Leaf,
    trusted: &str,
    more: &[(&str, &str)],
) -> Result<Client, Error> {
    let requirements = Requirements { tls: Some(server.server(None)), ..Requirements::default() };
    let proxy = Proxy::start(cluster, requirements).await;
    let properties = [&[("security.protocol", "SSL"), ("ssl.ca.pem", trusted)], more].concat();
    Client::connect(options_for(&format!("{host}:{}", proxy.address.port()), &properties)).await
}

fn old(authority: &Authority, leaf: Leaf) -> Leaf {
    Leaf { certificate: version_1(&leaf.certificate, authority.key()), ..leaf }
}

#[tokio::test]
async fn version_1_is_accepted_with_a_trusted_issuer_and_matching_common_name() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let server = old(&authority, authority.issue("localhost", &[]));
    for version in ["TLSv1.2", "TLSv1.3"] {
        let more = [("ssl.enabled.protocols", version)];
        connect(&cluster, &server, &authority.pem(), &more).await.unwrap();
    }
    let more = [("enable.ssl.certificate.verification", "false")];
    connect(&cluster, &server, &authority.pem(), &more).await.unwrap();
}

#[tokio::test]
async fn version_1_is_trusted_when_it_is_in_the_trust_store_itself() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Gone CA"));
    let server = old(&authority, authority.issue("localhost", &[]));
    connect(&cluster, &server, &server.pem_of_certificate(), &[]).await.unwrap();
}

#[tokio::test]
async fn authority_of_version_1_is_accepted_from_the_trust_store_only() {
    let cluster = FakeCluster::start(1);
    let authority = Authority::new("Old CA");
    let old_authority = version_1(&authority.der(), authority.key());
    let trusted = pem(&old_authority);
    let server = authority.issue("broker", &["localhost"]);
    connect(&cluster, &server, &trusted, &[]).await.unwrap();
    let old_server = old(&authority, authority.issue("localhost", &[]));
    connect(&cluster, &old_server, &trusted, &[]).await.unwrap();

    // A version 1 authority is not trusted if only the broker presents it.
    let root = Authority::new("Root CA");
    let between = root.sign_for(named("Old CA", &[]), authority.key());
    for mut server in [server, old_server] {
        server.chain = vec![version_1(&between, root.key())];
        assert!(connect(&cluster, &server, &root.pem(), &[]).await.is_err());
    }
}

#[tokio::test]
async fn common_name_is_used_only_without_a_dns_name_and_never_for_an_address() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let trusted = authority.pem();
    connect(&cluster, &authority.issue("localhost", &[]), &trusted, &[]).await.unwrap();
    connect(&cluster, &authority.issue("localhost", &["10.0.0.1"]), &trusted, &[]).await.unwrap();
    for (server, host, names) in [
        (authority.issue("localhost", &["elsewhere"]), "localhost", "elsewhere"),
        (old(&authority, authority.issue("elsewhere", &[])), "localhost", "elsewhere"),
        (authority.issue("127.0.0.1", &[]), "127.0.0.1", "no host (its subject is \"CN=127.0.0.1\")"),
        (
            old(&authority, authority.issue("127.0.0.1", &[])),
            "127.0.0.1",
            "no host (its subject is \"CN=127.0.0.1\")",
        ),
    ] {
        let error = connect_to(host, &cluster, &server, &trusted, &[]).await.unwrap_err();
        assert_eq!(
            innermost_message(&error),
            format!("TLS: the broker's certificate is valid for {names}, not for \"{host}\"")
        );
    }
}

#[tokio::test]
async fn common_name_cannot_evade_the_name_constraints_of_an_issuer() {
    let (cluster, root) = (FakeCluster::start(1), Authority::new("Root CA"));
    let mut params = named("Team CA", &[]);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let permitted_subtrees = vec![GeneralSubtree::DnsName("team.example.org".to_owned())];
    params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    let (team_key, key) = (
        KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
        KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
    );
    let chain = vec![root.sign_for(params.clone(), &team_key)];
    let issued = named("localhost", &[]).signed_by(&key, &Issuer::new(params, &team_key)).unwrap();
    let server = Leaf { certificate: issued.der().clone(), chain, pem: String::new(), key };
    connect(&cluster, &server, &root.pem(), &[("ssl.endpoint.identification.algorithm", "")]).await.unwrap();
    assert!(connect(&cluster, &server, &root.pem(), &[]).await.is_err());
}

/// `openssl req -x509` marks every certificate as an authority.
#[tokio::test]
async fn server_certificate_may_be_marked_as_an_authority() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let mut params = named("broker", &["localhost"]);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    connect(&cluster, &authority.issue_as(params), &authority.pem(), &[]).await.unwrap();
}

#[tokio::test]
async fn chain_dates_and_signature_of_version_1_are_verified() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let trusted = authority.pem();
    let refused = async |server: &Leaf| {
        let error = connect(&cluster, server, &trusted, &[]).await.expect_err("it must be refused");
        innermost_message(&error)
    };

    let expired = old(&authority, authority.issue_expired("localhost", &[]));
    assert_eq!(
        refused(&expired).await,
        "TLS: certificate \"CN=localhost\" of the broker expired on 2002-02-03"
    );

    let stranger = Authority::new("Other CA");
    let foreign = refused(&old(&stranger, stranger.issue("localhost", &[]))).await;
    assert!(foreign.contains("is issued by \"CN=Other CA\", which is not in ssl.ca.pem"), "{foreign}");

    // The certificate names the trusted authority as its issuer, but another one signed it.
    let forged = old(&stranger, authority.issue("localhost", &[]));
    let message = refused(&forged).await;
    assert!(message.contains("not signed by the authority with this name in ssl.ca.pem"), "{message}");

    // The issuer is not a certificate authority.
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let shown = authority.sign_for(named("no authority", &[]), &key);
    let own = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let issuer = Issuer::new(named("no authority", &[]), &key);
    let issued = named("localhost", &[]).signed_by(&own, &issuer).unwrap();
    let certificate = version_1(issued.der(), &key);
    refused(&Leaf { certificate, chain: vec![shown], pem: String::new(), key: own }).await;
}

#[tokio::test]
async fn chain_of_version_1_may_include_an_intermediate_authority() {
    let (cluster, root) = (FakeCluster::start(1), Authority::new("Root CA"));
    let between = Authority::under("Issuing CA", &root);
    let mut server = old(&between, between.issue("localhost", &[]));
    assert!(connect(&cluster, &server, &root.pem(), &[]).await.is_err(), "the issuer is not shown");
    server.chain = vec![between.der()];
    connect(&cluster, &server, &root.pem(), &[]).await.unwrap();
}

/// Client certificates are often created in the same way as those of brokers.
#[tokio::test]
async fn client_certificate_may_be_version_1() {
    let (cluster, authority) = (FakeCluster::start(1), Authority::new("Good CA"));
    let client = old(&authority, authority.issue("kr", &[]));
    let (certificate, key) = (client.pem_of_certificate(), client.key.serialize_pem());
    let own = [("ssl.certificate.pem", certificate.as_str()), ("ssl.key.pem", key.as_str())];
    let server = authority.issue("broker", &["localhost"]);
    connect(&cluster, &server, &authority.pem(), &own).await.unwrap();
    let other = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem();
    let wrong = [own[0], ("ssl.key.pem", other.as_str())];
    let error = connect(&cluster, &server, &authority.pem(), &wrong).await.unwrap_err();
    assert!(error.to_string().ends_with("the key does not belong to the certificate"), "{error}");
}

fn pem(certificate: &CertificateDer<'_>) -> String {
    super::authority::pem_of(certificate)
}
