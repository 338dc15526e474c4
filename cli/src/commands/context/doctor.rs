//! `kr context doctor`: tests each step of a connection to all configured and advertised brokers, the schema registry and the
//! workers of Kafka Connect. Reports the failed step with its reason. Changes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::Options;
use kr_client::cluster_view::ClusterView;
use kr_client::connection::probe::{ProbeResult, Step, probe};
use kr_client::connection::{CertificateView, SecurityError, TlsView};
use kr_client::options::Address;
use kr_client::options::service::Service;
use kr_connect::ServerProbe;
use kr_maps::CollectMap;
use kr_text::causes::with_causes;
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;

use super::tunnel_advice::{self, Advertised};
use crate::commands::prelude::*;

declare!("context doctor", selects: Cluster, needs: []);

/// Number of days before the expiry of a certificate at which it is reported.
const EXPIRY_DAYS: i64 = 14;

/// Maximum number of brokers to test, in case the cluster advertises thousands.
const MAX_BROKERS: usize = 500;

const EXAMPLES: &str = "\
Examples:
  kr context doctor prod
  kr context doctor --command-config client.properties -o json";

/// Arguments of `kr context doctor`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DoctorArgs {
    /// Name of the context [default: the current one]
    #[arg(add = Names::Contexts, add = Dash::PipedNames)]
    name: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Broker {
    address: String,
    /// Id of the node; null for a bootstrap address that no broker advertises.
    node: Option<i32>,
    /// `bootstrap`, `advertised`, `registry` for a server of the schema registry, or `connect` for a worker.
    named_by: String,
    steps: Vec<StepRow>,
    /// Certificate chain that the broker presented, its own certificate first; empty without TLS.
    certificates: Vec<CertificateRow>,
    /// Problems found, as text.
    findings: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct StepRow {
    /// `dns`, `tcp`, `tls`, `ticket`, `service-ticket`, `sasl`, `api-versions`, `metadata` or `subjects`.
    step: String,
    ok: bool,
    took_ms: u64,
    /// Result of the step, or the reason for its failure.
    detail: String,
    /// Advice after a failure.
    hint: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct CertificateRow {
    subject: String,
    issuer: String,
    /// Hosts it is for.
    names: Vec<String>,
    /// First day, UTC.
    valid_from: String,
    /// Last day, UTC.
    valid_until: String,
    /// Days until the certificate expires; negative if it has expired.
    days_left: i64,
}

impl CertificateRow {
    fn of(view: CertificateView, now: i64) -> Self {
        let days_left = (view.validity.1 - now).div_euclid(24 * 3600);
        let CertificateView { subject, issuer, names, valid_from, valid_until, .. } = view;
        Self { subject, issuer, names, valid_from, valid_until, days_left }
    }
}

impl Item for Broker {
    const KIND: &'static str = "kr.context.doctor/v1";

    fn write(items: &[Self], page: &mut Page) {
        let steps = items.iter().flat_map(|broker| broker.steps.iter().map(move |step| (broker, step)));
        let table = Table::of_items(
            &steps.collect::<Vec<_>>(),
            &[
                ("ADDRESS", |(broker, _)| Cell::text(&broker.address)),
                ("NODE", |(broker, _)| Cell::maybe(broker.node)),
                ("NAMED BY", |(broker, _)| Cell::text(&broker.named_by)),
                ("STEP", |(_, step)| Cell::text(&step.step)),
                ("OUTCOME", |(_, step)| match step.ok {
                    true => Cell::text("ok").styled(TextStyle::Good),
                    false => Cell::text("failed").styled(TextStyle::Bad),
                }),
                ("MS", |(_, step)| Cell::number(step.took_ms)),
                ("DETAIL", |(_, step)| Cell::text(&step.detail)),
            ],
        );
        page.table_or(&table, "no brokers");
        write_certificates(items, page);
        let found: Vec<&String> = items.iter().flat_map(|broker| &broker.findings).collect();
        page.gap();
        if found.is_empty() {
            page.line("no problems found");
        }
        for finding in found {
            page.line(&format!("finding: {finding}"));
        }
    }

    fn name(&self) -> String {
        self.address.clone()
    }
}

published!(Broker, "context doctor");

/// Prints each certificate chain once, because brokers of a cluster often share theirs.
fn write_certificates(items: &[Broker], page: &mut Page) {
    let mut seen = BTreeSet::new();
    let mut certificates: Vec<&CertificateRow> = items.iter().flat_map(|row| &row.certificates).collect();
    certificates.retain(|row| seen.insert((&row.subject, &row.issuer, &row.names, &row.valid_until)));
    let table = Table::of_items(
        certificates,
        &[
            ("CERTIFICATE", |row| Cell::text(&row.subject)),
            ("ISSUER", |row| Cell::text(&row.issuer)),
            ("FOR", |row| {
                Cell::text(if row.names.is_empty() { "-".to_owned() } else { row.names.join(", ") })
            }),
            ("VALID UNTIL", |row| Cell::text(&row.valid_until)),
            ("DAYS LEFT", |row| Cell::number(row.days_left)),
        ],
    );
    if !table.is_empty() {
        page.gap();
        page.table(&table);
    }
}

/// Tests the connections to the bootstrap servers, the other advertised brokers, the registry and the Connect workers.
/// Prints a row for each, and then hints.
pub async fn run(args: &DoctorArgs, context: &mut Context) -> Result<Exit, CliError> {
    super::choose(args.name.as_deref(), context)?;
    let options = context.client_options()?;
    let bootstrap = options.bootstrap.iter().map(|address| (address.clone(), None)).collect();
    let probes = probe_all(bootstrap, &options).await;
    let advertised = advertised_brokers(&probes);
    let cluster = probes.iter().find_map(|(_, _, probe)| probe.cluster.as_ref());
    let unexpected =
        cluster.and_then(|cluster| context.config.safety.unexpected_cluster(cluster.cluster_id.as_deref()));
    let reached_bootstrap =
        probes.iter().find(|(_, _, probe)| probe.cluster.is_some()).map(|(address, _, _)| address.clone());

    let mut rows = bootstrap_rows(probes, &advertised);
    rows.extend(other_broker_rows(&advertised, &options).await);

    // Brokers that the tunnel maps to the same address have a finding already.
    let shared_targets = tunnel_advice::shared_targets(&advertised, &options.tunnel);
    if shared_targets.is_empty() && reached_bootstrap.is_some() {
        add_misrouted(&mut rows, &options).await;
    }

    // Findings about the whole cluster go into the first row.
    if let Some(first) = rows.first_mut() {
        first.findings.extend(unexpected);
        first.findings.extend(shared_targets);
    }

    let advice = advice(&rows, &advertised, reached_bootstrap.as_ref(), &options, context);
    let dev_hint = dev_cluster_hint(&rows, context).filter(|_| advice.is_empty());
    rows.extend(registry_rows(context).await);
    rows.extend(worker_rows(context).await);

    let has_findings = rows.iter().any(|row| !row.findings.is_empty());
    let hints = dev_hint.map_or_else(|| distinct_hints(&rows, advice), |hint| vec![hint]);
    let exit = context.show(&Report::of(rows))?;
    for hint in hints {
        context.hint(hint);
    }
    Ok(if has_findings { Exit::CONDITION } else { exit })
}

/// Returns a row for each bootstrap server, with the id of the broker that advertises the same address.
fn bootstrap_rows(probes: Vec<BrokerProbe>, advertised: &BTreeMap<i32, Address>) -> Vec<Broker> {
    let mut rows = Vec::new();
    for (address, _, probe) in probes {
        let node = advertised.iter().find(|(_, known)| **known == address).map(|(id, _)| *id);
        rows.push(row(&address, node, "bootstrap", probe));
    }
    rows
}

/// Tests the advertised brokers that are not bootstrap servers.
async fn other_broker_rows(advertised: &BTreeMap<i32, Address>, options: &Options) -> Vec<Broker> {
    let others = advertised.iter().filter(|(_, address)| !options.bootstrap.contains(address));
    let others = others.take(MAX_BROKERS).map(|(id, address)| (address.clone(), Some(*id))).collect();

    let mut rows = Vec::new();
    for (address, node, probe) in probe_all(others, options).await {
        let mut row = row(&address, node, "advertised", probe);
        if let Some(finding) = row.findings.first_mut() {
            finding.push_str("; the brokers advertise this address, so every client needs it");
        }
        rows.push(row);
    }
    rows
}

/// Returns the hints of the failed steps and then the advice, without duplicates.
fn distinct_hints(rows: &[Broker], advice: Vec<String>) -> Vec<String> {
    let step_hints = rows.iter().flat_map(|row| &row.steps).filter_map(|step| step.hint.clone());
    let mut hints = Vec::new();
    for hint in step_hints.chain(advice) {
        if !hints.contains(&hint) {
            hints.push(hint);
        }
    }
    hints
}

/// Adds a finding for each address that works, but leads to another broker than the one that advertises it.
async fn add_misrouted(rows: &mut [Broker], options: &Options) {
    let working = rows.iter().filter(|row| row.steps.iter().all(|step| step.ok));
    let brokers: Vec<NodeId> = working.filter_map(|row| row.node.map(NodeId)).collect();
    if brokers.is_empty() || options.controllers {
        return;
    }
    let Ok(client) = Client::connect(options.clone()).await else { return };

    let mut misrouted = kr_collect::misrouted(&client, &brokers).await;
    for row in rows {
        let why = row.node.and_then(|id| misrouted.remove(&NodeId(id)));
        row.findings.extend(
            why.map(|why| format!("{why}; check advertised.listeners and what forwards the address")),
        );
    }
}

/// Tests the servers of the schema registry, if there is one.
async fn registry_rows(context: &mut Context) -> Vec<Broker> {
    match context.registry() {
        Ok(Some(registry)) => service_rows(Service::Registry, Ok(registry.probe().await)),
        Ok(None) => Vec::new(),
        Err(error) => service_rows(Service::Registry, Err(error)),
    }
}

/// Tests the workers of Kafka Connect, if there are some, and compares their cluster with the selected one.
async fn worker_rows(context: &mut Context) -> Vec<Broker> {
    let connect = match context.connect() {
        Ok(Some(connect)) => connect,
        Ok(None) => return Vec::new(),
        Err(error) => return service_rows(Service::Connect, Err(error)),
    };

    let mut rows = service_rows(Service::Connect, Ok(connect.probe().await));
    if let Some(answering) = rows.iter_mut().find(|row| row.findings.is_empty())
        && let Some(id) = context.other_cluster_of(&connect).await
    {
        answering
            .findings
            .push(format!("the workers belong to Kafka cluster {id}, which is not that of the brokers"));
    }
    rows
}

/// Returns a row for each server of a service, or one for the error in its settings.
fn service_rows(service: Service, probes: Result<Vec<ServerProbe>, CliError>) -> Vec<Broker> {
    let (named_by, step) = match service {
        Service::Registry => ("registry", "subjects"),
        Service::Connect => ("connect", "worker"),
    };
    let row = |address: String, took: Duration, outcome: Result<String, CliError>| {
        let (ok, detail, hint) = match outcome {
            Ok(detail) => (true, detail, None),
            Err(error) => (false, with_causes(&error), error.hints.first().cloned()),
        };
        let findings = Vec::from_iter((!ok).then(|| format!("{}: {detail}", service.name())));
        let took_ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX);
        let steps = vec![StepRow { step: step.to_owned(), ok, took_ms, detail, hint }];
        Broker {
            address,
            node: None,
            named_by: named_by.to_owned(),
            steps,
            certificates: Vec::new(),
            findings,
        }
    };

    match probes {
        Ok(probes) => probes
            .into_iter()
            .map(|probe| row(probe.url, probe.took, probe.outcome.map_err(CliError::from)))
            .collect(),
        Err(error) => vec![row(service.url_property().to_owned(), Duration::ZERO, Err(error))],
    }
}

/// Suggests a tunnel if the cluster answers but its advertised addresses cannot be reached. If the config has advice on its
/// proxy, returns only that, and only after a failure.
fn advice(
    rows: &[Broker],
    advertised: &BTreeMap<i32, Address>,
    reached_bootstrap: Option<&Address>,
    options: &Options,
    context: &Context,
) -> Vec<String> {
    if let Some(advice) = context.config.proxy_advice() {
        let has_failure = rows.iter().any(|row| row.steps.iter().any(|step| !step.ok));
        return if has_failure { vec![advice] } else { Vec::new() };
    }

    let Some(bootstrap) = reached_bootstrap else { return Vec::new() };
    let mut brokers = Vec::new();
    for (id, address) in advertised {
        let row = rows.iter().find(|row| row.node == Some(*id));
        brokers.push(Advertised { address, is_unreachable: row.is_some_and(is_unreachable) });
    }

    // The context of a `kr dev` cluster cannot be edited to store a tunnel.
    let editable_context = match &context.config.context {
        Some(chosen) if !chosen.value.is_dev => Some(chosen.value.name.as_str()),
        _ => None,
    };
    tunnel_advice::suggest(&brokers, bootstrap, &options.tunnel, editable_context)
}

/// Returns the advice for a dev cluster with a broker that cannot be reached. It is down, and not behind a firewall.
fn dev_cluster_hint(rows: &[Broker], context: &Context) -> Option<String> {
    let chosen = &context.config.context.as_ref()?.value;
    (chosen.is_dev && rows.iter().any(is_unreachable))
        .then(|| "`kr dev status` shows which nodes run".to_owned())
}

/// Returns true if the name of a broker cannot be resolved or its port cannot be reached.
fn is_unreachable(row: &Broker) -> bool {
    let mut failed = row.steps.iter().filter(|taken| !taken.ok);
    failed.any(|taken| taken.step == Step::Resolve.name() || taken.step == Step::Tcp.name())
}

type BrokerProbe = (Address, Option<i32>, ProbeResult);

/// Tests all addresses at once. Returns the results in the order of the addresses.
async fn probe_all(addresses: Vec<(Address, Option<i32>)>, options: &Options) -> Vec<BrokerProbe> {
    let mut tasks = JoinSet::new();
    for (index, (address, node)) in addresses.into_iter().enumerate() {
        let options = options.clone();
        tasks.spawn(async move {
            let found = probe(&address, &options).await;
            (index, (address, node, found))
        });
    }
    let mut done: Vec<(usize, BrokerProbe)> = tasks.join_all().await;
    done.sort_by_key(|(index, _)| *index);
    done.into_iter().map(|(_, probed)| probed).collect()
}

/// Returns the brokers that the cluster advertises.
fn advertised_brokers(probes: &[BrokerProbe]) -> BTreeMap<i32, Address> {
    let clusters = probes.iter().filter_map(|(_, _, probe)| probe.cluster.as_ref());
    clusters.flat_map(ClusterView::brokers).map(|broker| (broker.id.0, broker.address.clone())).collect_map()
}

/// Converts a probe to a row, with findings for a failed step and for certificates that expire soon. `named_by` is the
/// origin of the address: "bootstrap" or "advertised".
fn row(address: &Address, node: Option<i32>, named_by: &str, probe: ProbeResult) -> Broker {
    let now = Timestamp::now().as_second();
    let mut findings = Vec::new();
    if let Some((step, error)) = probe.failure() {
        findings.push(format!("{address}: {} failed: {}", step.name(), with_causes(error)));
    }

    let chain = probe.tls.map(|TlsView { chain, .. }| chain).unwrap_or_default();
    let certificates: Vec<CertificateRow> =
        chain.into_iter().map(|view| CertificateRow::of(view, now)).collect();
    for row in certificates.iter().filter(|row| row.days_left < EXPIRY_DAYS) {
        let when = &row.valid_until;
        findings.push(format!("{address}: certificate \"{}\" expires at {when}", row.subject));
    }

    let steps = probe.steps.into_iter().map(|taken| {
        let (ok, detail, hint) = match &taken.outcome {
            Ok(detail) => (true, detail.clone(), None),
            Err(error) => (false, with_causes(error), hint_for_step(taken.step, error)),
        };
        let took_ms = u64::try_from(taken.took.as_millis()).unwrap_or(u64::MAX);
        StepRow { step: taken.step.name().to_owned(), ok, took_ms, detail, hint }
    });
    Broker {
        address: address.to_string(),
        node,
        named_by: named_by.to_owned(),
        steps: steps.collect(),
        certificates,
        findings,
    }
}

fn hint_for_step(step: Step, error: &kr_client::Error) -> Option<String> {
    if let kr_client::Error::Security { address, source: SecurityError::WrongHost { names, .. } } = error
        && let Some(hint) = tunnel_advice::for_forwarded_port(address, names)
    {
        return Some(hint);
    }
    let general = match step {
        Step::Resolve => Some(
            "the host name cannot be resolved: check bootstrap.servers, or advertised.listeners of the broker",
        ),
        Step::Tcp => Some(
            "no connection to this port: check the port, firewalls, and advertised.listeners of the broker",
        ),
        _ => None,
    };
    general.or(error.hint()).map(str::to_owned)
}
