//! Fault rule in the output of all verbs of `kr dev fault`.

use kr_devcluster::{ErrorName, FaultAction, RuleState, RuleStatus, Selector};

use crate::commands::prelude::*;

/// Fault rule with its hits.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct FaultRuleRow {
    id: u64,
    state: RuleState,
    /// Number of requests that the rule has fired for, on all nodes.
    hits: u64,
    /// The rule as options of `kr dev fault add`.
    options: String,
    selector: Selector,
    /// `error`, `delay`, `throttle`, `silence`, `close-before` or `close-after`.
    action: &'static str,
    /// Name of the injected error, or its number for the schema registry.
    #[schemars(with = "Option<ErrorName>")]
    error: Option<String>,
    /// Length of the delay or the throttle time.
    time_ms: Option<u64>,
    /// Maximum number of hits.
    times: Option<u64>,
    /// Number of selected requests that pass before the first hit.
    skip: u64,
    /// Chance of a hit, in percent.
    chance_percent: Option<f64>,
    /// Seed of the chance.
    seed: Option<u64>,
    /// Time from the creation of the rule until it expires.
    duration_ms: Option<u64>,
    /// Time until an active rule expires.
    ends_in_ms: Option<u64>,
}

impl From<RuleStatus> for FaultRuleRow {
    fn from(RuleStatus { id, rule, hits, state, ends_in_ms }: RuleStatus) -> Self {
        let (error, time_ms) = match rule.action {
            FaultAction::Error(error) => (Some(error.to_string()), None),
            FaultAction::RegistryError(code) => (Some(code.to_string()), None),
            FaultAction::Delay { ms } | FaultAction::Throttle { ms } => (None, Some(ms)),
            FaultAction::Silence | FaultAction::CloseBefore | FaultAction::CloseAfter => (None, None),
        };
        Self {
            id,
            state,
            hits,
            options: rule.to_string(),
            action: rule.action.name(),
            error,
            time_ms,
            times: rule.times,
            skip: rule.skip,
            chance_percent: rule.chance.map(|chance| chance.percent()),
            seed: rule.chance.map(|chance| chance.seed),
            duration_ms: rule.duration_ms,
            ends_in_ms,
            selector: rule.selector,
        }
    }
}

impl Item for FaultRuleRow {
    const KIND: &'static str = "kr.dev.fault.rule/v1";
    const COLUMNS: Columns<Self> = &[
        ("ID", |row| Cell::number(row.id)),
        ("STATE", |row| {
            Cell::text(row.state.name()).styled_if(row.state != RuleState::Active, TextStyle::Faint)
        }),
        ("HITS", |row| Cell::number(row.hits)),
        ("RULE|OPTIONS", |row| Cell::text(&row.options)),
    ];
    const IF_EMPTY: &'static str = "no fault rules; add one with `kr dev fault add`";
}

published!(FaultRuleRow, "dev fault add", "dev fault list", "dev fault wait", "dev fault remove");

/// Prints rules.
pub(super) fn show_rules(rules: Vec<RuleStatus>, context: &mut Context) -> Result<Exit, CliError> {
    context.show_list(Report::of(rules.into_iter().map(FaultRuleRow::from).collect()))
}
