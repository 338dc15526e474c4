//! Rights that commands need, so that a denial names all of them at once.
//!
//! Kafka denies one request at a time, and the first request of most commands needs only Describe. A user who asked for
//! that right would be denied again. Rights that only make an answer complete are left to the warnings about it.

use clap::ArgMatches;
use clap::parser::ValueSource;

use crate::args::{innermost, is_below};

const DESCRIBE_TOPIC: &str = "Describe on the topic";
const READ_TOPIC: &str = "Read on the topic";
const DELETE_TOPIC: &str = "Delete on the topic";
const DESCRIBE_TOPIC_CONFIGS: &str = "DescribeConfigs on the topic";
const ALTER_TOPIC_CONFIGS: &str = "AlterConfigs on the topic";
const DESCRIBE_GROUP: &str = "Describe on the group";
const READ_GROUP: &str = "Read on the group";
const DELETE_GROUP: &str = "Delete on the group";
const WRITE_TRANSACTION: &str = "Write on the transactional id";
const DESCRIBE_CLUSTER: &str = "Describe on the cluster";
const ALTER_CLUSTER: &str = "Alter on the cluster";
const DESCRIBE_CLUSTER_CONFIGS: &str = "DescribeConfigs on the cluster";
const ALTER_CLUSTER_CONFIGS: &str = "AlterConfigs on the cluster";

const CONSUME: &[&str] = &["consume", "tail", "topic consume"];
const PRODUCE: &[&str] = &["produce", "topic produce"];
const MOVE_REPLICAS: &[&str] = &["topic set-rf", "reassign run"];

/// Commands with their rights, of which the one for the last request comes last. A command that sends only one kind
/// of request needs no row.
const OF_COMMANDS: &[(&[&str], &[&str])] = &[
    (CONSUME, &[READ_TOPIC]),
    (PRODUCE, &["Write on the topic"]),
    (&["resend"], &[READ_GROUP, READ_TOPIC, "Write on the topic"]),
    (&["decode", "topic analyze", "topic producers", "txn abort"], &[READ_TOPIC]),
    (&["topic create"], &["Create on the topic"]),
    (&["topic delete", "topic trim"], &[DELETE_TOPIC]),
    (&["topic add-partitions"], &["Alter on the topic"]),
    (&["topic config get", "topic config diff"], &[DESCRIBE_TOPIC, DESCRIBE_TOPIC_CONFIGS]),
    (
        &["topic config set", "topic config unset", "topic config append", "topic config subtract"],
        &[DESCRIBE_TOPIC, ALTER_TOPIC_CONFIGS],
    ),
    (MOVE_REPLICAS, &[DESCRIBE_TOPIC, ALTER_CLUSTER]),
    (&["partition leaders elect", "logdir move", "reassign cancel"], &[DESCRIBE_TOPIC, ALTER_CLUSTER]),
    (&["reassign plan"], &[DESCRIBE_TOPIC, DESCRIBE_CLUSTER]),
    (&["partition verify"], &[DESCRIBE_CLUSTER, READ_TOPIC]),
    (&["group peek"], &[DESCRIBE_GROUP, READ_TOPIC]),
    (
        &["group reset", "group create", "group clone", "offset reset", "offset import"],
        &[READ_GROUP, READ_TOPIC],
    ),
    (&["group delete"], &[DELETE_GROUP]),
    (&["offset delete", "group offsets delete"], &[DELETE_GROUP, READ_TOPIC]),
    (&["group member remove"], &[READ_GROUP]),
    (&["group internal-topics delete"], &[DESCRIBE_GROUP, DELETE_TOPIC]),
    (&["group config set", "group config unset"], &["AlterConfigs on the group"]),
    (&["txn terminate"], &[WRITE_TRANSACTION]),
    (&["acl add", "acl remove", "user set", "user delete", "quorum add", "quorum remove"], &[ALTER_CLUSTER]),
    (
        &[
            "broker demote",
            "broker unregister",
            "controller unregister",
            "feature upgrade",
            "feature downgrade",
        ],
        &[ALTER_CLUSTER],
    ),
    (
        &["broker config set", "broker config unset", "broker config append", "broker config subtract"],
        &[ALTER_CLUSTER_CONFIGS],
    ),
    (&["broker logger set", "broker logger reset", "quota set", "quota unset"], &[ALTER_CLUSTER_CONFIGS]),
    (&["client-metrics set", "client-metrics delete"], &[ALTER_CLUSTER_CONFIGS]),
    (
        &["throttle list"],
        &[DESCRIBE_TOPIC, DESCRIBE_TOPIC_CONFIGS, DESCRIBE_CLUSTER, DESCRIBE_CLUSTER_CONFIGS],
    ),
    (&["throttle clear"], &[DESCRIBE_TOPIC, ALTER_TOPIC_CONFIGS, DESCRIBE_CLUSTER, ALTER_CLUSTER_CONFIGS]),
];

/// Commands, the id of an option, and the rights that they also need with this option.
const OF_OPTIONS: &[(&[&str], &str, &[&str])] = &[
    (CONSUME, "group", &[READ_GROUP]),
    (CONSUME, "share", &[READ_GROUP]),
    (PRODUCE, "txn", &[WRITE_TRANSACTION]),
    (&["topic create"], "like", &[DESCRIBE_TOPIC, DESCRIBE_TOPIC_CONFIGS]),
    (MOVE_REPLICAS, "throttle", &[ALTER_TOPIC_CONFIGS, ALTER_CLUSTER_CONFIGS]),
];

/// Text before the right in the message of a denial.
const NEEDS: &str = "this user needs ";

/// Rights that a command line needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rights(Vec<&'static str>);

impl Rights {
    /// Returns the rights of a command line. A dry run has none, because it needs fewer than the change.
    pub(crate) fn of(matches: &ArgMatches) -> Self {
        let (path, arguments) = innermost(matches);
        let is_given = |id: &str| {
            arguments.ids().any(|known| known == id)
                && arguments.value_source(id) == Some(ValueSource::CommandLine)
        };
        if is_given("dry_run") {
            return Self::default();
        }
        let is_among = |commands: &[&str]| commands.iter().any(|command| is_below(&path, command));
        let always = OF_COMMANDS.iter().filter(|(commands, _)| is_among(commands)).map(|row| row.1);
        let options = OF_OPTIONS.iter().filter(|(commands, id, _)| is_among(commands) && is_given(id));
        Self(options.map(|row| row.2).chain(always).flatten().copied().collect())
    }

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
        if self.0.last() == Some(&denied) && !denied.starts_with("Describe") {
            return message.to_owned();
        }
        let named = denied.split(", ").flat_map(|rights| rights.split(" and "));
        let mut rights: Vec<&str> =
            named.filter(|named| !self.0.iter().any(|own| implies(own, named))).collect();
        rights.extend(&self.0);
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
        let rights = Rights(vec![READ_TOPIC, READ_GROUP]);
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

    #[test]
    fn tables_name_existing_commands_and_options() {
        let root = crate::parse::tree::full();
        let find = |path: &str| {
            path.split(' ').fold(&root, |command, word| command.find_subcommand(word).expect(path))
        };
        OF_COMMANDS.iter().flat_map(|row| row.0).for_each(|path| _ = find(path));
        for (commands, id, _) in OF_OPTIONS {
            for path in *commands {
                assert!(find(path).get_arguments().any(|arg| arg.get_id() == id), "{path}: {id}");
            }
        }
    }
}
