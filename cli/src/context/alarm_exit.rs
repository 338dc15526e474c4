//! Exit code of `kr doctor`, `kr explain` and `kr pulse`, and the last line that explains a failure.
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
    /// Returns true if the exit code 0 must mean that there is no alarm.
    pub(crate) fn is_set(&self) -> bool {
        self.fail_on.is_some()
    }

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
    /// Returns true if a finding of this severity makes the command fail.
    pub(crate) fn rejects(self, severity: Severity) -> bool {
        matches!(self, Self::Finding(lowest) if severity >= lowest)
    }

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
    /// Returns the exit code, for a command whose answer already explains it.
    pub(crate) fn code(&self) -> Exit {
        match self.condition {
            ExitCondition::Alarm if self.alarms > 0 => Exit::CONDITION,
            ExitCondition::Met(_) => Exit::CONDITION,
            _ => self.otherwise,
        }
    }

    /// Returns the exit code, and prints the reason for a failure.
    pub(crate) fn finish(self, context: &mut Context) -> Exit {
        let exit = self.code();
        if exit != Exit::DONE && context.watch.items.is_none() {
            context.status(format!("exit code {}: {}", exit.0, self.failure_reason()));
        }
        exit
    }

    fn failure_reason(self) -> String {
        let has_alarms = self.alarms > 0;
        let alarms = match self.alarms {
            0 if self.is_complete => "no alarms".to_owned(),
            0 => "no alarms in what could be checked".to_owned(),
            count => counted(count, "alarm"),
        };

        match self.condition {
            ExitCondition::Alarm if has_alarms => alarms,
            ExitCondition::Met(reason) if has_alarms => format!("{reason}; {alarms}"),
            ExitCondition::Met(reason) => format!("{reason}; {alarms} (see --fail-on alarm)"),
            _ => format!("some data could not be read; {alarms}"),
        }
    }
}
