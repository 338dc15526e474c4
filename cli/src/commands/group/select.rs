//! Selection of groups: by name, by pattern, or all of them.

use std::collections::BTreeSet;

use kr_client::admin::{GroupListing, NameScope};
use kr_wire::ids::NodeId;
use regex::Regex;

use crate::commands::prelude::*;
use crate::inputs::selection::names::GroupNames;
use crate::inputs::selection::patterns::PatternArgs;

/// Adds to the help of `--prefix` and `--regex` that they can apply to `--topic`.
pub fn with_topic_patterns(option: clap::Arg) -> clap::Arg {
    if !matches!(option.get_id().as_str(), "prefix" | "regex") {
        return option;
    }
    let help = option.get_help().map(|help| format!("{help}; without a group, the names in --topic"));
    option.help(help.unwrap_or_default())
}

/// Groups by name or pattern.
#[derive(Clone, Debug, Default, Args)]
pub struct GroupSelection {
    #[command(flatten)]
    pub names: GroupNames,
    /// Treat GROUP as regular expressions that match whole names
    #[arg(long, conflicts_with = "prefix")]
    regex: bool,
    /// Treat GROUP as name prefixes
    #[arg(long)]
    prefix: bool,
    /// Select all groups
    #[arg(long, conflicts_with_all = ["names", "groups"])]
    all_groups: bool,
}

/// Matching rule for names.
pub enum Pattern {
    /// Exactly one of these names.
    Exact(BTreeSet<String>),
    /// Names that start with one of these texts.
    Prefix(Vec<String>),
    /// Names that match one of these patterns completely.
    Regex(Vec<Regex>),
    /// All names.
    All,
}

impl Pattern {
    /// Creates the matching rule. `regex` and `prefix` determine the type of the texts.
    pub fn of(texts: Vec<String>, regex: bool, prefix: bool) -> Result<Self, CliError> {
        if prefix && texts.iter().any(String::is_empty) {
            return Err(CliError::usage("the prefix is empty and would match every group")
                .hint("if a variable of your script is empty, fix that; to select every group, use --all-groups or --regex '.*'"));
        }
        if !regex {
            return Ok(if prefix { Self::Prefix(texts) } else { Self::Exact(texts.into_iter().collect()) });
        }
        let whole = |text: &String| {
            Regex::new(&format!("^(?:{text})$")).map_err(|error| {
                CliError::usage(format!("\"{text}\" is not a valid regular expression")).caused_by(error)
            })
        };
        texts.iter().map(whole).collect::<Result<_, _>>().map(Self::Regex)
    }

    /// Lists all visible groups, and the brokers that did not answer. The client records if a matching group may be hidden.
    pub async fn list_candidates(
        &self,
        client: &Client,
    ) -> Result<(Vec<GroupListing>, Vec<(NodeId, kr_client::Error)>), kr_client::Error> {
        let scopes: Vec<NameScope> = match self {
            Self::Exact(names) => names.iter().cloned().map(NameScope::Exact).collect(),
            Self::Prefix(prefixes) => prefixes.iter().cloned().map(NameScope::Prefix).collect(),
            Self::Regex(patterns) => {
                patterns.iter().map(|pattern| NameScope::from_anchored_regex(pattern.as_str())).collect()
            }
            Self::All => return client.list_groups().await,
        };
        client.list_groups_for(&scopes).await
    }

    /// Returns true if the name matches.
    pub fn matches(&self, name: &str) -> bool {
        match self {
            Self::Exact(names) => names.contains(name),
            Self::Prefix(beginnings) => beginnings.iter().any(|beginning| name.starts_with(beginning)),
            Self::Regex(patterns) => patterns.iter().any(|pattern| pattern.is_match(name)),
            Self::All => true,
        }
    }
}

impl GroupSelection {
    /// Selects groups by name.
    pub fn of(names: GroupNames) -> Self {
        Self { names, ..Self::default() }
    }

