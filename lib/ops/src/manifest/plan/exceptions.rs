//! Finds mistakes in the patterns of a scope, above all exceptions that do not protect what they were meant to.
//!
//! A doubtful exception gets a finding. It also stops a deletion if it is malformed, or if it matches nothing and
//! another plausible reading of it covers the deleted object.

use kr_kafka::topic_name;

use super::{Change, ChangePlan, Impossible};
use crate::finding::{Finding, Mistake};
use crate::manifest::model::{Manifest, Object, Section};
use crate::manifest::scope::{Selector, value_of};
use crate::topic::internal::application_patterns;
use crate::topic::pattern::NamePattern;

const HINT: &str =
    "correct or remove it under scope.except; * stands for any text, and is the only special character";

/// Adds the findings about the scope to a plan, and refuses the deletions that an exception may have been meant to prevent.
pub(super) fn check(wanted: &Manifest, actual: &Manifest, plan: &mut ChangePlan) {
    for section in Section::ALL.into_iter().filter(|section| wanted.has(*section) && actual.has(*section)) {
        let Some(included) = wanted.scope.included.get(&section) else { continue };
        let objects = [wanted.objects(section), actual.objects(section)].concat();

        for selector in included {
            if let Some(why) = why_nothing_is_pruned(section, selector, &objects) {
                plan.scope_findings
                    .push(Finding::note(format!("the scope {selector} prunes nothing: {why}")));
            }
        }

        for exception in wanted.scope.excepted.get(&section).into_iter().flatten() {
            if is_written_by_export(section, exception) || selects_reserved_topics(section, exception) {
                continue;
            }
            if matches_any(exception, &objects) {
                report_if_meant_as_regex(wanted, section, exception, plan);
            } else {
                report_unused_exception(wanted, section, exception, plan);
            }
        }
    }
}

fn matches_any(selector: &Selector, objects: &[Object]) -> bool {
    objects.iter().any(|object| selector.matches(object))
}

fn selects_reserved_topics(section: Section, selector: &Selector) -> bool {
    section == Section::Topics && selector.0.values().any(|pattern| topic_name::is_reserved(pattern))
}

/// Returns true for the exceptions that `kr export` writes for applications that may start later.
fn is_written_by_export(section: Section, exception: &Selector) -> bool {
    section == Section::Topics && application_patterns().any(|pattern| exception.0.values().eq([pattern]))
}

/// Returns the mistake because of which a selector of the scope has no effect on these objects.
fn why_nothing_is_pruned(section: Section, selector: &Selector, objects: &[Object]) -> Option<&'static str> {
    if selects_reserved_topics(section, selector) {
        return Some("topics that begin with __ are never deleted");
    }
    let flaw = flaw(section, selector)?;
    if matches_any(selector, objects) { None } else { Some(flaw) }
}

/// Reports if an exception looks like a regular expression, and another reading of it would protect an object from pruning.
fn report_if_meant_as_regex(
    wanted: &Manifest,
    section: Section,
    exception: &Selector,
    plan: &mut ChangePlan,
) {
    let looks_like_regex = exception.0.values().any(|pattern| pattern.contains(".*"));
    if !looks_like_regex {
        return;
    }

    let readings = SelectorReadings::of(exception);
    let may_be_meant = |change: &&Change| {
        is_pruning(change, wanted) && change.object().section() == section && readings.cover(&change.object())
    };
    let text = |change: &Change| {
        format!(
            "the exception {exception} does not protect {}: it is not a regular expression",
            change.object()
        )
    };
    if let Some(change) = plan.changes.iter().find(may_be_meant) {
        plan.scope_findings.push(Finding::mistake(Mistake::UnstatedLoss, text(change)).unsaved().hint(HINT));
    } else if let Some(change) = plan.unpruned.iter().find(may_be_meant) {
        plan.scope_findings.push(Finding::note(text(change)));
    }
}

/// Reports an exception that matches no object, and refuses the deletions that it may have been meant to prevent.
fn report_unused_exception(wanted: &Manifest, section: Section, exception: &Selector, plan: &mut ChangePlan) {
    let flaw = flaw(section, exception);
    let mut problem = format!("the exception {exception} matches none of the {}", section.name());
    problem.extend(flaw.map(|flaw| format!(": {flaw}")));

    let readings = SelectorReadings::of(exception);
    // A malformed exception may have been meant for any object of its section.
    let may_be_meant =
        |object: &Object| object.section() == section && (flaw.is_some() || readings.cover(object));
    let refused =
        plan.changes.extract_if(.., |change| is_pruning(change, wanted) && may_be_meant(&change.object()));
    plan.impossible.extend(refused.map(|change| Impossible { change, reason: problem.clone(), hint: HINT }));
    plan.scope_findings.push(Finding::note(problem));
}

/// Returns true if the change deletes an object, or a part of one, because the files do not list it.
fn is_pruning(change: &Change, wanted: &Manifest) -> bool {
    match change {
        Change::SetQuota { entity, .. } => {
            !wanted.quotas.as_ref().is_some_and(|all| all.contains_key(entity))
        }
        _ => matches!(
            change,
            Change::DeleteTopic { .. } | Change::RemoveAcl(_) | Change::DeleteCredential { .. }
        ),
    }
}

