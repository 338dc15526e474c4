//! Templates that turn the subject and the evidence of a symptom into a sentence.
//!
//! Subjects and evidence are terse, and must stay as they are: waivers and saved reports contain them. So a check with
//! several kinds of symptoms tells them apart by patterns. Only the wording depends on that, never a verdict.

use kr_kafka::finding::Symptom;
use kr_text::shell;

use super::subjects;

/// Fix for a symptom whose subject is a znode that has to go.
pub(super) const DELETE_ZNODE: &str =
    "save the znode's content, then run `zookeeper-shell.sh ZOOKEEPER_CONNECT deleteall {subject}`";

/// Sentence for one kind of symptom.
///
/// Its text can contain `{evidence}`, `{subject}`, the subject as a quoted `{name}` or as an explained `{znode}`, and
/// `{1}`, `{2}` and so on for the text that each `*` of the pattern matched.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Phrase {
    condition: Condition,
    text: &'static str,
    fix: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Condition {
    Always,
    Subject(&'static str),
    Evidence(&'static str),
    AclWithSlash,
}

impl Phrase {
    /// Sentence for the znode of an ACL whose resource has a slash in its name.
    pub(super) const ACL_WITH_SLASH: Self = Self {
        condition: Condition::AclWithSlash,
        ..Self::new("An ACL names the {1} \"{2}\", with a slash")
    };

    /// Creates a sentence for any symptom.
    pub(super) const fn new(text: &'static str) -> Self {
        Self { condition: Condition::Always, text, fix: None }
    }

    /// Creates a sentence for symptoms whose subject matches a pattern.
    pub(super) const fn for_subject(pattern: &'static str, text: &'static str) -> Self {
        Self { condition: Condition::Subject(pattern), ..Self::new(text) }
    }

    /// Creates a sentence for symptoms whose evidence matches a pattern.
    pub(super) const fn for_evidence(pattern: &'static str, text: &'static str) -> Self {
        Self { condition: Condition::Evidence(pattern), ..Self::new(text) }
    }

    /// Replaces the fix of the finding. `{subject}`, its last word `{id}`, and `{1}` are quoted for a shell.
    pub(super) const fn with_fix(self, fix: &'static str) -> Self {
        Self { fix: Some(fix), ..self }
    }

    /// Returns the template of the fix, if the phrase has its own.
    pub(super) fn fix_template(self) -> Option<&'static str> {
        self.fix
    }

    /// Returns true if the sentence is meant for this symptom.
    pub(super) fn matches(self, symptom: &Symptom) -> bool {
        self.captures(symptom).is_some()
    }

    /// Returns the text with the values of a symptom.
    pub(super) fn observation(self, symptom: &Symptom) -> String {
        fill(self.text, |placeholder| match placeholder {
            "subject" => Some(subjects::nodes(&symptom.subject)),
            "name" => Some(format!("\"{}\"", symptom.subject)),
            "znode" => Some(subjects::znode(&symptom.subject)),
            "evidence" => Some(subjects::with_services(&symptom.evidence)),
            number => Some(subjects::with_services(&self.capture(symptom, number)?)),
        })
    }

    /// Returns the name of a subject in a list of further subjects.
    pub(super) fn short_name(self, symptom: &Symptom) -> String {
        let name = match self.condition {
            Condition::AclWithSlash => self.capture(symptom, "2"),
            Condition::Subject(_) if self.text.contains("\"{1}\"") => self.capture(symptom, "1"),
            _ if self.text.contains("{name}") => Some(symptom.subject.clone()),
            _ if self.text.contains("{znode}") => return symptom.subject.clone(),
            _ => None,
        };
        name.map_or_else(|| subjects::nodes(&symptom.subject), |name| format!("\"{name}\""))
    }

    /// Returns the phrase's own fix with the values of a symptom.
    pub(super) fn fix(self, symptom: &Symptom) -> Option<String> {
        Some(fill(self.fix?, |placeholder| match placeholder {
            "subject" => Some(shell::operand(&symptom.subject)),
            "id" => symptom.subject.rsplit(' ').next().map(shell::word),
            number => Some(shell::word(&self.capture(symptom, number)?)),
        }))
    }

    fn captures(self, symptom: &Symptom) -> Option<Vec<String>> {
        match self.condition {
            Condition::Always => Some(Vec::new()),
            Condition::Subject(pattern) => match_pattern(pattern, &symptom.subject),
            Condition::Evidence(pattern) => match_pattern(pattern, &symptom.evidence),
            Condition::AclWithSlash => {
                let (kind, name) = subjects::acl_resource(&symptom.subject)?;
                name.contains('/').then(|| vec![kind, name.to_owned()])
            }
        }
    }

    fn capture(self, symptom: &Symptom, number: &str) -> Option<String> {
        let index = number.parse::<usize>().ok()?.checked_sub(1)?;
        self.captures(symptom)?.into_iter().nth(index)
    }
}

/// Returns the shortest text for each `*`, if the pattern matches the whole text.
fn match_pattern(pattern: &str, text: &str) -> Option<Vec<String>> {
    let literals: Vec<&str> = pattern.split('*').collect();
    let [first, between @ .., last] = literals.as_slice() else { return (pattern == text).then(Vec::new) };

    let mut rest = text.strip_prefix(*first)?.strip_suffix(*last)?;
    let mut captures = Vec::new();
    for literal in between {
        let (capture, after) = rest.split_once(*literal)?;
        captures.push(capture.to_owned());
        rest = after;
    }
    captures.push(rest.to_owned());
    Some(captures)
}

/// Replaces the placeholders of a template in one pass, so that braces in a value stay as they are.
fn fill(template: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let mut text = String::new();
    let mut rest = template;
    while let Some((before, opened)) = rest.split_once('{')
        && let Some((placeholder, after)) = opened.split_once('}')
    {
        text.push_str(before);
        text.push_str(&value(placeholder).unwrap_or_else(|| format!("{{{placeholder}}}")));
        rest = after;
    }
    text + rest
}