    /// Divides `--prefix` and `--regex` between the groups and these values of `--topic`. They apply to the topics only if
    /// the line names no group.
    pub fn share_patterns(&self, topics: &[String]) -> (Self, PatternArgs) {
        if !self.names.is_empty() || topics.is_empty() {
            return (self.clone(), PatternArgs::default());
        }
        (
            Self { regex: false, prefix: false, ..self.clone() },
            PatternArgs { regex: self.regex, prefix: self.prefix },
        )
    }

    /// Returns true if several groups may be selected.
    pub fn is_many(&self) -> bool {
        self.is_pattern() || self.names.count() > 1
    }

    /// Returns true if the selection may include groups that were not named.
    pub fn is_pattern(&self) -> bool {
        self.has_pattern_option() || self.all_groups
    }

    /// Returns true if `--prefix` or `--regex` was given.
    pub fn has_pattern_option(&self) -> bool {
        self.regex || self.prefix
    }

    /// Builds the matching rule from the arguments.
    pub fn pattern(&self, context: &mut Context) -> Result<Pattern, CliError> {
        if self.all_groups && self.has_pattern_option() {
            return Err(CliError::usage("with --all-groups, --prefix and --regex need --topic"));
        }
        if self.all_groups {
            return Ok(Pattern::All);
        }
        Pattern::of(self.names.read(context)?, self.regex, self.prefix)
    }

    /// Returns the given names, or those of the existing groups that match.
    ///
    /// Returns an error if groups may be missing, because a broker is down.
    pub async fn read(&self, context: &mut Context) -> Result<Vec<String>, CliError> {
        if !self.is_pattern() {
            return self.names.read(context);
        }
        let pattern = self.pattern(context)?;
        let listed = listed(&context.client().await?, &pattern).await?.into_iter().map(|group| group.id);
        Ok(listed.filter(|id| pattern.matches(id)).collect())
    }
}

/// Returns all consumer groups, or an error if a broker did not respond or some groups have no coordinator.
async fn listed(client: &Client, pattern: &Pattern) -> Result<Vec<GroupListing>, CliError> {
    let (listed, leaderless) = tokio::join!(pattern.list_candidates(client), leaderless(client));
    let (groups, failed) = listed?;
    if let Some((_, error)) = failed.into_iter().next() {
        return Err(error.into());
    }
    match leaderless {
        Some(failure) => Err(CliError::failed(failure.message).hint("name the groups, or see `kr doctor`")),
        None => Ok(groups),
    }
}

/// Returns a failure if a partition of the offsets topic has no leader, because its groups are missing in the list.
pub(super) async fn leaderless(client: &Client) -> Option<Failure> {
    const OFFSETS: &str = "__consumer_offsets";
    let (_, topic) = client.describe_topics(&[OFFSETS]).await.ok()?.pop()?;
    // Without the topic there are no groups. If access to it is denied, this check is impossible.
    let partitions = topic.ok()?.partitions;
    let without = partitions.iter().filter(|partition| partition.leader.is_none()).count();
    if without == 0 {
        return None;
    }

    let all = partitions.len();
    let message = format!(
        "{without} of {all} partitions of {OFFSETS} have no leader: their groups are missing from the list"
    );
    let failure = Failure::new("COORDINATOR_NOT_AVAILABLE", OFFSETS, message)
        .hint("right after a restart, try again; otherwise see `kr doctor`");
    Some(failure)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn regular_expressions_match_whole_names() {
        let pattern = Pattern::of(vec!["a|b.".to_owned()], true, false).unwrap();
        let matched: Vec<&str> =
            ["a", "bc", "ab", "xbc", "b"].into_iter().filter(|name| pattern.matches(name)).collect();
        assert_eq!(matched, ["a", "bc"]);
        assert!(Pattern::of(vec!["(".to_owned()], true, false).is_err());
    }

    #[test]
    fn names_are_literal_by_default() {
        let pattern = Pattern::of(vec!["a.".to_owned()], false, false).unwrap();
        assert!(pattern.matches("a.") && !pattern.matches("ab"));
        let pattern = Pattern::of(vec!["a.".to_owned()], false, true).unwrap();
        assert!(pattern.matches("a.b") && !pattern.matches("ab"));
    }
}