/// Returns the reason why a selector is probably not written in the syntax of scopes.
fn flaw(section: Section, selector: &Selector) -> Option<&'static str> {
    selector.0.iter().find_map(|(field, pattern)| {
        let is_topic = section == Section::Topics || *field == "topic";
        if pattern.contains(['^', '$', '[', '(', '|', '\\', '?', '+', '{'])
            || pattern.starts_with(".*")
            || [":.*", "-.*", "_.*"].iter().any(|part| pattern.contains(part))
        {
            Some("it looks like a regular expression")
        } else if is_topic && !pattern.chars().all(|c| c.is_ascii_alphanumeric() || "._-*".contains(c)) {
            Some("it has a character that no topic name has")
        } else {
            None
        }
    })
}

/// Other meanings of each pattern of a selector, by field.
struct SelectorReadings(Vec<(&'static str, Readings)>);

impl SelectorReadings {
    fn of(selector: &Selector) -> Self {
        Self(selector.0.iter().map(|(field, pattern)| (*field, Readings::of(pattern))).collect())
    }

    fn cover(&self, object: &Object) -> bool {
        self.0
            .iter()
            .all(|(field, readings)| value_of(object, field).is_some_and(|name| readings.cover(&name)))
    }
}

/// Other meanings that the author of a pattern may have had in mind.
struct Readings {
    /// The pattern as a regular expression.
    regex: Option<NamePattern>,
    /// The pattern as a list, with each element in [`folded`] form.
    parts: Vec<String>,
}

impl Readings {
    fn of(pattern: &str) -> Self {
        let regex = pattern.contains('*').then(|| NamePattern::read(pattern, true, false).ok()).flatten();
        let parts = std::iter::once(pattern).chain(pattern.split([',', ';', ' ']));
        Self { regex, parts: parts.map(folded).filter(|part| !part.is_empty()).collect() }
    }

    fn cover(&self, name: &str) -> bool {
        let plain = folded(name);
        // Names that differ in a number are versions of each other, not typos.
        let digits = |text: &str| text.replace(|c: char| !c.is_ascii_digit(), "");
        let is_typo = |part: &str, name: &str| {
            part.len() > 3
                && part.len().abs_diff(name.len()) < 2
                && strsim::osa_distance(part, name) < 2
                && digits(part) == digits(name)
        };
        let is_near = |part: &String| match part.strip_suffix('*') {
            _ if kr_text::wildcard::matches(part, &plain) => true,
            Some(start) => plain.get(..start.len()).is_some_and(|own| is_typo(start, own)),
            // A prefix, as in an ACL.
            None => part.ends_with('-') && plain.starts_with(part) || is_typo(part, &plain),
        };
        self.regex.as_ref().is_some_and(|regex| regex.matches(name)) || self.parts.iter().any(is_near)
    }
}

/// Returns a name without the type of a user, in lower case, and with one separator for all.
fn folded(name: &str) -> String {
    let name = name.trim().to_lowercase().replace(['.', '_'], "-");
    name.strip_prefix("user:").unwrap_or(&name).trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::super::{ClusterState, PlanOptions, plan};
    use crate::manifest::{Source, read};

    /// Prunes everything with these exceptions. Returns the refused names and the warnings.
    fn prune(except: &str) -> (Vec<String>, Vec<String>) {
        let manifest = |text: &str| read(vec![Source::new("c", text)]).unwrap().manifest;
        let topics = ["app-store", "ledger", "pay.in", "payroll", "x-v2"]
            .map(|name| format!("{{name: {name}, configs: {{}}}}"));
        let content = manifest(&format!("topics: [{}]\nusers: [{{name: ops}}]", topics.join(", ")));
        let wanted =
            manifest(&format!("scope: {{topics: '*', users: '*', except: {except}}}\ntopics: []\nusers: []"));
        let cluster = ClusterState { content, ..ClusterState::default() };
        let plan = plan(&wanted, &cluster, PlanOptions { prune: true, ..PlanOptions::default() });
        let refused = plan.impossible.iter().map(|refused| refused.change.object().name()).collect();
        (refused, plan.scope_findings.into_iter().map(|finding| finding.text).collect())
    }

    #[test]
    fn malformed_exception_stops_all_deletions_of_its_section() {
        for pattern in [".*-changelog", "^app-.*$", "app-.*", "led?er", "a,b", "%-changelog", "ledger "] {
            let (refused, warnings) = prune(&format!("{{topics: '{pattern}'}}"));
            assert_eq!(refused.len(), 5, "{pattern}");
            assert!(warnings[0].contains(pattern), "{warnings:?}");
        }
        assert_eq!(prune("{users: '(ops|dev)'}").0, ["ops"]);
    }

    #[test]
    fn unused_exception_stops_only_the_deletions_that_it_nearly_matches() {
        for (except, wanted) in [
            ("{topics: Ledger}", &["ledger"][..]),
            ("{topics: legder}", &["ledger"]),
            ("{topics: 'legder*'}", &["ledger"]),
            ("{topics: 'app.*'}", &["app-store"]),
            ("{topics: pay.}", &["pay.in"]),
            ("{users: 'User:ops'}", &["ops"]),
            ("{users: 'dev, ops'}", &["ops"]),
            ("{topics: x-v1}", &[]),
            ("{topics: 'audit*'}", &[]),
        ] {
            let (refused, warnings) = prune(except);
            assert_eq!(refused, wanted, "{except}");
            assert!(warnings[0].contains("matches none of the"), "{warnings:?}");
        }
    }

    #[test]
    fn exception_in_use_stops_nothing() {
        assert_eq!(prune("{topics: [ledger, '*-changelog', '*-repartition', '__*']}"), (vec![], vec![]));
        let warning =
            "the exception \"pay.*\" does not protect topic \"payroll\": it is not a regular expression";
        assert_eq!(prune("{topics: 'pay.*'}"), (vec![], vec![warning.to_owned()]));
    }
}
