//! Conditions of `kr wait`: parsing and evaluation.

use std::fmt;
use std::str::FromStr;

use kr_client::admin::ClusterNode;
use kr_client::admin::{Hidden, Listing, Positions, TotalLag};
use kr_client::{Client, ErrorCode, Route};
use kr_connect::{Connect, State, Summary};
use kr_text::count::counted;
use kr_wire::ids::NodeId;

use crate::cluster::unconfirmed;
use crate::error::OpsError;
use crate::group::drained;
use crate::report::hidden_failure;

/// Condition to wait for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Condition {
    /// All replicas of one or all topics are in sync.
    IsrFull(Option<String>),
    /// A topic exists, or does not exist.
    Topic { name: String, exists: bool },
    /// A group is in this state, in lower case.
    Group { id: String, state: String },
    /// The lag of a group is below this number of records.
    Lag { id: String, below: i64 },
    /// No reassignment is in progress.
    Reassigned,
    /// The metadata quorum has a leader, and all voters follow it.
    Quorum,
    /// A broker is active, or is not.
    Broker { id: i32, in_service: bool },
    /// At least this many brokers are active.
    Brokers(usize),
    /// A feature has at least this level.
    Feature { name: String, level: i16 },
}

/// Condition that the workers of Kafka Connect answer: a connector has a state, or does not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectorCondition {
    name: String,
    state: Option<State>,
}

impl ConnectorCondition {
    const ABSENT: &str = "absent";

    /// Parses `NAME` or `NAME:STATE`. A name may contain colons.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (before, last) = text.rsplit_once(':').unwrap_or((text, ""));
        let (name, state) = match State::ALL.into_iter().find(|state| state.name().eq_ignore_ascii_case(last))
        {
            Some(state) => (before, Some(state)),
            None if last == Self::ABSENT => (before, None),
            None => (text, Some(State::Running)),
        };
        if name.is_empty() {
            return Err("the connector has no name: use connector=NAME or connector=NAME:STATE".to_owned());
        }
        Ok(Self { name: name.to_owned(), state })
    }

    /// Returns true if the condition holds, and a description of the current state.
    pub async fn check(&self, connect: &Connect) -> Result<(bool, String), OpsError> {
        let summary = connect.list_named(&[self.name.as_str()].into()).await?.pop();
        let seen = summary.as_ref().map_or_else(|| "it does not exist".to_owned(), Summary::describe);
        Ok((summary.map(|summary| summary.state) == self.state, seen))
    }
}

impl fmt::Display for ConnectorCondition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "connector={}:{}", self.name, self.state.map_or(Self::ABSENT, State::name))
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::IsrFull(None) => f.write_str("isr-full"),
            Self::IsrFull(Some(topic)) => write!(f, "isr-full={topic}"),
            Self::Topic { name, exists: true } => write!(f, "topic={name}"),
            Self::Topic { name, exists: false } => write!(f, "topic={name}:absent"),
            Self::Group { id, state } => write!(f, "group={id}:{state}"),
            Self::Lag { id, below } => write!(f, "lag={id}<{below}"),
            Self::Reassigned => f.write_str("reassign=done"),
            Self::Quorum => f.write_str("quorum"),
            Self::Broker { id, in_service: true } => write!(f, "broker={id}:unfenced"),
            Self::Broker { id, in_service: false } => write!(f, "broker={id}:fenced"),
            Self::Brokers(count) => write!(f, "brokers={count}"),
            Self::Feature { name, level } => write!(f, "feature={name}>={level}"),
        }
    }
}

impl FromStr for Condition {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = |wanted: &str| format!("`{text}` is not a condition: use {wanted}");
        let (kind, rest) = text.split_once('=').map_or((text, None), |(kind, rest)| (kind, Some(rest)));
        let named = |name: &str| Some(name.to_owned()).filter(|name| !name.is_empty());

