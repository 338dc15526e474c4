//! Forms for the values of a change: their fields, their keys, and the change that they describe. Only the syntax is
//! checked here. The dry run of the command checks the rest.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_monitor::format::counted;
use kr_monitor::format::words::ids;
use kr_monitor::snapshot::unrecorded::EffectiveConfig;
use kr_monitor::state::ClusterState;
use kr_wire::ids::{NodeId, Offset};

use super::{ChangeRequest, TopicDraft};

/// Change that a form asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FormKind {
    /// New position for the offsets of a group.
    Reset(Arc<str>),
    /// New replicas of a partition.
    Replicas(TopicPartition),
    /// Target of the record at an offset.
    ResendTo(TopicPartition, Offset),
    /// New topic.
    CreateTopic,
    /// New number of partitions of a topic.
    AddPartitions(Arc<str>),
    /// New value for a config of a topic.
    EditConfig(Arc<str>),
}

impl FormKind {
    /// Returns the title of the form.
    pub fn title(&self) -> String {
        match self {
            Self::Reset(group) => format!("Reset the offsets of {group}"),
            Self::Replicas(partition) => format!("Move the replicas of {partition}"),
            Self::ResendTo(partition, offset) => format!("Send offset {offset} of {partition} to a topic"),
            Self::CreateTopic => "Create a topic".to_owned(),
            Self::AddPartitions(topic) => format!("Add partitions to {topic}"),
            Self::EditConfig(topic) => format!("Edit a config of {topic}"),
        }
    }

    /// Returns the label and the description of each field.
    pub fn fields(&self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Reset(_) => &[
                ("position", "earliest, latest, OFFSET, +N, -N, TIME, -1h or group:OTHER"),
                ("topic", "empty for all its topics; TOPIC:0,1 for some partitions"),
            ],
            Self::Replicas(_) => &[("brokers", "ids separated by commas, the preferred leader first")],
            Self::ResendTo(..) => &[("topic", "an existing topic")],
            Self::CreateTopic => &[
                ("name", "letters, digits, '.', '_' and '-'"),
                ("partitions", "empty for the default of the cluster"),
                ("replicas", "empty for the default of the cluster"),
                ("configs", "optional, such as retention.ms=7d cleanup.policy=compact"),
            ],
            Self::AddPartitions(_) => &[("partitions", "the new total, or +N for N more")],
            Self::EditConfig(_) => &[
                ("config", "type a part of its name, or KEY=VALUE"),
                ("value", "units such as 7d and 1Gi are allowed; empty restores the default"),
            ],
        }
    }
}

/// Form with the text that the user has typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Form {
    /// Change that it asks for.
    pub kind: FormKind,
    /// Text of each field.
    pub values: Vec<String>,
    /// Index of the field that receives the keys.
    pub focus: usize,
    /// Index of the selected suggestion.
    pub choice: usize,
    /// Reason why the input was refused; may have several lines.
    pub error: Option<String>,
}

impl Form {
    /// Creates a form with its initial values.
    pub fn new(kind: FormKind, cluster: &ClusterState) -> Self {
        let mut values = vec![String::new(); kind.fields().len()];
        if let FormKind::Replicas(partition) = &kind
            && let Some(replicas) = cluster.target_replicas(partition)
        {
            values[0] = ids(&replicas);
        }
        Self { kind, values, focus: 0, choice: 0, error: None }
    }

    /// Returns the text of the field that receives the keys.
    pub fn input(&mut self) -> &mut String {
        &mut self.values[self.focus]
    }

    /// Returns true while the user chooses a config.
    pub fn is_choosing(&self) -> bool {
        matches!(self.kind, FormKind::EditConfig(_)) && self.focus == 0
    }

