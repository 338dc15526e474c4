//! Right that a denied operation needs (`KafkaApis`, `ControllerApis`).
//!
//! Kafka's error code names only the type of the resource. The operation follows from the attempt, so the table is keyed
//! by the first words of its description. The interop suite for partial rights checks the table against Apache Kafka.

use kr_wire::error_code::ErrorCode;

/// Operation of the ACL, and the attempts that need it. The longest matching attempt decides.
const OPERATIONS: &[(&str, &[&str])] = &[
    ("Describe", &["describe", "find", "list", "look up", "reach", "read the offset"]),
    ("DescribeConfigs", &["describe the configs", "list quotas", "list subscriptions"]),
    (
        "Read",
        &[
            "acknowledge",
            "commit offsets",
            "get partitions",
            "join",
            "leave",
            "list the producers",
            "read",
            "remove",
            "set the offset",
            "stay in",
        ],
    ),
    (
        "Write",
        &[
            "abort the transaction of \"",
            "add partitions to the transaction",
            "begin a transaction",
            "commit the transaction",
            "terminate transaction",
            "write to",
        ],
    ),
    ("Create", &["create topic", "try to create topic"]),
    ("Delete", &["delete"]),
    (
        "Alter",
        &[
            "abort the transaction of producer",
            "add",
            "change feature",
            "change user",
            "check the new feature",
            "elect",
            "list the controllers",
            "move",
            "reassign",
            "remove ACLs",
            "remove the ACL",
            "remove voter",
            "unregister",
        ],
    ),
    ("AlterConfigs", &["change configs", "change quotas", "change the configs", "change the quotas"]),
    ("ClusterAction", &["read a snapshot", "read the metadata log"]),
    ("CreateTokens", &["create a delegation token"]),
];

/// Returns the resource that an authorization error is about, or `None` for other errors.
pub(crate) fn denied_resource(code: ErrorCode) -> Option<&'static str> {
    Some(match code {
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => "the topic",
        ErrorCode::GROUP_AUTHORIZATION_FAILED => "the group",
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED => "the cluster",
        ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => "the transactional id",
        ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED => "the owner of the token",
        _ => return None,
    })
}

/// Returns the right that a denied attempt needs, such as `Delete on the topic`.
pub(crate) fn required_right(attempt: &str, code: ErrorCode) -> Option<String> {
    let resource = denied_resource(code)?;
    let starts_with = |starts: &[&str]| starts.iter().any(|start| attempt.starts_with(start));
    // Requests about a group or a producer also check a second resource, with another operation.
    match code {
        ErrorCode::TOPIC_AUTHORIZATION_FAILED if starts_with(&["delete offsets", "delete the offset"]) => {
            return Some("Read on the topic".to_owned());
        }
        ErrorCode::TOPIC_AUTHORIZATION_FAILED if starts_with(&["describe group", "join", "stay in"]) => {
            return Some("Describe on all topics of the group".to_owned());
        }
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED if starts_with(&["write to", "get a producer id"]) => {
            return Some("Write on the topic".to_owned());
        }
        _ => {}
    }
    let rows = OPERATIONS.iter().flat_map(|(operation, starts)| starts.iter().map(move |s| (operation, s)));
    let (operation, _) =
        rows.filter(|(_, start)| attempt.starts_with(**start)).max_by_key(|(_, s)| s.len())?;
    Some(format!("{operation} on {resource}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn right_depends_on_the_attempt_and_the_denied_resource() {
        let (topic, group) = (ErrorCode::TOPIC_AUTHORIZATION_FAILED, ErrorCode::GROUP_AUTHORIZATION_FAILED);
        for (attempt, code, right) in [
            ("read t-0", topic, Some("Read on the topic")),
            ("read the offsets of group \"g\"", group, Some("Describe on the group")),
            ("describe the configs of topic \"t\"", topic, Some("DescribeConfigs on the topic")),
            ("delete the offset of group \"g\" in t-0", group, Some("Delete on the group")),
            ("delete the offset of group \"g\" in t-0", topic, Some("Read on the topic")),
            ("list the controllers", ErrorCode::CLUSTER_AUTHORIZATION_FAILED, Some("Alter on the cluster")),
            ("read t-0", ErrorCode::NOT_LEADER_OR_FOLLOWER, None),
        ] {
            assert_eq!(required_right(attempt, code).as_deref(), right, "{attempt}");
        }
    }
}
