//! Changes that can be made in the terminal UI. Each change runs a `kr` command, which is also shown in the `$` line.
//! The command is responsible for questions, safety rules, the journal and undo. An edited record has no command line,
//! but goes the same way.
//!
//! The command first runs as a dry run, which returns a [`ChangeReview`]. Only that review decides what the dialog shows
//! and how it is confirmed. Faults are injected into a development cluster without a review or a confirmation.

pub mod dialog;
pub mod form;
pub mod record_editor;
pub mod text_area;

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_monitor::format::words::ids;
use kr_monitor::lab::Fault;
use kr_ops::resend::write::RecordWrite;
use kr_ops::review::Risk;
use kr_text::message::{Level, Message};
use kr_text::shell::word;
use kr_wire::ids::{NodeId, Offset};

kr_text::named_enum! {
    /// Kind of a change, as far as the menu must know it before there is a review.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum RiskLevel {
        /// Injects or undoes a fault in a development cluster; no confirmation.
        Lab = "fault",
        /// Changes the cluster after a review.
        Change = "change",
        /// Like [`Self::Change`], but only if the context has `tui_deletes`.
        Deletion = "deletion",
    }

    /// Label in the menu.
    pub fn sign;
}

/// Returns the argument of a fault's subcommand, which selects a node or all groups.
fn fault_argument(fault: Fault, node: Option<NodeId>) -> Option<String> {
    if fault == Fault::Rebalance { Some("--all".to_owned()) } else { node.map(|node| node.to_string()) }
}

/// Topic to create. The cluster decides the numbers that are absent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicDraft {
    /// Name.
    pub name: String,
    /// Number of partitions.
    pub partitions: Option<u32>,
    /// Replication factor.
    pub replicas: Option<u32>,
    /// Configs as `KEY=VALUE`.
    pub configs: Vec<String>,
}

impl TopicDraft {
    /// Returns the options of `kr topic create`.
    fn options(&self) -> Vec<String> {
        let numbers = [("-p", self.partitions), ("-r", self.replicas)];
        let numbers = numbers.into_iter().filter_map(|(option, number)| Some((option, number?.to_string())));
        let configs = self.configs.iter().map(|pair| ("-C", pair.clone()));
        numbers.chain(configs).flat_map(|(option, value)| [option.to_owned(), value]).collect()
    }
}

/// Change with all its arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChangeRequest {
    /// Elects the preferred leaders of these partitions.
    ElectPreferred(Vec<TopicPartition>),
    /// Elects any live replica as leader of an offline partition.
    ElectUnclean(TopicPartition),
    /// Assigns new replicas to a partition, preferred leader first.
    Reassign(TopicPartition, Vec<NodeId>),
    /// Moves all replicas away from a broker.
    Drain(NodeId),
    /// Resets the committed offsets of a group.
    ResetOffsets {
        /// Group.
        group: Arc<str>,
        /// Value of `--topic`; `None` for all topics of the group.
        topic: Option<String>,
        /// Position such as `earliest`, `-1h` or an offset.
        to: String,
    },
    /// Sets the committed offset of a group in one partition to the offset after `last`.
    SkipRecords {
        /// Group id.
        group: Arc<str>,
        /// Partition.
        partition: TopicPartition,
        /// Offset of the last record to skip.
        last: Offset,
    },
    /// Sends a record again.
    Resend {
        /// Partition of the record.
        partition: TopicPartition,
        /// Its offset.
        offset: Offset,
        /// Target; by default the origin of a dead letter, or else the record's own topic.
        to: Option<String>,
    },
    /// Writes a record of the editor.
    WriteRecord(Arc<RecordWrite>),
    /// Creates a topic.
    CreateTopic(TopicDraft),
    /// Raises the number of partitions of a topic to this total.
    AddPartitions(Arc<str>, u32),
    /// Sets a config of a topic, or removes it.
    EditConfig {
        /// Topic name.
        topic: Arc<str>,
        /// Name of the config.
        key: String,
        /// New value; `None` restores the default.
        value: Option<String>,
    },
    /// Aborts the hanging transaction that starts at this offset of a partition.
    AbortTransaction(TopicPartition, i64),
    /// Aborts the open transaction of a transactional id and fences its producer.
    TerminateTransaction(Arc<str>),
    /// Deletes a topic with its records.
    DeleteTopic(Arc<str>),
    /// Deletes a group with its offsets.
    DeleteGroup(Arc<str>),
    /// Injects or undoes a fault; `None` stands for all nodes.
    Lab(Fault, Option<NodeId>),
    /// Forces a group of the development cluster to rebalance.
    Rebalance(Arc<str>),
}

/// Standard input of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum CommandInput {
    /// No input.
    #[default]
    Nothing,
    /// Output of another `kr` command with these arguments.
    Of(Vec<String>),
    /// Record to write. The words only name the change, and tell if it is a dry run.
    Record(Arc<RecordWrite>),
}