        match (kind, rest) {
            ("isr-full", None) => Ok(Self::IsrFull(None)),
            ("isr-full", Some(topic)) => {
                named(topic).map(|topic| Self::IsrFull(Some(topic))).ok_or_else(|| wrong("isr-full=TOPIC"))
            }
            ("topic", Some(rest)) => {
                let (name, exists) = match rest.strip_suffix(":absent") {
                    Some(name) => (name, false),
                    None => (rest, true),
                };
                named(name).map(|name| Self::Topic { name, exists }).ok_or_else(|| wrong("topic=NAME"))
            }
            ("group", Some(rest)) => {
                let (id, state) = rest.rsplit_once(':').ok_or_else(|| wrong("group=G:STATE"))?;
                let state = state.to_ascii_lowercase();
                if id.is_empty() || state.is_empty() {
                    return Err(wrong("group=G:STATE"));
                }
                Ok(Self::Group { id: id.to_owned(), state })
            }
            ("lag", Some(rest)) => {
                let parsed =
                    rest.rsplit_once('<').and_then(|(id, below)| Some((named(id)?, below.parse().ok()?)));
                let (id, below) = parsed.ok_or_else(|| wrong("lag=G<N"))?;
                Ok(Self::Lag { id, below })
            }
            ("reassign", Some("done")) => Ok(Self::Reassigned),
            ("quorum", None) => Ok(Self::Quorum),
            ("broker", Some(rest)) => {
                let wrong = || wrong("broker=ID:unfenced or broker=ID:fenced");
                let (id, state) = rest.split_once(':').ok_or_else(wrong)?;
                let in_service = match state {
                    "unfenced" => true,
                    "fenced" => false,
                    _ => return Err(wrong()),
                };
                Ok(Self::Broker { id: id.parse().map_err(|_| wrong())?, in_service })
            }
            ("brokers" | "brokers>", count) => {
                let count = count.and_then(|count| count.parse().ok()).filter(|count| *count > 0);
                count.map(Self::Brokers).ok_or_else(|| wrong("brokers=N, with a number above 0"))
            }
            ("feature", Some(rest)) => {
                let parsed =
                    rest.split_once(">=").and_then(|(name, level)| Some((named(name)?, level.parse().ok()?)));
                let (name, level) = parsed.ok_or_else(|| wrong("feature=NAME>=LEVEL"))?;
                Ok(Self::Feature { name, level })
            }
            _ => Err(wrong("one of those in `kr wait --help`")),
        }
    }
}

impl Condition {
    /// Returns true if the condition holds, and a description of the current state. It does not hold if only an outdated
    /// broker, or one broker in place of others, confirms it.
    pub async fn check(&self, client: &Client) -> Result<(bool, String), OpsError> {
        // Coordinators do not need the controllers.
        if matches!(self, Self::Group { .. } | Self::Lag { .. }) {
            return self.observe(client).await;
        }

        client.catch_up(&[]).await;
        let (holds, seen) = self.observe(client).await?;
        if let Some(outdated) = client.outdated()
            && holds
        {
            return Ok((false, outdated.to_string()));
        }

        if holds && matches!(self, Self::IsrFull(_)) {
            let doubt = unconfirmed::doubts(client).await.into_iter().next();
            return Ok(doubt.map_or((true, seen), |doubt| (false, doubt.message)));
        }
        Ok((holds, seen))
    }

    /// Checks the condition once. Returns true if it holds, and a description of the current state.
    async fn observe(&self, client: &Client) -> Result<(bool, String), OpsError> {
        match self {
            Self::IsrFull(Some(name)) => Ok(kr_collect::is_isr_full(client, Some(name)).await?),
            Self::IsrFull(None) => {
                let observed = kr_collect::is_isr_full(client, None).await?;
                self.unless_hidden(client.hidden(Listing::Topics).await, observed)
                    .map_err(|error| error.hint("name each topic: --for isr-full=TOPIC"))
            }
            Self::Topic { name, exists } => Ok(match (client.find_topic(name).await?, exists) {
                (None, exists) => (!exists, "it does not exist".to_owned()),
                (Some(_), false) => (false, "it exists".to_owned()),
                (Some(topic), true) => {
                    let leaderless =
                        topic.partitions.iter().filter(|partition| partition.leader.is_none()).count();
                    let seen =
                        format!("{leaderless} of {} partitions have no leader", topic.partitions.len());
                    (leaderless == 0, seen)
                }
            }),
            Self::Group { id, state } => group(client, id, state).await,
            Self::Lag { id, below } => {
                let observed = lag(client, id, *below).await?;
                self.unless_hidden(client.hidden_offsets_of(id).await, observed)
            }
            Self::Reassigned => {
                let count = client.list_reassignments(None).await?.len();
                Ok((count == 0, format!("{count} reassignments are running")))
            }
            Self::Quorum => Ok(kr_collect::is_quorum_full(client).await?),
            Self::Broker { id, in_service } => {
                let brokers = client.describe_cluster().await?.brokers;
                if brokers.is_empty() {
                    return Ok((false, "the cluster lists no brokers yet".to_owned()));
                }

                let broker = brokers.iter().find(|broker| broker.id == NodeId(*id));
                let is_in_service = broker.is_some_and(ClusterNode::is_in_service);
                let seen = match broker {
                    None => "it does not exist",
                    Some(_) if is_in_service => "it is not fenced",
                    Some(_) => "it is fenced",
                };
                Ok((is_in_service == *in_service, seen.to_owned()))
            }
            Self::Brokers(wanted) => {
                let brokers = client.describe_cluster().await?.brokers;
                let count = brokers.iter().filter(|broker| broker.is_in_service()).count();
                Ok((count >= *wanted, format!("the cluster has {}", counted(count, "active broker"))))
            }
            Self::Feature { name, level } => {
                let features = client.node_versions_now(Route::Any).await?.features;
                let feature = features.iter().find(|feature| feature.name == *name);
                let now = feature.and_then(|feature| feature.finalized);
                let seen =
                    now.map_or("it has no finalized level".to_owned(), |now| format!("it is at level {now}"));
                Ok((now.is_some_and(|now| now >= *level), seen))
            }
        }
    }

