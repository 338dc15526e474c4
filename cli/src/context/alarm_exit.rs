//! Exit code of `kr doctor`, `kr explain`, `kr group explain` and `kr pulse`, and the last line that explains it.
//!
//! Each command has its own default condition. With `--fail-on alarm`, all have the same.

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use kr_kafka::finding::Severity;
use kr_text::count::counted;

use super::Context;
use crate::error::Exit;
use crate::output::severity::severity_values;

#[derive(Clone, Copy, Debug, ValueEnum)]
enum AlarmValue {
    /// A cause of severity warning or error, such as a late group
    Alarm,
}

/// `--fail-on` of commands that have no checks with severities.
#[derive(Debug, Args)]
pub(crate) struct FailOnAlarmArgs {
    /// Exit with code 3 only for an alarm, and for every alarm
    #[arg(long, value_name = "CONDITION")]
    fail_on: Option<AlarmValue>,
}

impl FailOnAlarmArgs {
    /// Returns the condition that the user has chosen, or else the default of the command.
    pub(crate) fn or(&self, default: ExitCondition) -> ExitCondition {
        if self.fail_on.is_some() { ExitCondition::Alarm } else { default }
    }
}

/// Value of `--fail-on` in `kr doctor`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum FailOn {
    /// Any alarm.
    Alarm,
    /// A finding with at least this severity.
    Finding(Severity),
}

impl FailOn {
    /// Returns the parser of the option.
    pub(crate) fn parser() -> impl TypedValueParser<Value = Self> {
        let values: Vec<PossibleValue> =
            AlarmValue::Alarm.to_possible_value().into_iter().chain(severity_values()).collect();
        PossibleValuesParser::new(values)
            .map(|text| Severity::parse(&text).map_or(Self::Alarm, Self::Finding))
    }
}

/// Condition for [`Exit::CONDITION`].
pub(crate) enum ExitCondition {
    /// There is an alarm.
    Alarm,
    /// The command's own condition is met, for this reason.
    Met(String),
    /// The command's own condition is not met, or it has none.
    NotMet,
}

/// Result of a diagnosis, as far as it decides the exit code.
pub(crate) struct AlarmExit {
    /// Number of alarms.
    pub(crate) alarms: usize,
    /// Condition that applies.
    pub(crate) condition: ExitCondition,
    /// Exit code if the condition is not met. It is a failure if data could not be read.
    pub(crate) otherwise: Exit,
    /// False if alarms may be missing.
    pub(crate) is_complete: bool,
}

impl AlarmExit {
    /// Returns the exit code, and prints the reason for it. A success with output for programs stays silent, because cron
    /// mails whatever a job prints.
    pub(crate) fn finish(self, context: &mut Context) -> Exit {
        let (exit, reason) = self.decide();
        let is_wanted = exit != Exit::DONE || context.view.format.is_for_people();
        if is_wanted && context.watched.is_none() {
            context.note(&format!("exit code {}: {reason}", exit.0));
        }
        exit
    }

    fn decide(self) -> (Exit, String) {
        let has_alarms = self.alarms > 0;
        let alarms = match self.alarms {
            0 if self.is_complete => "no alarms".to_owned(),
            0 => "no alarms in what could be checked".to_owned(),
            count => counted(count, "alarm"),
        };

        match self.condition {
            ExitCondition::Alarm if has_alarms => (Exit::CONDITION, alarms),
            ExitCondition::Met(reason) if has_alarms => (Exit::CONDITION, format!("{reason}; {alarms}")),
            ExitCondition::Met(reason) => {
                (Exit::CONDITION, format!("{reason}; {alarms} (see --fail-on alarm)"))
            }
            _ if self.otherwise != Exit::DONE => {
                (self.otherwise, format!("some data could not be read; {alarms}"))
            }
            _ if has_alarms => (Exit::DONE, format!("{alarms}, but --fail-on alarm is not set")),
            _ => (Exit::DONE, alarms),
        }
    }
}
