//! Details of an ACL: what it means, the topics that it matches, and the related ACLs.

use std::sync::Arc;

use kr_client::admin::{Acl, PatternType, Permission, ResourceType};
use kr_monitor::snapshot::unrecorded::known;
use kr_monitor::state::tally::Tally;
use kr_text::list::{first_few, remainder};
use ratatui::text::Line;

use super::text::{labelled, section, wrap};
use super::unrecorded::why_unknown;
use super::widgets::{DataTable, Heading};
use crate::model::Model;
use crate::tables::acls;
use crate::theme::Tone;

/// Maximum number of topics and of ACLs in a section.
const LISTED_MAX: usize = 20;

/// Returns the lines of an ACL, wrapped to the width.
pub fn lines(model: &Model, acl: &Arc<Acl>, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let all = acls::all(cluster);
    if all.binary_search(acl).is_err() {
        let reason = why_unknown(model).unwrap_or_else(|| "it has been removed".to_owned());
        return wrap(theme.dim(reason), width, 0);
    }

    let operations =
        acl.resource_type.operations().iter().filter(|operation| acl.applies_to_operation(**operation));
    let operations = operations.map(|operation| operation.name()).collect::<Vec<_>>().join(", ");
    let facts = vec![
        ("principal", theme.plain(&acl.principal)),
        (
            if acl.permission == Permission::Deny { "denies" } else { "allows" },
            theme.span(operations, acls::tone(acl)),
        ),
        ("on", theme.plain(resource(acl))),
        ("from", theme.plain(if acl.host == "*" { "any host" } else { &acl.host })),
    ];
    let mut lines = labelled(theme, facts, width);

    for warning in warnings(model, acl) {
        lines.extend(wrap(theme.span(warning, Tone::Warn), width, 0));
    }
    if acl.resource_type == ResourceType::Topic {
        lines.extend(topics(model, acl, width));
    }

    let others = || all.iter().map(|other| &**other).filter(|other| *other != &**acl);
    let overlaps = |other: &&Acl| {
        other.resource_type == acl.resource_type
            && (matches(other, &acl.resource_name) || matches(acl, &other.resource_name))
    };
    lines.push(section(theme, "Other ACLs on these resources", width));
    lines.extend(table(model, others().filter(overlaps), width));
    lines.push(section(theme, "Other ACLs of this principal", width));
    lines.extend(table(model, others().filter(|other| other.principal == acl.principal), width));
    lines
}

/// Returns the reasons why the ACL does not have its intended effect.
fn warnings(model: &Model, acl: &Acl) -> Vec<String> {
    let mut warnings = Vec::new();
    if let Some(reason) = known(&model.cluster_state().unrecorded.acls).and_then(|list| list.not_enforced) {
        warnings.push(format!("the cluster does not enforce it: {reason}"));
    }

    // Only recent brokers match a host such as 10.0.0.0/8 as a subnet. The screen assumes that they do, so that it never
    // warns about a valid ACL. `kr acl lint` checks their version.
    let knows_subnets = true;
    if let Some(mistake) = acl.mistake(knows_subnets) {
        warnings.push(format!("it does not match as intended: {mistake}"));
    }
    warnings
}

fn resource(acl: &Acl) -> String {
    let kind = acl.resource_type.name();
    let name = &acl.resource_name;
    match acl.pattern {
        _ if acl.resource_type == ResourceType::Cluster => "the cluster".to_owned(),
        _ if acl.has_wildcard_name() => format!("every {kind}"),
        PatternType::Prefixed => format!("{kind} prefix {name}"),
        _ => format!("{kind} {name}"),
    }
}

fn topics(model: &Model, acl: &Acl, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();

    let names = cluster.topics.iter().map(|topic| &*topic.columns.name);
    let names: Vec<&str> = names.filter(|name| matches(acl, name)).collect();
    let count = Tally::new(names.len() as i64, cluster.are_all_topics_listed());

    let mut lines = vec![section(theme, format!("Matching topics: {count}"), width)];
    let text = if count.is_zero() { theme.dim("none") } else { theme.plain(first_few(names, LISTED_MAX)) };
    lines.extend(wrap(text, width, 0));
    let hidden = cluster.diagnosis.hidden.topics.iter();
    lines.extend(hidden.flat_map(|hidden| wrap(theme.span(&**hidden, Tone::Warn), width, 0)));
    lines
}

/// Returns a table of the first ACLs. Denials come first, because they take precedence.
fn table<'a>(model: &Model, related: impl Iterator<Item = &'a Acl>, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let (denials, others): (Vec<&Acl>, Vec<&Acl>) =
        related.partition(|acl| acl.permission == Permission::Deny);
    let count = denials.len() + others.len();
    if count == 0 {
        return vec![theme.line("none", Tone::Dim)];
    }
    let headings = vec![
        Heading::left("PRINCIPAL").names(),
        Heading::left("ACCESS"),
        Heading::left("RESOURCE").growing(),
        Heading::left("HOST").rank(1),
    ];
    let row = |acl: &Acl| {
        let access = theme.span(format!("{} {}", acl.permission, acl.operation), acls::tone(acl));
        vec![theme.plain(&acl.principal), access, theme.plain(resource(acl)), theme.plain(&acl.host)]
    };
    let rows = denials.into_iter().chain(others).take(LISTED_MAX).map(row);
    let mut lines = DataTable::new(theme, headings, rows.collect()).into_lines(width);
    lines.extend(remainder(count.saturating_sub(LISTED_MAX)).map(|more| theme.line(more, Tone::Dim)));
    lines
}

/// Returns true if the pattern of an ACL matches a name.
fn matches(acl: &Acl, name: &str) -> bool {
    match acl.pattern {
        PatternType::Prefixed => name.starts_with(&acl.resource_name),
        _ => acl.has_wildcard_name() || acl.resource_name == name,
    }
}
