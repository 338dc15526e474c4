//! `kr dev fault add`: adds a rule that injects a fault into the selected requests.

use std::time::Duration;

use clap::ArgGroup;
use kr_devcluster::{Chance, ErrorName, FaultAction, FaultRule, Selector};
use kr_text::duration::{parse_duration, parse_with_unit};
use kr_text::spelling::nearest;
use kr_wire::error_code::ErrorCode;

use super::row::show_rules;
use crate::commands::dev::clusters::{WhichArgs, remote_error, running};
use crate::commands::dev::selector_args::SelectorArgs;
use crate::commands::prelude::*;

declare!("dev fault add", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev fault add --api Produce --topic orders --close after --once
  kr dev fault add --api Produce --topic orders --partition 0 --error NOT_ENOUGH_REPLICAS --times 3
  kr dev fault add --node '@leader:orders-0' --delay 2s --for 1m
  kr dev fault add --api OffsetCommit --group billing --error NOT_COORDINATOR --chance 20% --seed 7
  kr dev fault add --client-id 'billing-*' --api Fetch --throttle 500ms
  kr dev fault add --schema-registry='GET /schemas/*' --error 503 --times 2";

const ACTION: &str = "Action (one is required)";
const LIMITS: &str = "Limits";

/// Arguments of `kr dev fault add`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, group = ArgGroup::new("action").required(true))]
pub struct AddRuleArgs {
    #[command(flatten)]
    name: WhichArgs,

    #[command(flatten)]
    selector: SelectorArgs,

    /// Fail the selected items with this error, such as NOT_LEADER_OR_FOLLOWER. With REQUEST_TIMED_OUT and
    /// NOT_ENOUGH_REPLICAS_AFTER_APPEND, the records are still written. For the schema registry, an HTTP status or error code
    #[arg(long, value_name = "ERROR", value_parser = parse_error, allow_negative_numbers = true)]
    #[arg(group = "action", help_heading = ACTION)]
    #[arg(add = Names::Errors)]
    error: Option<FaultAction>,

    /// Do the work, and send the response this much later
    #[arg(long, value_name = "DURATION", value_parser = parse_with_unit, group = "action", help_heading = ACTION)]
    delay: Option<Duration>,

    /// Report this throttle time and stop reading from the connection for as long, like a quota
    #[arg(long, value_name = "DURATION", value_parser = parse_with_unit, group = "action", help_heading = ACTION)]
    throttle: Option<Duration>,

    /// Ignore the request and all later ones on its connection, which stays open
    #[arg(long, group = "action", help_heading = ACTION)]
    silence: bool,

    /// Close the connection instead of responding
    #[arg(long, value_name = "WHEN", value_enum, group = "action", help_heading = ACTION)]
    close: Option<CloseTime>,

    /// Fire once in the whole cluster
    #[arg(long, conflicts_with = "times", help_heading = LIMITS)]
    once: bool,

    /// Fire this many times in the whole cluster
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..), help_heading = LIMITS)]
    times: Option<u64>,

    /// Let this many selected requests pass first
    #[arg(long, value_name = "COUNT", help_heading = LIMITS)]
    skip: Option<u64>,

    /// Fire only for this share of the selected requests, such as 10% or 0.1
    #[arg(long, value_name = "SHARE", value_parser = parse_chance, help_heading = LIMITS)]
    #[arg(add = Names::FreeText)]
    chance: Option<u32>,

    /// Seed of --chance; the same seed hits the same positions in the order of requests [default: random]
    #[arg(long, value_name = "NUMBER", requires = "chance", help_heading = LIMITS)]
    seed: Option<u64>,

    /// Stop firing after this time
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_lifetime, help_heading = LIMITS)]
    duration: Option<Duration>,
}

/// Moment at which a connection is closed.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum CloseTime {
    /// Before the work: the request is lost
    Before,
    /// After the work: the acknowledgement is lost
    After,
}

impl AddRuleArgs {
    fn rule(&self, selector: Selector) -> FaultRule {
        let action = match (self.error, self.delay, self.throttle, self.close) {
            (Some(error), ..) => error,
            (_, Some(delay), ..) => FaultAction::Delay { ms: millis(delay) },
            (_, _, Some(time), _) => FaultAction::Throttle { ms: millis(time) },
            (.., Some(CloseTime::Before)) => FaultAction::CloseBefore,
            (.., Some(CloseTime::After)) => FaultAction::CloseAfter,
            (None, None, None, None) => FaultAction::Silence,
        };
        // A short seed is easy to copy.
        let seed = self.seed.unwrap_or_else(|| rand::random::<u16>().into());
        FaultRule {
            times: self.times.or(self.once.then_some(1)),
            skip: self.skip.unwrap_or(0),
            chance: self.chance.map(|parts_per_million| Chance { parts_per_million, seed }),
            duration_ms: self.duration.map(millis),
            ..FaultRule::new(selector, action)
        }
    }
}

/// Runs `kr dev fault add`.
pub async fn run(args: AddRuleArgs, context: &mut Context) -> Result<Exit, CliError> {
    if let Err(error) = args.rule(args.selector.selector_without_nodes()?).check() {
        return Err(error.hint().into_iter().fold(CliError::usage(error.to_string()), CliError::hint));
    }
    let remote = running(context, &args.name.name(context)?)?;
    let rule = args.rule(args.selector.selector(&remote).await?);
    show_rules(vec![remote.add_rule(rule).await.map_err(remote_error)?], context)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}

fn parse_error(text: &str) -> Result<FaultAction, String> {
    if let Ok(code @ (400..=599 | 40_000..=59_999)) = text.parse() {
        return Ok(FaultAction::RegistryError(code));
    }
    ErrorName::find(text).map(FaultAction::Error).ok_or_else(|| {
        match nearest(text, ErrorCode::all().map(ErrorCode::name)) {
            Some(name) => format!("Kafka has no such error; did you mean {name}?"),
            None => {
                "Kafka has no such error; use a name such as NOT_LEADER_OR_FOLLOWER, or its number".to_owned()
            }
        }
    })
}

/// Parses a share, and returns it in parts per million.
fn parse_chance(text: &str) -> Result<u32, String> {
    let (number, whole) = text.strip_suffix('%').map_or((text, 1.0), |percent| (percent, 100.0));
    let certain = f64::from(Chance::CERTAIN);
    let parts = number.trim().parse::<f64>().map(|number| (number / whole * certain).round());
    match parts {
        Ok(parts) if (1.0..=certain).contains(&parts) => Ok(parts as u32),
        _ => Err("use a share above 0 and up to 100%, such as 10% or 0.1".to_owned()),
    }
}

fn parse_lifetime(text: &str) -> Result<Duration, String> {
    let duration = parse_duration(text)?;
    if duration.is_zero() { Err("the rule would never fire".to_owned()) } else { Ok(duration) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chance_is_a_percentage_or_a_fraction() {
        for (text, parts) in [("10%", 100_000), ("0.1", 100_000), ("0.5%", 5_000), ("1", 1_000_000)] {
            assert_eq!(parse_chance(text), Ok(parts), "{text}");
        }
        for text in ["10", "0", "101%", "-1%", "NaN", "%", ""] {
            assert!(parse_chance(text).is_err(), "{text}");
        }
    }
}
