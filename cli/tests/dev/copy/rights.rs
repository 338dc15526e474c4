//! Tests that a user with partial rights copies what is allowed, and is told about the rest.

use super::Clusters;

impl Clusters {
    /// Creates the context `NAME-mover` for the user `mover` of a cluster.
    fn import_mover(&self, name: &str) {
        let variables = self.done(&format!("dev env --name {name} --user mover"));
        let file = variables.lines().find_map(|line| line.strip_prefix("export KR_JAVA_CONFIG=")).unwrap();
        self.done(&format!("context import java {file} --name {name}-mover"));
    }
}

#[test]
fn partial_rights_copy_the_allowed_topics_and_groups_and_fail() {
    let clusters = Clusters::with_orders("--secure plain");
    for topic in ["unreadable", "uncreatable", "configless"] {
        clusters.done(&format!("topic create {topic} -c old -p 1"));
        clusters.produce(&format!("{topic} -c old"), 0..3);
    }
    clusters.done("group create audit -c old -t orders:0 --to 5 --yes");
    for (name, denials) in [
        ("old", ["--op read -t unreadable", "--op describe-configs -t configless"]),
        ("new", ["--op create -t uncreatable", "--op read -g audit"]),
    ] {
        clusters.done(&format!("dev add-user mover --name {name}"));
        let operations = "read,write,create,describe,describe-configs";
        clusters.done(&format!("acl add -c {name} --allow mover --op {operations} -t * --yes"));
        clusters.done(&format!("acl add -c {name} --allow mover --op read -g * --yes"));
        denials.iter().for_each(|denial| {
            drop(clusters.done(&format!("acl add -c {name} --deny mover {denial} --yes")))
        });
        clusters.import_mover(name);
    }
    let copy =
        "copy orders unreadable uncreatable configless --from old-mover --to new-mover -g billing -g audit";
    let named = [
        "read topic \"unreadable\"",
        "create topic \"uncreatable\"",
        "configs of topic \"configless\"",
        "group \"audit\"",
    ];
    clusters.says(copy, 1, &named);
    assert_eq!(clusters.done("topic list -c new -o name"), "configless\norders\n");
    assert_eq!(clusters.values("orders -c new -g billing"), "5 6 7 8 9");
    assert_eq!(clusters.values("configless -c new"), "0 1 2");
    clusters.says("copy unreadable --from old-mover --to new-mover", 5, &["Read on the topic"]);

    clusters.produce("configless -c old", 3..4);
    let again = "copy configless --from old-mover --to new-mover --no-groups";
    clusters.says(again, 6, &["cannot read the configs of configless in the source"]);
    clusters.done(&format!("{again} --exclude-config *"));
}

#[test]
fn user_who_may_not_read_the_target_continues_after_a_lost_acknowledgement() {
    let clusters = Clusters::with_orders("--secure plain");
    clusters.done("dev add-user mover --name new");
    clusters.done("acl add -c new --allow mover --op write,create,describe-configs -t orders --yes");
    clusters.import_mover("new");
    let copy = "copy orders --from old --to new-mover --no-groups";
    clusters.done("dev fault add --name new --from kr --api Produce --close after --once");
    clusters
        .done("dev fault add --name new --from kr --api Produce --error TOPIC_AUTHORIZATION_FAILED --once");
    clusters.says(copy, 1, &["stopped at offset 2"]);
    clusters.produce("orders -c old -p 0", 10..11);
    assert_eq!(clusters.item(copy)["records"], 1);
    assert_eq!(clusters.values("orders -c new"), "2 3 4 5 6 7 8 9 10");
}

#[test]
fn user_who_sees_only_some_groups_must_name_them_to_verify() {
    let clusters = Clusters::with_orders("--secure plain");
    clusters.done("dev add-user mover --name old");
    clusters.done("acl add -c old --allow mover --op read,describe-configs -t orders --yes");
    clusters.done("acl add -c old --allow mover --op read -g billing --yes");
    clusters.import_mover("old");

    let copy = "copy orders --from old-mover --to new";
    clusters.done(copy);
    for option in ["--verify", "--all-groups"] {
        clusters.says(&format!("{copy} {option}"), 1, &["name the groups with --group"]);
    }
    clusters.done(&format!("{copy} --verify --strict -g billing"));
}

#[test]
fn filtered_copy_of_a_compacted_topic_continues_only_if_the_user_may_read_the_target() {
    let clusters = Clusters::up("--secure plain");
    clusters.done("topic create users -c old -p 1 -C cleanup.policy=compact");
    clusters.done("dev add-user mover --name new");
    clusters.done("acl add -c new --allow mover --op write,create,describe-configs -t users --yes");
    clusters.import_mover("new");
    let copy = "copy users --from old --to new-mover --no-groups --where value==1";

    clusters.send("users -c old -K :", "a:1");
    clusters.done(copy);
    clusters.send("users -c old -K :", "a:2");
    clusters.says(copy, 5, &["must read the target"]);
}
