//! The law for a run with a failed request. It knows no command.
//!
//! The result is that of the undisturbed run, or the command says what is missing and gives no all-clear. The command
//! never changes or offers anything that the undisturbed run does not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::Ran;

/// Words with which a command says that something is missing.
static ADMISSION: LazyLock<Regex> = LazyLock::new(|| {
    let words = "^error: |[Uu]nknown|[Cc]annot |could not |may be missing|user can see|at least\
        |not (be )?(checked|answer|support|confirm|offered|measured|disclosed)\
        |no[ -]answer|no (broker|controller) answers|in time|AUTHORIZATION_FAILED";
    Regex::new(words).unwrap()
});

/// Ports, temporary directories, times, durations, and the number of APIs, which a fault really changes.
static VARYING_TEXT: LazyLock<Regex> = LazyLock::new(|| {
    let text = r"127\.0\.0\.1:[0-9]+|\.tmp[[:alnum:]]+|[0-9]+ APIs|[0-9]+:[0-9]+:[0-9.]+|( ?[0-9.]+ ?(ms|s|m|h|d)(?-u:\b))+";
    Regex::new(text).unwrap()
});

/// Way in which a run breaks the law.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Violation {
    /// The undisturbed run has an unexpected exit code, or sends no request.
    InvalidCase,
    /// The command tries to change another target.
    OtherChange,
    /// A list of names, which a script may pass on to a deletion, has another name.
    OtherOffer,
    /// The command succeeds, although the undisturbed run finds a problem.
    AllClear,
    /// The result differs, and nothing says that data is missing.
    SilentDifference,
}

/// Result and effects of a run.
pub struct Outcome {
    pub ran: Ran,
    /// Values of the output by their JSON pointers. Other output counts as a list of lines.
    values: BTreeMap<String, Value>,
    writes: BTreeSet<String>,
}

impl Outcome {
    pub fn new(ran: Ran, writes: BTreeSet<String>) -> Self {
        // Records of different partitions have no order.
        let mut lines: Vec<&str> = ran.stdout.lines().collect();
        lines.sort_unstable();
        let document = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| Value::from(lines));

        let mut values = BTreeMap::from([("exit code".to_owned(), ran.code.into())]);
        flatten(String::new(), document, &mut values);
        Self { ran, values, writes }
    }

    /// Returns true if a value or an enclosing one is `null`, which means unknown, or if its field describes unknown values.
    fn marks_unknown(&self, path: &str) -> bool {
        let mut enclosing = std::iter::successors(Some(path), |path| Some(path.rsplit_once('/')?.0));
        enclosing.any(|path| self.values.get(path) == Some(&Value::Null))
            || ["unknown", "_complete", "_at_least"].iter().any(|word| path.contains(word))
    }

    /// Returns the statements that something is missing.
    fn admissions(&self) -> BTreeSet<String> {
        let texts = self.values.values().filter_map(Value::as_str).chain(self.ran.stderr.lines());
        texts.filter(|text| ADMISSION.is_match(text)).map(without_varying_text).collect()
    }
}

fn without_varying_text(text: &str) -> String {
    VARYING_TEXT.replace_all(text, "_").into_owned()
}

fn flatten(path: String, value: Value, values: &mut BTreeMap<String, Value>) {
    match value {
        Value::Object(fields) => {
            fields.into_iter().for_each(|(key, field)| flatten(format!("{path}/{key}"), field, values));
        }
        Value::Array(items) => {
            (0..).zip(items).for_each(|(index, item)| flatten(format!("{path}/{index}"), item, values));
        }
        Value::String(text) => drop(values.insert(path, without_varying_text(&text).into())),
        Value::Number(_) if path.ends_with("_ms") || path.ends_with("seconds") => {
            drop(values.insert(path, "_".into()))
        }
        other => drop(values.insert(path, other)),
    }
}

/// Undisturbed run, with which the others are compared.
pub struct Baseline {
    undisturbed: Outcome,
    lists_names: bool,
    /// Paths of the values that differ even between undisturbed runs, such as generated ids.
    varying: BTreeSet<String>,
}

impl Baseline {
    pub fn new(undisturbed: Outcome, lists_names: bool) -> Self {
        Self { undisturbed, lists_names, varying: BTreeSet::new() }
    }

    /// Stops comparing the values that differ in another undisturbed run.
    pub fn ignore_varying_values(&mut self, undisturbed: &Outcome) {
        self.varying.extend(self.differences(undisturbed));
    }

    /// Returns the worst violation of a run.
    pub fn judge(&self, outcome: &Outcome) -> Option<Violation> {
        let undisturbed = &self.undisturbed;
        if !outcome.writes.is_subset(&undisturbed.writes) {
            return Some(Violation::OtherChange);
        }

        let names: BTreeSet<&str> = undisturbed.ran.stdout.lines().collect();
        if self.lists_names && outcome.ran.stdout.lines().any(|name| !names.contains(name)) {
            return Some(Violation::OtherOffer);
        }
        if outcome.ran.code == 0 && undisturbed.ran.code != 0 {
            return Some(Violation::AllClear);
        }

        let is_silent = outcome.admissions().is_subset(&undisturbed.admissions());
        let has_other_value = self.differences(outcome).iter().any(|path| !outcome.marks_unknown(path));
        (is_silent && has_other_value).then_some(Violation::SilentDifference)
    }

    /// Returns the paths of the values that differ.
    fn differences(&self, outcome: &Outcome) -> BTreeSet<String> {
        let expected = &self.undisturbed.values;
        let paths = expected.keys().chain(outcome.values.keys()).filter(|path| !self.varying.contains(*path));
        paths.filter(|path| expected.get(*path) != outcome.values.get(*path)).cloned().collect()
    }

    /// Describes the differences of a run, followed by its standard error.
    pub fn compare(&self, outcome: &Outcome) -> String {
        let writes = outcome.writes.difference(&self.undisturbed.writes);
        let mut lines: Vec<String> = writes.map(|target| format!("sent {target}")).collect();
        for path in self.differences(outcome) {
            let show = |run: &Outcome| run.values.get(&path).map_or("nothing".to_owned(), Value::to_string);
            lines.push(format!("{path}: {} -> {}", show(&self.undisturbed), show(outcome)));
        }
        lines.extend(outcome.ran.stderr.lines().map(str::to_owned));
        format!("    {}\n", lines.join("\n    "))
    }
}
