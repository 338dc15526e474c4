//! Tests that a copy does not continue after one side has lost copied records.

use super::Clusters;

const COPY: &str = "copy orders --from old --to new --no-groups";

impl Clusters {
    /// Restarts the node of a cluster. `stop` flushes its logs, and `power-off` drops what was not flushed.
    pub(super) fn restart(&self, name: &str, how: &str) {
        self.done(&format!("dev {how} 1 --name {name}"));
        self.done(&format!("dev start 1 --name {name} --wait"));
    }
}

#[test]
fn loss_in_the_source_is_found_also_after_it_has_grown_again() {
    let clusters = Clusters::with_orders("");
    for values in [10..12, 12..15] {
        // A new leader epoch without a loss does not stop the copy.
        clusters.restart("old", "stop");
        clusters.produce("orders -c old -p 0", values);
        clusters.done(COPY);
    }
    clusters.restart("old", "power-off");
    for values in [20..21, 21..30, 30..31] {
        clusters.produce("orders -c old -p 0", values);
        clusters.says(COPY, 3, &["lost records of orders-0 after they were copied, starting at offset 12"]);
    }
    assert_eq!(clusters.values("orders -c new -o 8"), "10 11 12 13 14");
}

#[test]
fn loss_in_the_target_is_found() {
    let clusters = Clusters::with_orders("");
    clusters.done(&format!("{COPY} --until 5"));
    clusters.restart("new", "stop");
    clusters.done(COPY);
    clusters.restart("new", "power-off");
    clusters.says(COPY, 3, &["orders-0 has lost records that were copied to it"]);
}
