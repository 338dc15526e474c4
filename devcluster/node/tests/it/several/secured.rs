//! Tests of a cluster whose listeners all require a login.

use kr_node::NodeSecret;
use kr_wire::messages::ApiKey;

use super::bench::Bench;

#[test]
fn nodes_log_in_to_each_other_without_any_credential_in_the_metadata() {
    let mut bench = Bench::start_with(|config| {
        let properties = [
            ("listeners", "SASL_SSL://:9092"),
            ("sasl.enabled.mechanisms", "SCRAM-SHA-256"),
            ("ssl.keystore.location", "/keys"),
        ];
        config.properties.extend(properties.map(|(name, value)| (name.to_owned(), value.to_owned())));
        config.node_secret = Some(NodeSecret::new([7; 32]));
    });
    assert!(bench.asked.iter().any(|request| request.header.api_key == ApiKey::BrokerHeartbeat as i16));
    bench.kill(1);
    bench.start_node(1);
    bench.run_until("the node has joined again", |bench| bench.is_unfenced(1));
}
