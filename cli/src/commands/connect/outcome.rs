//! Makes the changes of `kr connect`, waits for their results, and shows them.

use std::collections::BTreeMap;

use kr_connect::{Connect, Difference, State, Summary, TargetState};
use kr_ops::connectors::{ConnectorAction, ConnectorSteps};
use kr_ops::finding::Finding;
use kr_ops::send::Target;

use super::row::StateFields;
use crate::change::connectors;
use crate::commands::prelude::*;

/// Options of the changes that take effect after the worker's answer.
#[derive(Debug, Args)]
pub(super) struct WaitingChangeArgs {
    /// Do not wait for the result
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ConnectorOutcome {
    connector: String,
    /// Change, such as `created` or `restarted`; `unchanged` if none was needed.
    outcome: &'static str,
    /// State afterwards; null if the command has not waited for it.
    result: Option<StateFields>,
    /// Keys that `kr connect apply` changes, with masked secrets.
    differences: Vec<ConfigDifference>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ConfigDifference {
    key: String,
    before: Option<String>,
    after: Option<String>,
}

const UNCHANGED: &str = "unchanged";

impl Item for ConnectorOutcome {
    const KIND: &'static str = "kr.connect.change/v1";
    const COLUMNS: Columns<Self> = &[
        ("CONNECTOR", |row| Cell::text(&row.connector)),
        (
            "OUTCOME",
            |row| if row.outcome == UNCHANGED { Cell::text(UNCHANGED) } else { Cell::done(row.outcome) },
        ),
        ("STATE", |row| row.result.as_ref().map_or_else(dash, StateFields::state_cell)),
        ("TASKS", |row| row.result.as_ref().map_or_else(dash, StateFields::tasks_cell)),
        ("CAUSE", |row| Cell::text_or_dash(row.result.as_ref().and_then(|result| result.cause.as_ref()))),
    ];

    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(items, Self::COLUMNS).wide_if_empty(&["STATE", "TASKS", "CAUSE"]);
        page.table_or(&table, "nothing to change");

        for item in items.iter().filter(|item| !item.differences.is_empty()) {
            let mut table = Table::new(["KEY", "BEFORE", "AFTER"]);
            for ConfigDifference { key, before, after } in &item.differences {
                table.row([
                    Cell::text(key),
                    Cell::text_or_dash(before.as_ref()),
                    Cell::text_or_dash(after.as_ref()),
                ]);
            }
            page.gap();
            page.heading(&item.connector);
            page.table(&table);
        }
    }
}

fn dash() -> Cell {
    Cell::text_or_dash(None::<&str>)
}

published!(
    ConnectorOutcome,
    "connect apply",
    "connect restart",
    "connect pause",
    "connect resume",
    "connect stop",
    "connect delete",
    "connect offset reset"
);

/// Changes that a command has planned.
#[derive(Default)]
pub(super) struct Plan {
    actions: BTreeMap<String, ConnectorAction>,
    /// States to wait for.
    goals: BTreeMap<String, TargetState>,
    findings: Vec<Finding>,
    report: Report<ConnectorOutcome>,
}

impl Plan {
    pub(super) fn add(&mut self, name: &str, action: ConnectorAction) {
        let (outcome, differences) = match &action {
            ConnectorAction::Create(config, _) | ConnectorAction::Restore(config, _) => {
                ("created", kr_connect::Config::default().differences(config))
            }
            ConnectorAction::Configure { current, config } => ("updated", current.config.differences(config)),
            ConnectorAction::Restart { .. } => ("restarted", Vec::new()),
            ConnectorAction::SetState { after: TargetState::Running, .. } => ("resumed", Vec::new()),
            ConnectorAction::SetState { after, .. } => (after.name(), Vec::new()),
            ConnectorAction::Delete(_) => ("deleted", Vec::new()),
            ConnectorAction::ResetOffsets { .. } | ConnectorAction::SetOffsets(_) => ("reset", Vec::new()),
        };
        let differences = differences.into_iter().map(|Difference { key, before, after }| ConfigDifference {
            key,
            before,
            after,
        });

        self.goals.extend(action.goal().map(|goal| (name.to_owned(), goal)));
        if self.actions.insert(name.to_owned(), action).is_none() {
            self.report.items.push(ConnectorOutcome {
                connector: name.to_owned(),
                outcome,
                result: None,
                differences: differences.collect(),
            });
        }
    }

    /// Adds a connector that needs no change. It must still reach its state, so that a repeated command has the same result.
    pub(super) fn keep(&mut self, connector: &Summary) {
        if matches!(connector.state, State::Failed | State::Unassigned | State::Changing) {
            self.goals.insert(connector.name.clone(), connector.target);
        }

        let result = Some(StateFields::of(connector));
        self.report.items.push(ConnectorOutcome {
            connector: connector.name.clone(),
            outcome: UNCHANGED,
            result,
            differences: Vec::new(),
        });
    }

    /// Adds a finding for the review.
    pub(super) fn report(&mut self, finding: Finding) {
        self.findings.push(finding);
    }

    pub(super) fn fail(&mut self, failure: Failure) {
        self.report.failures.push(failure);
    }

    /// Makes the changes, waits for their results unless the user declines that, and shows the report. Fails if a connector
    /// does not reach its target state.
    pub(super) async fn make_and_wait(
        self,
        connect: &Connect,
        args: &WaitingChangeArgs,
        context: &mut Context,
    ) -> Result<Exit, CliError> {
        let mut goals = self.goals.clone();
        let mut report = self.send(connect, &args.change, context).await?;
        // A connector whose change failed has no row, and is not waited for.
        goals.retain(|name, _| report.items.iter().any(|row| row.connector == *name));
        if args.no_wait || args.change.dry_run || goals.is_empty() {
            return context.show(&report);
        }

        let results = match connectors::wait(connect, &goals).await {
            Ok(results) => results,
            Err(error) => {
                context.show(&report)?;
                return Err(error);
            }
        };
        for row in &mut report.items {
            if let Some((_, Some(summary))) = results.get(&row.connector) {
                row.result = Some(StateFields::of(summary));
            }
        }
        let exit = context.show(&report)?;

        connectors::require_reached(&results, &goals, |name| {
            report.items.iter().any(|row| row.connector == name && row.outcome != UNCHANGED)
        })?;
        Ok(exit)
    }

    /// Makes changes that are complete with the worker's answer.
    pub(super) async fn make(
        self,
        connect: &Connect,
        change: &ChangeArgs,
        context: &mut Context,
    ) -> Result<Exit, CliError> {
        let report = self.send(connect, change, context).await?;
        context.show(&report)
    }

    async fn send(
        self,
        connect: &Connect,
        change: &ChangeArgs,
        context: &mut Context,
    ) -> Result<Report<ConnectorOutcome>, CliError> {
        let Self { actions, findings, mut report, .. } = self;
        let mut intent = Intent { findings, ..Intent::default() };
        if !actions.is_empty() {
            let other_cluster = context.other_cluster_of(connect).await;
            intent.changes.push(Change::Connectors(ConnectorSteps { actions, other_cluster }));
        }

        let reviewed = ChangeRun::review(context, intent, *change).await?;
        reviewed
            .send(context, &mut report, |report, sent| {
                report.items.retain(|row| sent.is_made(&Target::Connector(row.connector.clone())))
            })
            .await?;
        Ok(report)
    }
}
