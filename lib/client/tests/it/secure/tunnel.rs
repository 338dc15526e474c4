//! Tests of connections through an address map, a SOCKS5 proxy and a proxy command, and of IAM logins over them.

use kr_client::connection::probe::{Step, probe};
use kr_client::options::Secret;
use kr_client::{Error, ErrorClass};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::authority::Authority;
use super::proxy::{Proxy, Requirements};
use super::{FakeCluster, connect_and_list, connect_error, innermost_message, options_for};

/// Starts a SOCKS5 proxy for which every host is this machine. Returns its URL.
async fn socks_proxy() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("socks5://{}", listener.local_addr().unwrap());
    let serve = |mut client: TcpStream| async move {
        client.read_exact(&mut [0; 3]).await?;
        client.write_all(&[5, 0]).await?;
        let mut request = [0; 4];
        client.read_exact(&mut request).await?;
        let host_bytes = if request[3] == 3 { client.read_u8().await? } else { 4 };
        client.read_exact(&mut vec![0; host_bytes.into()]).await?;
        let mut target = TcpStream::connect(("127.0.0.1", client.read_u16().await?)).await?;
        client.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0]).await?;
        tokio::io::copy_bidirectional(&mut client, &mut target).await
    };
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(serve(client));
        }
    });
    url
}

#[tokio::test]
async fn certificate_must_be_valid_for_the_advertised_name_and_not_for_the_target() {
    let authority = Authority::new("Good CA");
    let (pem, url) = (authority.pem(), socks_proxy().await);
    for route in [("address.map", "kafka.invalid=127.0.0.1"), ("proxy.url", url.as_str())] {
        for (name, is_accepted) in [("kafka.invalid", true), ("127.0.0.1", false)] {
            let cluster = FakeCluster::start(1);
            let tls = Some(authority.issue("broker", &[name]).server(None));
            let broker = Proxy::start(&cluster, Requirements { tls, ..Requirements::default() }).await;
            let properties = [("security.protocol", "SSL"), ("ssl.ca.pem", pem.as_str()), route];
            let options = options_for(&format!("kafka.invalid:{}", broker.address.port()), &properties);
            let found = probe(&options.bootstrap[0], &options).await;
            let failure = found.failure().map(|(_, error)| innermost_message(error));
            let wrong =
                "TLS: the broker's certificate is valid for 127.0.0.1, broker, not for \"kafka.invalid\"";
            assert_eq!(failure.as_deref(), (!is_accepted).then_some(wrong), "{route:?}");
        }
    }
}

#[tokio::test]
async fn failed_proxy_command_is_a_connection_error_with_every_protocol() {
    let pem = Authority::new("Good CA").pem();
    for protocol in ["PLAINTEXT", "SSL", "SASL_PLAINTEXT"] {
        let properties = [
            ("proxy.command", "echo no route to %h:%p >&2; exit 255"),
            ("request.timeout.ms", "60000"),
            ("security.protocol", protocol),
            ("ssl.ca.pem", pem.as_str()),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", "PlainLoginModule required username=a password=b;"),
        ];
        let options = options_for("kafka.invalid:1", &properties);
        let found = probe(&options.bootstrap[0], &options).await;
        assert!(matches!(found.failure(), Some((Step::Tcp, Error::Connect { .. }))), "{found:?}");
        let message = "the proxy command failed: no route to kafka.invalid:1".to_owned();
        assert_eq!(connect_error(options).await, (ErrorClass::Unreachable, message));
    }
}

#[tokio::test]
async fn iam_login_is_signed_for_the_advertised_name_with_both_mechanisms() {
    const HOST: &str = "b-1.eu-west-1.invalid";
    let handler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
    for (mechanism, class, wanted) in [
        ("AWS_MSK_IAM", "", "\"host\":\"b-1.eu-west-1.invalid\""),
        // The token begins with `https://kafka.eu-west-1.` in Base64.
        ("OAUTHBEARER", handler, "auth=Bearer aHR0cHM6Ly9rYWZrYS5ldS13ZXN0LTEu"),
    ] {
        let cluster = FakeCluster::start(1);
        let requirements = Requirements { sasl: vec![mechanism], ..Requirements::default() };
        let broker = Proxy::start(&cluster, requirements).await;
        let map = format!("{HOST}={}", broker.address);
        let properties = [
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", mechanism),
            ("sasl.login.callback.handler.class", class),
            ("address.map", map.as_str()),
        ];
        let mut options = options_for(HOST, &properties);
        assert_eq!(connect_error(options.clone()).await.0, ErrorClass::Denied, "there are no credentials");
        let variables = [("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "s"), ("AWS_REGION", "other")];
        options.security.sasl_mut().aws.variables =
            variables.map(|(name, value)| (name.to_owned(), Secret::new(value))).into();
        connect_and_list(options).await.unwrap();
        let first = broker.messages.lock().unwrap()[0].clone();
        assert!(first.contains(wanted), "{first}");
    }
}
