//! Tests of ACLs on a dev cluster: learning them, and enforcing what was learned.

use super::{User, text, words};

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
    for line in ["acl can a read topic:orders", "acl who-can read topic:orders"] {
        assert!(text(&user.kr(&words(line)).stderr).contains("does not enforce"), "{line}");
    }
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

#[test]
fn mistakes_with_users_and_their_quotas_are_caught() {
    let user = User::new();
    up(&user, &[]);
    let said = |line: &str| text(&user.kr(&words(line)).stderr).to_string();

    assert_eq!(user.fails(&words("user set u --generate --columns pasword")).0, 2);
    assert_eq!(user.done(&words("user list -o name")), "");
    assert!(said("user set u --generate --columns name").contains("the password of user \"u\" is"));
    assert_eq!(user.fails(&words("user set u --generate --mechanism sha256")).0, 6);
    assert_eq!(user.fails(&words("quota unset --user u producer_byterate --yes")).0, 6);
    user.done(&words("quota unset --user u another_limit"));
    assert!(!said("quota unset --user u producer_byte_rate").contains("warning"));
    assert!(said("user set User:v --generate").contains("literal name"));
    assert!(said("quota set --user * producer_byte_rate=1MB").contains("literal name"));

    assert!(!said("quota effective --client-id app").contains("--user"));
    let misspelled = said("quota set --user-default consumer_byte_rate=3MB --columns nope");
    assert!(misspelled.contains("the change was made"), "{misspelled}");
    assert!(said("quota effective --client-id app").contains("add --user"));
    assert!(!said("quota effective --client-id app --user u").contains("--user"));
}