    /// Returns the result of a check that used a listing. Fails if the condition seems to hold, but the listing may be
    /// incomplete.
    fn unless_hidden(
        &self,
        hidden: Option<Hidden>,
        (holds, seen): (bool, String),
    ) -> Result<(bool, String), OpsError> {
        match hidden {
            Some(hidden) if holds => {
                Err(OpsError::new(hidden_failure(&hidden).kind, format!("cannot confirm {self}: {hidden}")))
            }
            _ => Ok((holds, seen)),
        }
    }
}

async fn group(client: &Client, id: &str, wanted: &str) -> Result<(bool, String), OpsError> {
    let state = match client.describe_group(id).await {
        Ok(group) => group.state.to_ascii_lowercase(),
        Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => "dead".to_owned(),
        Err(error) => return Err(error.into()),
    };
    Ok((state == wanted, format!("it is {state}")))
}

async fn lag(client: &Client, id: &str, below: i64) -> Result<(bool, String), OpsError> {
    let mut positions = match client.describe_group(id).await {
        Ok(group) => client.positions_of(&group).await?,
        Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => Positions::new(),
        Err(error) => return Err(error.into()),
    };

    let unreadable = drained::clear_lag(client, &mut positions, below).await;
    let (is_below, seen) = lag_below(&positions, below);
    match unreadable {
        Some(error) if !is_below => {
            Ok((false, format!("{seen}, which may include transaction markers ({error})")))
        }
        _ => Ok((is_below, seen)),
    }
}

/// Returns true if the lag of a group is below the limit. An unknown lag never is.
fn lag_below(positions: &Positions, below: i64) -> (bool, String) {
    if positions.values().all(|position| position.committed.is_none()) {
        return (false, "it has no committed offset".to_owned());
    }
    let total: TotalLag = positions.values().collect();
    let unknown = positions.iter().find(|(_, position)| position.unread().is_none());
    let why = unknown.map_or_else(String::new, |(partition, position)| match position.committed {
        _ if position.log.end.is_none() => format!(": the log end offset of {partition} is unknown"),
        None => format!(": it has no committed offset for {partition}"),
        Some(_) => format!(": its committed offset for {partition} is beyond the end of the log"),
    });
    let is_below = total.exact().is_some_and(|lag| lag < below);
    (is_below, format!("its lag is {total}{why}"))
}

#[cfg(test)]
mod tests {
    use kr_client::admin::{CommittedOffset, LogRange, Position, TopicPartition};
    use kr_wire::ids::{Offset, PartitionId};

    use super::*;

    fn position(partition: i32, committed: Option<i64>, end: Option<i64>) -> (TopicPartition, Position) {
        let offset = |offset| CommittedOffset {
            offset: Offset(offset),
            leader_epoch: None,
            metadata: String::new(),
            lag: None,
        };
        let log = LogRange { start: Some(Offset(0)), end: end.map(Offset), stable_end: None };
        (TopicPartition::new("t", PartitionId(partition)), Position { committed: committed.map(offset), log })
    }

    #[test]
    fn an_unknown_lag_does_not_satisfy_the_condition() {
        let evaluate = |second| lag_below(&[position(0, Some(9), Some(10)), second].into(), 100);
        assert_eq!(evaluate(position(1, Some(8), Some(10))), (true, "its lag is 3".to_owned()));
        let unread = "its lag is at least 1: it has no committed offset for t-1".to_owned();
        assert_eq!(evaluate(position(1, None, Some(1000))), (false, unread));
        let offline = "its lag is at least 1: the log end offset of t-1 is unknown".to_owned();
        assert_eq!(evaluate(position(1, Some(5), None)), (false, offline));
        assert!(evaluate(position(1, None, Some(0))).0);
        assert!(!lag_below(&Positions::new(), 100).0);
    }

    #[test]
    fn parsed_and_formatted_conditions_are_equal() {
        for text in [
            "isr-full",
            "isr-full=orders",
            "topic=orders",
            "topic=orders:absent",
            "group=a:b:empty",
            "lag=a<b<100",
            "reassign=done",
            "quorum",
            "broker=3:unfenced",
            "broker=3:fenced",
            "feature=metadata.version>=25",
        ] {
            assert_eq!(text.parse::<Condition>().unwrap().to_string(), text);
        }
        assert_eq!(
            "group=g:Stable".parse(),
            Ok(Condition::Group { id: "g".to_owned(), state: "stable".to_owned() })
        );
    }

    #[test]
    fn invalid_condition_is_rejected_with_the_expected_form() {
        for text in [
            "",
            "isr",
            "isr-full=",
            "topic=",
            "group=g",
            "lag=g",
            "lag=<5",
            "broker=x:fenced",
            "feature=a",
            "reassign=x",
        ] {
            assert!(text.parse::<Condition>().is_err(), "{text}");
        }
        assert_eq!("lag=g".parse::<Condition>().unwrap_err(), "`lag=g` is not a condition: use lag=G<N");
    }
}
