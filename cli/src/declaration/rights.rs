//! Rights that commands need beyond their first request, so that one denial names them all.
//!
//! They are in one table, because they are checked together against Kafka's authorizer: by `cli/tests/dev/denials.rs`, and by
//! the interop suite `partial_rights`. A command that needs only one right on each object is not listed.

use clap::ArgMatches;
use kr_client::admin::AclOperation::{
    self, Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, Read, Write,
};
use kr_client::admin::ResourceType::{self, Cluster, Group, Topic, TransactionalId};
use kr_client::task_rights::{self, DeclaredRights, TaskRight};

use crate::args::{innermost, is_below};

/// Operations that commands need on resources of one type.
pub struct CommandRight {
    /// Commands, separated by `|`. A noun stands for all its verbs.
    pub commands: &'static str,
    /// Argument with the names of the resources; `None` for all others.
    pub named_by: Option<&'static str>,
    /// Arguments with the values for which the right is needed.
    pub conditions: &'static [(&'static str, Given)],
    resource_type: ResourceType,
    operations: &'static [AclOperation],
}

/// Condition for an argument.
pub enum Given {
    /// It has a value.
    Any,
    /// It has none.
    Nothing,
    /// It has this value.
    Value(&'static str),
    /// It does not have this value.
    Not(&'static str),
}

const fn needs(
    commands: &'static str,
    resource_type: ResourceType,
    operations: &'static [AclOperation],
) -> CommandRight {
    CommandRight { commands, named_by: None, conditions: &[], resource_type, operations }
}

impl CommandRight {
    const fn named_by(self, argument: &'static str) -> Self {
        Self { named_by: Some(argument), ..self }
    }

    const fn when(self, conditions: &'static [(&'static str, Given)]) -> Self {
        Self { conditions, ..self }
    }
}

const MOVES: &str = "reassign run|topic set-rf";
const RESETS: &str = "group reset|offset reset";

/// Rights of all commands.
pub const RIGHTS: &[CommandRight] = &[
    // Records
    needs("consume|tail|topic consume|decode|topic analyze|partition verify|group peek", Topic, &[Read]),
    needs("consume|tail|topic consume|resend", Group, &[Read]),
    needs("produce|topic produce|resend", Topic, &[Write]),
    needs("produce|topic produce|txn terminate", TransactionalId, &[Write]),
    needs("resend", Topic, &[Read]).named_by("topic"),
    needs("copy", Topic, &[Read, DescribeConfigs]).when(&[
        ("from_archive", Given::Nothing),
        ("from", Given::Nothing),
        ("to", Given::Nothing),
    ]),
    needs("copy", Topic, &[Create, Write]).named_by("name"),
    needs("perf", Topic, &[Create, Delete]).when(&[("topic", Given::Nothing)]),
    needs("perf", Topic, &[Write]).when(&[("only", Given::Not("read"))]),
    needs("perf", Topic, &[Read]).when(&[("only", Given::Not("write"))]),
    // Topics
    needs("topic create", Topic, &[Describe, DescribeConfigs]).named_by("like"),
    needs("topic delete|topic trim|group internal-topics delete", Topic, &[Delete]),
    needs("topic add-partitions", Topic, &[Alter]),
    needs("topic producers|txn hung|txn abort", Topic, &[Read]),
    needs("topic describe", Topic, &[Describe, DescribeConfigs])
        .when(&[("sections", Given::Value("configs"))]),
    needs("topic describe", Topic, &[Read]).when(&[("sections", Given::Value("producers"))]),
    // Groups
    needs(RESETS, Group, &[Read]).named_by("names"),
    needs(RESETS, Group, &[Read]).named_by("groups"),
    needs(RESETS, Topic, &[Read]),
    needs("group create", Group, &[Read]).named_by("name"),
    needs("group clone", Group, &[Read]).named_by("to"),
    needs("offset import|group member remove", Group, &[Read]),
    needs("group delete|offset delete", Group, &[Delete]),
    needs("group create|group clone|offset import|offset delete", Topic, &[Read]),
    // Configs
    needs("topic config", Topic, &[Describe, DescribeConfigs]),
    needs(
        "topic config set|topic config unset|topic config append|topic config subtract",
        Topic,
        &[AlterConfigs],
    ),
    needs(
        "broker config set|broker config unset|broker config append|broker config subtract",
        Cluster,
        &[AlterConfigs],
    ),
    needs("broker logger set|broker logger reset|quota set|quota unset", Cluster, &[AlterConfigs]),
    needs("client-metrics set|client-metrics delete|throttle clear", Cluster, &[AlterConfigs]),
    needs("group config set|group config unset", Group, &[AlterConfigs]),
    // Cluster
    needs("acl add|acl remove|user set|user delete|quorum add|quorum remove", Cluster, &[Alter]),
    needs(
        "reassign cancel|logdir move|broker demote|broker unregister|partition leaders elect",
        Cluster,
        &[Alter],
    ),
    needs("throttle", Cluster, &[Describe, DescribeConfigs]),
    needs(MOVES, Cluster, &[Alter]),
    needs(MOVES, Cluster, &[AlterConfigs]).when(&[("throttle", Given::Any)]),
    needs(MOVES, Topic, &[Describe, AlterConfigs]).when(&[("throttle", Given::Any)]),
];

/// Declares the rights of a command line, until the result is dropped.
pub(crate) fn declare(matches: &ArgMatches) -> DeclaredRights {
    let (command, arguments) = innermost(matches);
    let values = |id: &str| -> Vec<String> {
        arguments
            .get_raw(id)
            .into_iter()
            .flatten()
            .map(|value| value.to_string_lossy().into_owned())
            .collect()
    };
    let holds = |(id, given): &(&str, Given)| match given {
        Given::Any => !values(id).is_empty(),
        Given::Nothing => values(id).is_empty(),
        Given::Value(wanted) => values(id).iter().any(|value| value == wanted),
        Given::Not(other) => values(id).iter().all(|value| value != other),
    };

    let of_command =
        RIGHTS.iter().filter(|right| right.commands.split('|').any(|name| is_below(&command, name)));
    let rights = of_command.filter(|right| right.conditions.iter().all(holds)).map(|right| TaskRight {
        resource_type: right.resource_type,
        names: right.named_by.map(values),
        operations: right.operations,
    });
    task_rights::declare(rights.collect())
}