    /// Returns the configs whose names contain the typed text, best match first.
    pub fn suggestions<'a>(&self, cluster: &'a ClusterState) -> Vec<&'a EffectiveConfig> {
        let FormKind::EditConfig(topic) = &self.kind else { return Vec::new() };
        let Some((_, Ok(configs))) = cluster.unrecorded.configs_of(topic) else { return Vec::new() };
        let typed = self.values[0].trim();
        let mut found: Vec<_> = configs.iter().filter(|config| config.name.contains(typed)).collect();
        found.sort_by_key(|config| (*config.name != *typed, !config.name.starts_with(typed)));
        found
    }

    /// Takes the selected config and moves on to its value. Pasted text may contain both.
    pub fn choose(&mut self, cluster: &ClusterState) {
        if let Some((key, value)) = self.values[0].split_once('=') {
            self.values = vec![key.to_owned(), value.to_owned()];
        } else if let Some(config) = self.suggestions(cluster).get(self.choice) {
            self.values[0] = config.name.to_string();
        }
        (self.focus, self.choice) = (1, 0);
    }

    /// Returns the change. If a field is invalid, it gets the focus and the form gets an error.
    pub fn finish(&mut self, cluster: &ClusterState) -> Option<ChangeRequest> {
        self.change(cluster).map_err(|(field, error)| (self.focus, self.error) = (field, Some(error))).ok()
    }

    /// Parses the fields into a change. The error has the index of the invalid field and the reason.
    fn change(&self, cluster: &ClusterState) -> Result<ChangeRequest, (usize, String)> {
        let text = |field: usize| self.values[field].trim();
        let first = match text(0) {
            "" => return Err((0, format!("{} must not be empty", self.kind.fields()[0].0))),
            first => first.to_owned(),
        };
        let in_field = |field: usize| move |error: String| (field, error);

        Ok(match &self.kind {
            FormKind::Reset(group) => {
                let topic = Some(text(1).to_owned()).filter(|topic| !topic.is_empty());
                ChangeRequest::ResetOffsets { group: group.clone(), topic, to: first }
            }
            FormKind::Replicas(partition) => {
                ChangeRequest::Reassign(partition.clone(), brokers(&first).map_err(in_field(0))?)
            }
            FormKind::ResendTo(partition, offset) => {
                ChangeRequest::Resend { partition: partition.clone(), offset: *offset, to: Some(first) }
            }
            FormKind::CreateTopic => {
                let optional_count = |field| match text(field) {
                    "" => Ok(None),
                    text => count(text).map(Some).map_err(in_field(field)),
                };
                ChangeRequest::CreateTopic(TopicDraft {
                    name: first,
                    partitions: optional_count(1)?,
                    replicas: optional_count(2)?,
                    configs: pairs(text(3)).map_err(in_field(3))?,
                })
            }
            FormKind::AddPartitions(topic) => {
                let total = total_partitions(cluster, topic, &first).map_err(in_field(0))?;
                ChangeRequest::AddPartitions(topic.clone(), total)
            }
            FormKind::EditConfig(topic) => {
                let value = Some(text(1).to_owned()).filter(|value| !value.is_empty());
                ChangeRequest::EditConfig { topic: topic.clone(), key: first, value }
            }
        })
    }
}

fn count(text: &str) -> Result<u32, String> {
    text.parse().ok().filter(|count| *count > 0).ok_or_else(|| format!("\"{text}\" is not a number above 0"))
}

fn brokers(text: &str) -> Result<Vec<NodeId>, String> {
    let read = |id: &str| id.parse().map(NodeId).map_err(|_| format!("\"{id}\" is not a broker id"));
    let nodes = text.split(',').map(str::trim).map(read).collect::<Result<Vec<_>, _>>()?;
    match nodes.iter().find(|id| nodes.iter().filter(|other| other == id).count() > 1) {
        Some(id) => Err(format!("broker {id} is listed twice")),
        None => Ok(nodes),
    }
}

fn pairs(text: &str) -> Result<Vec<String>, String> {
    let pair = |word: &str| match word.starts_with(char::is_alphabetic) && word.contains('=') {
        true => Ok(word.to_owned()),
        false => Err(format!("\"{word}\" is not KEY=VALUE")),
    };
    text.split_whitespace().map(pair).collect()
}

fn total_partitions(cluster: &ClusterState, topic: &str, text: &str) -> Result<u32, String> {
    let found = cluster.topic(topic).ok_or_else(|| format!("there is no topic {topic}"))?;
    let now = u32::try_from(found.columns.len()).unwrap_or(u32::MAX);
    match count(text)? {
        more if text.starts_with('+') => Ok(now.saturating_add(more)),
        total if total > now => Ok(total),
        total => Err(format!(
            "{topic} already has {}: type a larger total, or +{total} to add {total}",
            counted(now.into(), "partition")
        )),
    }
}
