//! End-to-end tests of TLS and SASL, using a proxy with generated certificates in front of a fake broker.

mod authority;
mod old_certificates;
mod proxy;
mod rejected;
mod sasl;
mod tls;
mod tunnel;
mod version_1;

use kr_client::{Client, Error, Options};
use kr_test_support::fake::FakeCluster;

use proxy::Proxy;

/// Options for the listener, with properties.
fn options(proxy: &Proxy, properties: &[(&str, &str)]) -> Options {
    options_for(&proxy.address.to_string(), properties)
}

fn options_for(server: &str, properties: &[(&str, &str)]) -> Options {
    let mut options = Options {
        timeout: std::time::Duration::from_secs(60),
        request_timeout: std::time::Duration::from_secs(60),
        connect_timeout: std::time::Duration::from_secs(60),
        ..Options::unguarded()
    };
    options.set_bootstrap(&[server]).unwrap();
    for (key, value) in properties {
        options.set_property(key, value).unwrap();
    }
    options
}

/// Connects and sends a request, so that a rejection after the handshake is also detected.
async fn connect_and_list(options: Options) -> Result<Client, Error> {
    let client = Client::connect(options).await?;
    client.list_topics().await?;
    Ok(client)
}

/// Connects, which must fail. Returns the class of the error and its innermost message.
async fn connect_error(options: Options) -> (kr_client::ErrorClass, String) {
    let error = connect_and_list(options).await.expect_err("it must fail");
    (error.class(), innermost_message(&error))
}

/// Message of the innermost error.
fn innermost_message(error: &Error) -> String {
    let mut innermost: &dyn std::error::Error = error;
    while let Some(source) = innermost.source() {
        innermost = source;
    }
    innermost.to_string()
}
