//! Tests of archives whose source deletes and recreates topics, and of restores of a part.

use super::Clusters;

const BACKUP: &str = "copy --regex .* -c old --to-archive a.kra --verify";

#[test]
fn recreated_topic_is_continued_and_the_earlier_one_is_restored_by_name() {
    let clusters = Clusters::with_orders("");
    clusters.done(BACKUP);
    for values in [20..22, 30..33] {
        clusters.done("topic delete orders -c old --yes");
        clusters.done("topic create orders -c old -p 1");
        clusters.produce("orders -c old", values);
        clusters.says(BACKUP, 0, &["the archive keeps the earlier one"]);
        clusters.done(&format!("{BACKUP} --strict"));
    }

    clusters.says("copy --from-archive a.kra -c new --verify", 0, &["left out \"orders.deleted-1\""]);
    assert_eq!(clusters.done("topic list -c new -o name"), "orders\n");
    assert_eq!(clusters.values("orders -c new"), "30 31 32");
    clusters.done("copy orders.deleted-1 orders.deleted-2 --from-archive a.kra -c new --verify");
    assert_eq!(clusters.values("orders.deleted-1 -c new -g billing"), "5 6 7 8 9");
    assert_eq!(clusters.values("orders.deleted-2 -c new"), "20 21");
}

#[test]
fn list_marks_a_deleted_topic_but_not_one_that_a_run_has_left_out() {
    let clusters = Clusters::with_orders("");
    clusters.done("topic create gone other -c old -p 1");
    clusters.done(BACKUP);
    clusters.done("topic delete gone -c old --yes");
    clusters.says("copy gone other -c old --to-archive a.kra", 1, &["gone"]);

    let listed = clusters
        .done("copy --from-archive a.kra --list -o csv --columns source,deleted_in_source --no-headers");
    assert_eq!(listed, "gone,true\norders,false\nother,false\n");
    clusters.says("copy --from-archive a.kra -c new --verify", 0, &["has deleted topic \"gone\""]);
}

#[test]
fn restore_of_one_topic_reports_the_failures_that_concern_it() {
    let clusters = Clusters::with_orders("");
    clusters.done("dev fault add --name old --from kr --api ListGroups --error UNKNOWN_SERVER_ERROR");
    clusters.says("copy orders -c old --to-archive groups.kra", 1, &[]);
    clusters.done("dev heal --name old");
    clusters.says("copy orders --from-archive groups.kra -c new --verify", 3, &["the archive is incomplete"]);
    clusters.done("copy orders --from-archive groups.kra -c new --verify --no-groups");

    clusters.says("copy orders orders-eu -c old --to-archive topics.kra", 1, &["orders-eu"]);
    clusters.done("copy orders --from-archive topics.kra -c new --verify");
    clusters.says("copy --from-archive topics.kra --list", 3, &["orders-eu"]);
}