/// A `kr` command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Command {
    /// Arguments after `kr`.
    pub words: Vec<String>,
    /// Standard input.
    pub input: CommandInput,
    /// Object that the user has selected, if the review has other targets. Its name confirms a loss.
    pub subject: Option<String>,
}

/// Review of a change for its dialog, from [`kr_ops::review::Review`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChangeReview {
    /// Verb and object: `delete 2 topics`.
    pub action: String,
    /// Cluster that is changed: `in context prod` or `at HOST:PORT`.
    pub place: String,
    /// Risk.
    pub risk: Risk,
    /// Warnings of the review.
    pub warnings: Vec<String>,
    /// Warnings and notes that the command has printed besides, such as those about data that it could not read.
    pub messages: Vec<Message>,
    /// Effects that the table does not repeat.
    pub effects: Vec<String>,
    /// Table with the expected result.
    pub table: String,
    /// Name that the context or the risk requires as confirmation; without it, `y` is enough.
    pub required_name: Option<String>,
}

/// Result of a command.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandResult {
    /// Exit code; 0 if the whole command succeeded.
    pub code: u8,
    /// Standard output.
    pub output: String,
    /// Errors, warnings, notes and hints.
    pub messages: Vec<Message>,
    /// Text that the context requires as confirmation, if it was missing.
    pub wanted: Option<String>,
    /// Review of a dry run; `None` if there is nothing to change.
    pub review: Option<Box<ChangeReview>>,
}

impl CommandResult {
    /// Returns the result of a command that could not run.
    pub fn failed(reason: impl std::fmt::Display) -> Self {
        Self { code: 1, messages: vec![Level::Error.message(reason)], ..Self::default() }
    }

    /// Returns the first error.
    pub fn error(&self) -> Option<&str> {
        self.messages
            .iter()
            .find(|message| message.level == Level::Error)
            .map(|message| message.text.as_str())
    }
}

impl ChangeRequest {
    /// Returns the kind of the change.
    pub fn level(&self) -> RiskLevel {
        match self {
            Self::Lab(..) | Self::Rebalance(_) => RiskLevel::Lab,
            Self::DeleteTopic(_) | Self::DeleteGroup(_) => RiskLevel::Deletion,
            _ => RiskLevel::Change,
        }
    }

    /// Returns the command that makes the change, or with `is_trial` its dry run. `dev` is the name of the development
    /// cluster.
    pub fn command(&self, is_trial: bool, dev: &str) -> Command {
        let words = |verb: &str, names: &[String]| Command::of(verb, names, is_trial);
        let name = |name: &Arc<str>| [name.to_string()];

        // The number in `with_options` counts the words of the subcommand, after which the options are inserted.
        match self {
            Self::ElectPreferred(partitions) => {
                let names: Vec<String> = partitions.iter().map(ToString::to_string).collect();
                words("partition leaders elect --preferred", &names)
            }
            Self::ElectUnclean(partition) => {
                words("partition leaders elect --unclean", &[partition.to_string()])
            }
            Self::Reassign(partition, to) => {
                words("reassign run --no-wait", &[format!("{partition}={}", ids(to))])
            }
            Self::Drain(broker) => {
                let plan = format!("reassign plan drain {broker} --out -");
                let plan = plan.split(' ').map(str::to_owned).collect();
                Command {
                    input: CommandInput::Of(plan),
                    subject: Some(broker.to_string()),
                    ..words("reassign run --no-wait -", &[])
                }
            }
            Self::ResetOffsets { group, topic, to } => {
                let topics = topic
                    .as_ref()
                    .map_or_else(|| "--all-topics".to_owned(), |topic| format!("--topic={topic}"));
                words("group reset", &name(group)).with_options(2, [format!("--to={to}"), topics])
            }
            Self::SkipRecords { group, partition: TopicPartition { topic, partition }, last } => {
                let options = [format!("--topic={topic}:{partition}"), format!("--to=offset:{}", *last + 1)];
                words("group reset", &name(group)).with_options(2, options)
            }
            Self::Resend { partition: TopicPartition { topic, partition }, offset, to } => {
                let subject = to.is_none().then(|| topic.to_string());
                let to = to.iter().map(|to| format!("--to={to}"));
                let command = words(&format!("resend --record {partition}:{offset}"), &name(topic));
                Command { subject, ..command.with_options(1, to) }
            }
            Self::WriteRecord(write) => Command {
                input: CommandInput::Record(Arc::clone(write)),
                ..words("produce", &name(&write.record.topic))
            },
            Self::CreateTopic(topic) => {
                words("topic create", std::slice::from_ref(&topic.name)).with_options(2, topic.options())
            }
            Self::AddPartitions(topic, total) => {
                words("topic add-partitions", &[topic.to_string(), total.to_string()])
            }
            Self::EditConfig { topic, key, value } => match value {
                Some(value) => words("topic config set", &[topic.to_string(), format!("{key}={value}")]),
                None => words("topic config unset", &[topic.to_string(), key.clone()]),
            },
            Self::AbortTransaction(partition, offset) => {
                words(&format!("txn abort --start-offset {offset}"), &[partition.to_string()])
            }
            Self::TerminateTransaction(id) => words("txn terminate", &name(id)),
            Self::DeleteTopic(topic) => words("topic delete", &name(topic)),
            Self::DeleteGroup(group) => words("group delete", &name(group)),
            Self::Lab(fault, node) => {
                let mut command = words(&format!("dev {}", fault.verb()), &[]);
                command.words.extend(fault_argument(*fault, *node).into_iter().chain(name_option(dev)));
                command
            }
            Self::Rebalance(group) => words("dev rebalance", &name(group)).with_options(2, name_option(dev)),
        }
    }
}

