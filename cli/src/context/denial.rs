//! Makes a denial name all rights that the command has declared.
//!
//! Kafka denies one request at a time, and the first request of most commands needs only Describe. A user who asked for
//! that right would be denied again.

use crate::declaration::Right;

/// Text before the right in the message of a denial.
const NEEDS: &str = "this user needs ";

/// Rights that a command line needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rights(pub(crate) Vec<Right>);

impl Rights {
    /// Replaces the one right in the message of a denied request with all rights of the command.
    pub(crate) fn in_denial(&self, message: &str) -> String {
        let parts =
            message.rsplit_once(NEEDS).and_then(|(start, rest)| Some((start, rest.split_once(" (")?)));
        let Some((start, (denied, code))) =
            parts.filter(|(_, (_, code))| code.contains("_AUTHORIZATION_FAILED)"))
        else {
            return message.to_owned();
        };

        // The earlier requests have succeeded, so nothing else is missing.
        if self.0.last().is_some_and(|last| last.name() == denied) && !denied.starts_with("Describe") {
            return message.to_owned();
        }

        let named = denied.split(", ").flat_map(|rights| rights.split(" and "));
        let mut rights: Vec<&str> =
            named.filter(|named| !self.0.iter().any(|own| implies(own.name(), named))).collect();
        rights.extend(self.0.iter().map(|own| own.name()));
        let last = rights.pop().unwrap_or(denied);
        let others = if rights.is_empty() { String::new() } else { format!("{} and ", rights.join(", ")) };
        format!("{start}{NEEDS}{others}{last} ({code}")
    }
}

/// Returns true if a user with one right also has another.
fn implies(right: &str, other: &str) -> bool {
    let Some(((operation, resource), (wanted, of))) = right.split_once(" on ").zip(other.split_once(" on "))
    else {
        return false;
    };
    let includes = match wanted {
        "Describe" => ["Read", "Write", "Delete", "Alter"].contains(&operation),
        "DescribeConfigs" => operation == "AlterConfigs",
        _ => false,
    };
    resource == of && (operation == wanted || includes)
}

#[cfg(test)]
mod tests {
    use kr_wire::error_code::ErrorCode;

    use super::*;

    #[test]
    fn denial_names_the_rights_of_the_command_and_keeps_any_other() {
        let rights = Rights(vec![Right::ReadTopic, Right::ReadGroup]);
        for (attempt, code, needs) in [
            (
                "find topic \"t\"",
                ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                "Read on the topic and Read on the group",
            ),
            (
                "list ACLs",
                ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                "Describe on the cluster, Read on the topic and Read on the group",
            ),
        ] {
            let message = kr_client::Error::broker(attempt, code, None).to_string();
            let wanted = format!("cannot {attempt}: this user needs {needs} ({})", code.name());
            assert_eq!(rights.in_denial(&message), wanted);
            assert_eq!(rights.in_denial(&wanted), wanted);
            assert_eq!(Rights::default().in_denial(&message), message);
        }
        let last = "cannot join: this user needs Read on the group (GROUP_AUTHORIZATION_FAILED)";
        assert_eq!(rights.in_denial(last), last);
        let gap = "groups may be missing: this user needs Describe on the cluster";
        assert_eq!(rights.in_denial(gap), gap);
    }
}
