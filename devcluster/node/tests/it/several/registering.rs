//! Tests that a broker takes part only after its registration.

use kr_wire::message::RequestKind;
use kr_wire::messages::BrokerRegistrationRequest;

use super::bench::{Bench, Delivery};

/// Before the registration, the metadata still contains the leaderships of the previous run, whose records may be lost.
#[test]
fn restarted_broker_hosts_no_partitions_until_it_has_registered() {
    let registration =
        kr_wire::message::request_key(&RequestKind::BrokerRegistration(BrokerRegistrationRequest::default()));
    let mut bench = Bench::start();
    bench.create_topic(1, "orders");
    // Not the active controller, so that the registration is sent to another node.
    let id = (1..=3).find(|id| !bench.node(*id).status().active_controller).expect("there is one controller");
    let before = bench.node(id).status().broker.and_then(|broker| broker.epoch);
    bench.kill(id);
    bench.intercept(move |asked| match asked.header.api_key == registration {
        true => Delivery::Lost,
        false => Delivery::Arrives,
    });
    bench.start_node(id);
    bench.run_until("it has asked to be registered", |bench| {
        bench.asked.iter().any(|asked| asked.from == id && asked.header.api_key == registration)
    });
    bench.run_until("it knows the metadata", |bench| {
        let quorum = bench.node(id).status().quorum;
        quorum.applied.0 > 0 && Some(quorum.applied) == quorum.high_watermark
    });
    let broker = bench.node(id).status().broker.expect("it is a broker");
    assert_eq!((broker.partitions, broker.epoch), (0, None));

    bench.intercept(|_| Delivery::Arrives);
    bench.run_until("it serves", |bench| bench.is_unfenced(id));
    let broker = bench.node(id).status().broker.expect("it is a broker");
    assert_eq!(broker.partitions, 1);
    assert!(broker.epoch > before, "{:?} after {before:?}", broker.epoch);
}