/// Returns the option that selects a development cluster. Without it, `KR_DEV_NAME` could select another one.
fn name_option(dev: &str) -> [String; 2] {
    ["--name".to_owned(), dev.to_owned()]
}

impl Command {
    /// Creates a command from words without special characters, and the names that it acts on.
    fn of(verb: &str, names: &[String], is_trial: bool) -> Self {
        let mut words: Vec<String> = verb.split(' ').map(str::to_owned).collect();
        words.extend(is_trial.then(|| "--dry-run".to_owned()));
        // Names that start with a dash must not be parsed as options.
        words.extend(names.iter().any(|name| name.starts_with('-')).then(|| "--".to_owned()));
        words.extend(names.iter().cloned());
        Self { words, ..Self::default() }
    }

    /// Inserts options after this number of words.
    fn with_options(mut self, after: usize, options: impl IntoIterator<Item = String>) -> Self {
        self.words.splice(after..after, options);
        self
    }

    /// Returns the command line to copy; `options` select the cluster.
    pub fn line(&self, options: &str) -> String {
        let line = |words: &[String]| {
            let words: Vec<String> = words.iter().map(|text| word(text)).collect();
            let options = if options.is_empty() { String::new() } else { format!(" {options}") };
            format!("kr{options} {}", words.join(" "))
        };
        match &self.input {
            CommandInput::Nothing | CommandInput::Record(_) => line(&self.words),
            CommandInput::Of(words) => format!("{} | {}", line(words), line(&self.words)),
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    fn line(change: &ChangeRequest, is_trial: bool) -> String {
        change.command(is_trial, "dev").line("-c prod")
    }

    #[test]
    fn changes_run_the_equivalent_commands() {
        let partition = TopicPartition::new("orders", PartitionId(7));
        let cases = [
            (
                ChangeRequest::ElectPreferred(vec![partition.clone()]),
                "kr -c prod partition leaders elect --preferred orders-7",
            ),
            (
                ChangeRequest::ElectUnclean(partition.clone()),
                "kr -c prod partition leaders elect --unclean orders-7",
            ),
            (
                ChangeRequest::Reassign(partition, vec![NodeId(2), NodeId(3)]),
                "kr -c prod reassign run --no-wait orders-7=2,3",
            ),
            (
                ChangeRequest::Drain(NodeId(3)),
                "kr -c prod reassign plan drain 3 --out - | kr -c prod reassign run --no-wait -",
            ),
            (
                ChangeRequest::ResetOffsets { group: "billing".into(), topic: None, to: "-1h".to_owned() },
                "kr -c prod group reset --to=-1h --all-topics billing",
            ),
            (ChangeRequest::DeleteTopic("a b".into()), "kr -c prod topic delete 'a b'"),
            (ChangeRequest::DeleteGroup("-x".into()), "kr -c prod group delete -- -x"),
        ];
        for (change, wanted) in cases {
            assert_eq!(line(&change, false), wanted);
        }
        assert_eq!(
            line(&ChangeRequest::DeleteGroup("-x".into()), true),
            "kr -c prod group delete --dry-run -- -x"
        );
        let kill = ChangeRequest::Lab(Fault::Kill, Some(NodeId(2)));
        assert_eq!(kill.command(false, "mine").line(""), "kr dev kill 2 --name mine");
        let all = ChangeRequest::Lab(Fault::Rebalance, None);
        assert_eq!(all.command(false, "dev").line(""), "kr dev rebalance --all --name dev");
        let one = ChangeRequest::Rebalance("-x".into());
        assert_eq!(one.command(false, "mine").line(""), "kr dev rebalance --name mine -- -x");
    }

    #[test]
    fn drain_and_resend_are_confirmed_with_the_selected_object() {
        let subject = |change: ChangeRequest| change.command(true, "dev").subject;
        let resend = |to: Option<&str>| ChangeRequest::Resend {
            partition: TopicPartition::new("orders-dlt", PartitionId(0)),
            offset: Offset(1),
            to: to.map(str::to_owned),
        };

        assert_eq!(subject(ChangeRequest::Drain(NodeId(3))).as_deref(), Some("3"));
        assert_eq!(subject(resend(None)).as_deref(), Some("orders-dlt"));
        assert_eq!(subject(resend(Some("parked"))), None);
    }
}
