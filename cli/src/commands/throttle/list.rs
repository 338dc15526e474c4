//! `kr throttle list`: shows the rates of brokers and the throttled replicas of topics, and whether a reassignment
//! needs them.

use kr_client::admin::ConfigTarget;
use kr_ops::reassign::throttle::{ActiveThrottle, find_throttles};
use kr_text::size::human_bytes;

use crate::commands::prelude::*;

declare!("throttle list", selects: Cluster, needs: []);

/// Arguments of `kr throttle list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Only show the throttles that `kr throttle clear --stale` ends
    #[arg(long)]
    stale: bool,
}

/// A throttle.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ThrottleRow {
    /// `broker` or `topic`.
    kind: &'static str,
    /// Id of the broker, `default` for all brokers, or name of the topic.
    pub name: String,
    /// Name of the config that holds the throttle.
    pub key: String,
    /// For a broker, bytes per second. For a topic, a comma-separated list of `PARTITION:BROKER`, or `*`.
    value: String,
    /// True if no ongoing reassignment needs the throttle, and it was not already set when a throttled run began.
    stale: bool,
}

impl ThrottleRow {
    /// Creates the row of a throttle.
    pub(super) fn of(found: &ActiveThrottle) -> Self {
        let (kind, name) = match &found.target {
            ConfigTarget::Topic(name) => ("topic", name.clone()),
            ConfigTarget::BrokerDefault => ("broker", "default".to_owned()),
            target => ("broker", target.resource().1),
        };
        Self { kind, name, key: found.key.clone(), value: found.value.clone(), stale: found.is_stale }
    }
}

impl Item for ThrottleRow {
    const KIND: &'static str = "kr.throttle.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("KIND", |row| Cell::text(row.kind)),
        ("NAME", |row| Cell::text(&row.name)),
        ("CONFIG|KEY", |row| Cell::text(&row.key)),
        ("VALUE", |row| {
            Cell::text(match (row.kind, row.value.parse()) {
                ("broker", Ok(rate)) => format!("{}/s", human_bytes(rate)),
                _ => row.value.clone(),
            })
        }),
        ("STALE", |row| Cell::yes_or_no(row.stale).styled_if(row.stale, TextStyle::Warning)),
    ];
    const IF_EMPTY: &str = "no throttles";

    fn name(&self) -> String {
        format!("{}/{}", self.kind, self.name)
    }
}

published!(ThrottleRow, "throttle list");

/// Runs `kr throttle list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let standing = change::throttles::standing(context, &client);
    let (found, failures) = find_throttles(&client, None, &standing).await?;
    let found = found.iter().filter(|throttle| throttle.is_stale || !args.stale);
    let report = Report { items: found.map(ThrottleRow::of).collect(), failures, applied: None };
    context.show_list(report)
}
