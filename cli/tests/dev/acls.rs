//! Tests of ACLs on a dev cluster: learning them, and enforcing what was learned.

use super::{User, text};

const LEARN: &str = "authorizer.class.name=kr.LearningAuthorizer";
const ENFORCE: &str = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";

fn up(user: &User, settings: &[&str]) {
    let settings: Vec<&str> = settings.iter().flat_map(|setting| ["--set", setting]).collect();
    user.done(&[&["dev", "up", "-d", "-n", "1", "--port", "0"], &settings[..]].concat());
}

#[test]
fn open_cluster_warns_that_acls_are_not_enforced() {
    let user = User::new();
    up(&user, &[]);
    let output = user.kr(&["acl", "add", "--deny", "*", "--op", "all", "--topic", "*", "--yes"]);
    assert!(output.status.success() && text(&output.stderr).contains("does not enforce"), "{output:?}");
    user.done(&["topic", "create", "orders"]);
    assert!(user.fails(&["dev", "acls"]).1.contains("--learn-acls"));
}

#[test]
fn each_guess_of_a_prefix_is_reported() {
    let user = User::new();
    up(&user, &[LEARN]);
    user.done(&["topic", "create", "tenant-10234.orders"]);
    user.done(&["dev", "acls", "--reset"]);
    user.produce_with(&["tenant-10234.orders", "--transactional-id", "pay-tx-0"], 0..1);
    let output = user.kr(&["dev", "acls", "-o", "name"]);
    let (acls, messages) = (text(&output.stdout), text(&output.stderr));
    assert!(acls.contains("/literal/tenant-10234.orders/") && acls.contains("/prefixed/pay-tx-/"), "{acls}");
    assert!(messages.contains("starts with \"pay-tx-\", although it used only \"pay-tx-0\""), "{messages}");
    assert!(messages.contains("literal ACLs for topic \"tenant-10234.orders\""), "{messages}");
    assert!(user.kr(&["dev", "acls", "--exact"]).stderr.is_empty());
}

#[test]
fn learned_acls_allow_the_same_work_and_nothing_else() {
    let user = User::new();
    up(&user, &[LEARN]);
    user.done(&["topic", "create", "orders", "other"]);
    user.done(&["dev", "acls", "--reset"]);
    user.produce("orders", 0..3);
    assert_eq!(
        user.done(&["dev", "acls", "-o", "name"]),
        "allow/User:ANONYMOUS/write/topic/literal/orders/*\n"
    );
    let file = user.home.path().join("acls.json");
    std::fs::write(&file, user.done(&["dev", "acls", "-o", "json"])).unwrap();
    user.done(&["acl", "add", "--yes", "--file", file.to_str().unwrap()]);
    user.done(&["dev", "down"]);

    up(&user, &[ENFORCE]);
    user.produce("orders", 3..6);
    user.fails(&["topic", "describe", "other"]);
    let logs = user.done(&["dev", "logs"]);
    assert!(logs.contains("kr acl add --allow User:ANONYMOUS --op describe --topic other"), "{logs}");
}
