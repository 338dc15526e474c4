//! Description of a fault rule: the requests that it selects, its action, and how often it fires.

use std::fmt;

use kr_wire::error_code::ErrorCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::errors::ErrorName;
use crate::selection::{Api, Selector, SelectorError};

/// Rule that injects a fault into requests. Without a limit, it fires for every selected request until it is removed.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultRule {
    /// Requests that the rule applies to.
    pub selector: Selector,
    /// Effect on these requests.
    pub action: FaultAction,
    /// Maximum number of hits in the whole cluster.
    pub times: Option<u64>,
    /// Number of selected requests that pass before the rule starts to fire.
    pub skip: u64,
    /// Chance that the rule fires for a selected request.
    pub chance: Option<Chance>,
    /// Time after which the rule stops firing.
    pub duration_ms: Option<u64>,
}

/// Effect of a rule on a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum FaultAction {
    /// Return this error for the selected items.
    Error(ErrorName),
    /// Let the schema registry return this HTTP status, or this error code, which starts with the status.
    RegistryError(u16),
    /// Do the work, and send the response later.
    Delay {
        /// Length of the delay.
        ms: u64,
    },
    /// Treat the client as if it had exceeded a quota.
    Throttle {
        /// Throttle time.
        ms: u64,
    },
    /// Ignore the request and all later ones on its connection.
    Silence,
    /// Close the connection without doing the work.
    CloseBefore,
    /// Do the work, and close the connection instead of sending the response.
    CloseAfter,
}

/// Probability, with the seed that decides which of the selected requests are hit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Chance {
    /// Probability from 0 to [`Chance::CERTAIN`].
    pub parts_per_million: u32,
    /// Seed of the random numbers.
    pub seed: u64,
}

impl Chance {
    /// Probability of 100%.
    pub const CERTAIN: u32 = 1_000_000;

    /// Returns the probability in percent.
    pub fn percent(self) -> f64 {
        f64::from(self.parts_per_million) / f64::from(Self::CERTAIN / 100)
    }
}

/// Reason why a rule cannot be added or found.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RuleError {
    /// The selector can never match.
    #[error(transparent)]
    Selector(#[from] SelectorError),
    /// An API of the rule cannot return its error.
    #[error("{api} cannot return {code}")]
    NotReturned {
        /// The API.
        api: Api,
        /// The error.
        code: ErrorCode,
    },
    /// The rule names no API, and none that it selects can return its error.
    #[error("none of the selected requests can return {0}")]
    NeverReturned(ErrorCode),
    /// The action is one of nodes, but the rule is for the schema registry.
    #[error("the schema registry does not support {0}")]
    NotForRegistry(FaultAction),
    /// The error is one of the schema registry, but the rule is for nodes.
    #[error("Kafka has no error {0}")]
    OnlyForRegistry(u16),
    /// The rule is for the schema registry, and the cluster has none.
    #[error("the cluster has no schema registry")]
    NoRegistry,
    /// The cluster has the maximum number of active rules.
    #[error("the cluster already has {0} active fault rules")]
    TooMany(usize),
    /// There is no rule with this id.
    #[error("there is no fault rule {0}")]
    Unknown(u64),
}

impl FaultRule {
    /// Creates a rule that fires until it is removed.
    pub fn new(selector: Selector, action: FaultAction) -> Self {
        Self { selector, action, times: None, skip: 0, chance: None, duration_ms: None }
    }
}

impl FaultAction {
    /// Returns the name of the kind of action.
    pub fn name(self) -> &'static str {
        match self {
            Self::Error(_) | Self::RegistryError(_) => "error",
            Self::Delay { .. } => "delay",
            Self::Throttle { .. } => "throttle",
            Self::Silence => "silence",
            Self::CloseBefore => "close-before",
            Self::CloseAfter => "close-after",
        }
    }
}

/// Writes the action as options of the command line.
impl fmt::Display for FaultAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Error(error) => write!(f, "--error {error}"),
            Self::RegistryError(code) => write!(f, "--error {code}"),
            Self::Delay { ms } => write!(f, "--delay {}", exact_duration(*ms)),
            Self::Throttle { ms } => write!(f, "--throttle {}", exact_duration(*ms)),
            Self::Silence => f.write_str("--silence"),
            Self::CloseBefore => f.write_str("--close before"),
            Self::CloseAfter => f.write_str("--close after"),
        }
    }
}

/// Writes the rule as options of `kr dev fault add`.
impl fmt::Display for FaultRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.selector != Selector::default() {
            write!(f, "{} ", self.selector)?;
        }
        write!(f, "{}", self.action)?;
        match self.times {
            Some(1) => f.write_str(" --once")?,
            Some(times) => write!(f, " --times {times}")?,
            None => {}
        }
        if self.skip > 0 {
            write!(f, " --skip {}", self.skip)?;
        }
        if let Some(chance) = self.chance {
            write!(f, " --chance {}% --seed {}", chance.percent(), chance.seed)?;
        }
        self.duration_ms.map_or(Ok(()), |ms| write!(f, " --for {}", exact_duration(ms)))
    }
}

/// Formats a duration without rounding it.
fn exact_duration(ms: u64) -> String {
    if ms > 0 && ms.is_multiple_of(1000) { format!("{}s", ms / 1000) } else { format!("{ms}ms") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rule_is_written_as_options() {
        let chance = Some(Chance { parts_per_million: 125_000, seed: 7 });
        let rule = FaultRule::new(Selector::default(), FaultAction::Delay { ms: 1250 });
        let rule = FaultRule { times: Some(3), skip: 1, chance, duration_ms: Some(60_000), ..rule };
        assert_eq!(rule.to_string(), "--delay 1250ms --times 3 --skip 1 --chance 12.5% --seed 7 --for 60s");
    }
}
