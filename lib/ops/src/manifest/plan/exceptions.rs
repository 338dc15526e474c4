//! Finds mistakes in the patterns of a scope, above all exceptions that do not protect what they were meant to.
//!
//! A doubtful exception gets a warning. It also stops a deletion if it is malformed, or if it matches nothing and
//! another plausible reading of it covers the deleted object.

use super::{Change, ChangePlan, Impossible};
use crate::manifest::model::{Manifest, Object, Section, is_reserved_topic};
use crate::manifest::scope::{Selector, value_of};
use crate::topic::internal::application_patterns;
use crate::topic::pattern::NamePattern;

const HINT: &str =
    "correct or remove it under scope.except; * stands for any text, and is the only special character";

/// Adds the warnings about the scope to a plan, and refuses the deletions that an exception may have been meant to prevent.
pub(super) fn check(wanted: &Manifest, actual: &Manifest, plan: &mut ChangePlan) {
    for section in Section::ALL.into_iter().filter(|section| wanted.has(*section) && actual.has(*section)) {
        let Some(included) = wanted.scope.included.get(&section) else { continue };
        let objects = [wanted.objects(section), actual.objects(section)].concat();
        let matches_any = |selector: &Selector| objects.iter().any(|object| selector.matches(object));
        let is_reserved = |selector: &Selector| {
            section == Section::Topics && selector.0.values().any(|pattern| is_reserved_topic(pattern))
        };

        for selector in included {
            let why = if is_reserved(selector) {
                "topics that begin with __ are never deleted"
            } else if let Some(flaw) = flaw(section, selector)
                && !matches_any(selector)
            {
                flaw
            } else {
                continue;
            };
            plan.scope_warnings.push(format!("the scope {selector} prunes nothing: {why}"));
        }

        for selector in wanted.scope.excepted.get(&section).into_iter().flatten() {
            // `kr export` writes these for applications that may start later.
            let is_standard =
                section == Section::Topics && application_patterns().any(|p| selector.0.values().eq([p]));
            if !is_standard && !is_reserved(selector) {
                check_exception(wanted, section, selector, matches_any(selector), plan);
            }
        }
    }
}

/// Warns about an exception that may not protect what its author meant. `is_used` is true if it matches any object. If it
/// matches none, the deletions that it may have been meant to prevent are refused.
fn check_exception(
    wanted: &Manifest,
    section: Section,
    selector: &Selector,
    is_used: bool,
    plan: &mut ChangePlan,
) {
    let flaw = flaw(section, selector);
    let looks_like_regex = selector.0.values().any(|pattern| pattern.contains(".*"));
    if is_used && !looks_like_regex {
        return;
    }

    let readings: Vec<(&str, Readings)> =
        selector.0.iter().map(|(field, pattern)| (*field, Readings::of(pattern))).collect();
    let another_reading_covers = |object: &Object| {
        readings
            .iter()
            .all(|(field, readings)| value_of(object, field).is_some_and(|name| readings.cover(&name)))
    };
    // A malformed exception that matches nothing may have been meant for any object of its section.
    let may_mean_anything = flaw.is_some() && !is_used;
    let is_meant = |change: &Change| {
        is_pruning(change, wanted)
            && change.object().section() == section
            && (may_mean_anything || another_reading_covers(&change.object()))
    };

    if is_used {
        if let Some(change) = plan.changes.iter().chain(&plan.unpruned).find(|change| is_meant(change)) {
            plan.scope_warnings.push(format!(
                "the exception {selector} does not protect {}: it is not a regular expression",
                change.object()
            ));
        }
        return;
    }

    let mut problem = format!("the exception {selector} matches none of the {}", section.name());
    problem.extend(flaw.map(|flaw| format!(": {flaw}")));
    let refused = plan.changes.extract_if(.., |change| is_meant(change));
    plan.impossible.extend(refused.map(|change| Impossible { change, reason: problem.clone(), hint: HINT }));
    plan.scope_warnings.push(problem);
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
        let topics = ["app-store-changelog", "ledger", "pay.in", "payroll", "x-v2"]
            .map(|name| format!("{{name: {name}, configs: {{}}}}"));
        let content = manifest(&format!("topics: [{}]\nusers: [{{name: ops}}]", topics.join(", ")));
        let wanted =
            manifest(&format!("scope: {{topics: '*', users: '*', except: {except}}}\ntopics: []\nusers: []"));
        let cluster = ClusterState { content, ..ClusterState::default() };
        let plan = plan(&wanted, &cluster, PlanOptions { prune: true, ..PlanOptions::default() });
        (plan.impossible.iter().map(|refused| refused.change.object().name()).collect(), plan.scope_warnings)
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
            ("{topics: 'app.*'}", &["app-store-changelog"]),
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
