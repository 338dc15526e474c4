//! `kr dev clients`: lists the clients of a cluster with their rates, and with findings about common mistakes.

use std::str::FromStr;
use std::time::Duration;

use jiff::Timestamp;
use kr_devcluster::{ClientReport, FindingKind};
use kr_text::duration::{millis, parse_duration, show_seconds};
use kr_text::size::human_bytes;
use kr_text::wildcard;

use super::clusters::{WhichArgs, remote_error, running};
use crate::commands::prelude::*;
use crate::output::severity::FailOnWarningArgs;

declare!("dev clients", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev clients
  kr dev clients --since 1h -o json
  kr dev clients --fail-on warning --reset
  kr dev clients --fail-on warning --ignore no-idempotence --ignore 'all:legacy-*'";

/// Arguments of `kr dev clients`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ClientsArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Also show clients that disconnected within this time, and omit older findings
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "15m")]
    since: Duration,

    #[command(flatten)]
    fail_on: FailOnWarningArgs,

    /// Leave out a finding, or `all`, of every client or of those with this client id, in which `*` is any text; may be
    /// repeated
    #[arg(long, value_name = "FINDING[:CLIENT]", add = Names::ClientFindings)]
    ignore: Vec<IgnoredFinding>,

    /// Afterwards, forget all findings, counts and disconnected clients
    #[arg(long)]
    reset: bool,
}

/// Value of `--ignore`.
#[derive(Clone, Debug)]
struct IgnoredFinding {
    /// `None` for all kinds.
    kind: Option<FindingKind>,
    /// Pattern for client ids.
    client: String,
}

impl FromStr for IgnoredFinding {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, client) = text.split_once(':').unwrap_or((text, "*"));
        let kind = FindingKind::ALL.into_iter().find(|kind| kind.name() == name);
        if kind.is_none() && !["all", "*"].contains(&name) {
            let names = FindingKind::ALL.map(FindingKind::name).join(", ");
            return Err(format!("the findings are {names}; to ignore a client, use all:CLIENT"));
        }
        Ok(Self { kind, client: client.to_owned() })
    }
}

/// Removes the ignored findings, and returns their number.
fn remove_ignored(clients: &mut [ClientReport], ignored: &[IgnoredFinding]) -> usize {
    let mut removed = 0;
    for client in clients {
        let before = client.findings.len();
        for rule in ignored.iter().filter(|rule| wildcard::matches(&rule.client, &client.client_id)) {
            client.findings.retain(|finding| rule.kind.is_some_and(|kind| kind != finding.id));
        }
        removed += before - client.findings.len();
    }
    removed
}

/// Runs `kr dev clients`.
pub async fn run(args: ClientsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let remote = running(context, &args.name.name(context)?)?;
    let mut list = remote.clients(args.since, args.reset).await.map_err(remote_error)?;
    let ignored = remove_ignored(&mut list.clients, &args.ignore);
    let has_findings = list.clients.iter().any(|client| !client.findings.is_empty());
    let exit = context.show(&Report::of(list.clients))?;
    if ignored > 0 {
        context.status(format!("ignored {}", counted(ignored, "finding")));
    }
    if list.forgotten > 0 {
        let forgotten = counted(list.forgotten, "disconnected client");
        context.warning(format!("the list omits {forgotten}, because it reached its size limit"));
    }
    Ok(if args.fail_on.fails_on_warning() && has_findings { Exit::CONDITION } else { exit })
}

const COLUMNS: Columns<ClientReport> = &[
    ("CLIENT ID", |row| Cell::text_or_dash(Some(&row.client_id).filter(|id| !id.is_empty()))),
    ("SOFTWARE", |row| {
        let software = row.software_name.as_ref().zip(row.software_version.as_ref());
        Cell::text_or_dash(software.map(|(name, version)| format!("{name} {version}")))
    }),
    ("USER", |row| Cell::text_or_dash(row.user.as_deref())),
    ("STATE", |row| match row.connections {
        0 => Cell::text(format!("left {} ago", age(row.last_seen_ms))).styled(TextStyle::Faint),
        _ => Cell::text("connected"),
    }),
    ("REQUESTS/S", |row| Cell::number(format!("{:.1}", row.requests_per_second))),
    ("IN/S", |row| Cell::number(human_bytes(row.bytes_in_per_second as u64))),
    ("OUT/S", |row| Cell::number(human_bytes(row.bytes_out_per_second as u64))),
    ("FAILED", |row| Cell::number(row.failed_requests)),
    ("FINDINGS", |row| {
        let mut names: Vec<_> = row.findings.iter().map(|finding| finding.id.name()).collect();
        names.dedup();
        Cell::list(names).styled_if(!row.findings.is_empty(), TextStyle::Warning)
    }),
    ("HOST", |row| Cell::text(&row.host)),
    ("CONNECTIONS", |row| Cell::number(row.connections)),
    ("REQUESTS", |row| Cell::number(row.requests.values().sum::<u64>())),
    ("PRODUCED", |row| Cell::number(row.produced_records)),
    ("RECORDS/S", |row| Cell::number(format!("{:.1}", row.records_per_second))),
];

/// Number of columns without `-o wide`.
const NARROW_COLUMNS: usize = 9;

impl Item for ClientReport {
    const KIND: &'static str = "kr.dev.clients/v1";

    fn write(items: &[Self], page: &mut Page) {
        let table = Table::of_items(items, COLUMNS).wide_after(NARROW_COLUMNS);
        page.table_or(&table, "no clients; commands of kr count only with `-X client.id=NAME`");

        for client in items {
            let name = match client.client_id.as_str() {
                "" => format!("a client at {}", client.host),
                id => format!("client \"{id}\""),
            };
            for finding in &client.findings {
                let id = finding.id.name();
                let age = age(finding.last_seen_ms);
                page.heading(&format!("{id}: {name}, {age} ago"));
                page.fields([("evidence", finding.evidence.clone()), ("advice", finding.advice.clone())]);
            }
        }
    }

    fn name(&self) -> String {
        self.client_id.clone()
    }
}

published!(ClientReport, "dev clients");

fn age(time_ms: i64) -> String {
    show_seconds(millis(Timestamp::now().as_millisecond() - time_ms))
}
