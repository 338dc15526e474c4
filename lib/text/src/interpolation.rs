//! Variables in the values of a user's file, from the environment and from env files.
//!
//! The rules are those of Compose ([`crate::env_file`]), with two exceptions:
//!
//! - A reference needs its braces. `$HOME`, `$1` and `$$` are text, because names in Kafka may contain them. `$${` stands
//!   for `${`, and every other `${` must begin a variable.
//! - `${NAME}` must not be empty, because CI systems pass an undefined variable as an empty one. `${NAME:-}` may be.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::env_file::{
    References, Syntax, Variables, at_line, has_malformed_reference, line_number, statements,
};
use crate::spelling::resembles;

/// Text whose references were replaced.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interpolated {
    /// Resulting text. It is incomplete if a variable is missing.
    pub text: String,
    /// First variable that has neither a value nor a default.
    pub missing: Option<MissingVariable>,
    /// Name of the first variable whose reference inserted nothing.
    pub empty: Option<String>,
    /// Variables that it uses, also through env files.
    pub used: BTreeSet<String>,
    /// Those of them in whose place it has a default.
    pub defaulted: BTreeSet<String>,
}

/// Reason why a variable cannot be used. It never contains a part of a value, which may be a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MissingVariable {
    /// The text after a `${` is no variable.
    Malformed,
    /// The variable is not set.
    Unset(String),
    /// The variable is empty, and its reference has no default.
    Empty(String),
    /// The value in an env file, at this position, has a reference that is malformed, or whose variable is not set.
    Unresolved { name: String, position: String },
}

/// Variables of the environment and of env files. The environment takes precedence, then the last file.
#[derive(Default)]
pub struct Interpolator {
    environment: Variables,
    from_files: BTreeMap<String, Interpolated>,
    references: References,
    /// Variables of all values that were interpolated.
    used: RefCell<BTreeSet<String>>,
    defaulted: RefCell<BTreeSet<String>>,
}

impl Interpolator {
    /// Creates an interpolator with the variables of the environment.
    pub fn new(environment: Variables) -> Self {
        Self { environment, ..Self::default() }
    }

    /// Adds the variables of an env file. A value that refers to an unset variable is an error only where it is used.
    ///
    /// # Errors
    /// Returns the line that Compose refuses, or that exceeds a limit.
    pub fn add_env_file(&mut self, file_name: &str, text: &str) -> Result<(), String> {
        for statement in statements(text)? {
            let Some(template) = statement.template else { continue };
            let mut value =
                self.replace(&template, Syntax::Compose).map_err(at_line(text, statement.start))?;

            let name = statement.name.to_owned();
            if value.missing.is_some() {
                let position = format!("{file_name}:{}", line_number(text, statement.start));
                value.missing = Some(MissingVariable::Unresolved { name: name.clone(), position });
            }
            self.from_files.insert(name, value);
        }
        Ok(())
    }

    /// Returns the variables that were used, although the environment and an env file have different values for them.
    pub fn conflicts(&self) -> BTreeSet<String> {
        let differs = |name: &String| self.environment.contains_key(name) && self.is_changed_by_files(name);
        self.used.borrow().iter().filter(|name| differs(name)).cloned().collect()
    }

    /// Returns a variable that begins with a prefix, and whose value in an env file is not that of the environment.
    pub fn changed_by_files(&self, prefix: &str) -> Option<&String> {
        self.from_files.keys().find(|name| name.starts_with(prefix) && self.is_changed_by_files(name))
    }

    fn is_changed_by_files(&self, name: &str) -> bool {
        self.from_files.get(name).is_some_and(|of_file| self.environment.get(name) != Some(&of_file.text))
    }

    /// Returns an unused variable of an env file, and the one that it resembles and whose default was used.
    pub fn misspelled(&self) -> Option<(&String, String)> {
        let mut unused = self.from_files.keys().filter(|name| !self.used.borrow().contains(*name));
        unused.find_map(|name| {
            Some((name, self.defaulted.borrow().iter().find(|meant| resembles(name, meant))?.clone()))
        })
    }

    /// Returns true if a variable has a value, even an empty one.
    pub fn is_set(&self, name: &str) -> bool {
        self.environment.contains_key(name) || self.from_files.contains_key(name)
    }

    /// Returns true if an env file sets a variable, and the environment does not.
    pub fn is_only_in_files(&self, name: &str) -> bool {
        self.from_files.contains_key(name) && !self.environment.contains_key(name)
    }

    /// Replaces `${NAME}`, `${NAME:-default}` and their variants in a value.
    ///
    /// # Errors
    /// The references exceed a limit.
    pub fn interpolate(&self, template: &str) -> Result<Interpolated, String> {
        let value = self.replace(template, Syntax::BracesOnly)?;
        self.used.borrow_mut().extend(value.used.iter().cloned());
        self.defaulted.borrow_mut().extend(value.defaulted.iter().cloned());
        Ok(value)
    }

    fn replace(&self, template: &str, syntax: Syntax) -> Result<Interpolated, String> {
        let found = RefCell::new(Interpolated::default());
        let look_up = |name: &str| self.look_up(name, &mut found.borrow_mut());
        let text = self.references.replace_in(syntax, template, &look_up)?;

        let mut found = found.into_inner();
        found.defaulted.extend(self.references.defaulted.take());
        if has_malformed_reference(template) {
            found.missing = Some(MissingVariable::Malformed);
        }
        let unset = self.references.unset.take().pop_first().map(|name| self.missing(name));
        let empty = self.references.empty.take().pop_first();
        Ok(Interpolated { text, missing: found.missing.or(unset), empty: empty.or(found.empty), ..found })
    }

    /// Returns the value of a variable. The gaps in a value from an env file are added to the text that uses it.
    fn look_up(&self, name: &str, user: &mut Interpolated) -> Option<String> {
        user.used.insert(name.to_owned());
        if let Some(value) = self.environment.get(name) {
            return Some(value.clone());
        }

        let value = self.from_files.get(name)?;
        user.used.extend(value.used.iter().cloned());
        user.defaulted.extend(value.defaulted.iter().cloned());
        if user.missing.is_none() {
            user.missing.clone_from(&value.missing);
        }
        // A default may still replace a value that is empty as a whole.
        if user.empty.is_none() && !value.text.is_empty() {
            user.empty.clone_from(&value.empty);
        }
        Some(value.text.clone())
    }

    fn missing(&self, name: String) -> MissingVariable {
        if self.is_set(&name) { MissingVariable::Empty(name) } else { MissingVariable::Unset(name) }
    }
}

/// Returns the template that [`Interpolator::interpolate`] turns into this text: each `$` before a `{` is doubled.
pub fn escape(text: &str) -> String {
    let mut template = String::new();
    let mut dollars = 0;
    for c in text.chars() {
        if c == '{' {
            template.extend(std::iter::repeat_n('$', dollars));
        }
        dollars = if c == '$' { dollars + 1 } else { 0 };
        template.push(c);
    }
    template
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_files(texts: &[&str]) -> Interpolator {
        let mut interpolator = Interpolator::new([("SHELL".to_owned(), "s".to_owned())].into());
        for text in texts {
            interpolator.add_env_file("a.env", text).unwrap();
        }
        interpolator
    }

    #[test]
    fn reference_needs_its_braces() {
        let interpolator = with_files(&["A=a"]);
        for (template, expected) in [
            ("${A}.${B:-b}.${B:-${A}}", "a.b.a"),
            ("$A $$ $$A $1 5$", "$A $$ $$A $1 5$"),
            ("$${file:/s:$key} $${A", "${file:/s:$key} ${A"),
            ("$${A} $$${A}", "${A} $a"),
        ] {
            let value = interpolator.interpolate(template).unwrap();
            assert_eq!((value.text.as_str(), value.missing), (expected, None));
        }
    }

    #[test]
    fn every_opening_begins_a_variable() {
        let interpolator = with_files(&["A=a\nSPRING=${A:a}\nQUOTED='${A:a}'"]);
        let missing = |template| interpolator.interpolate(template).unwrap().missing;

        for template in
            ["${1}", "${}", "${A:a}", "${A:}", "${A:=a}", "${ A }", "${A", "$$${A.b}", "${A:-${B:b}}"]
        {
            assert_eq!(missing(template), Some(MissingVariable::Malformed), "{template}");
        }
        assert!(matches!(missing("${SPRING}"), Some(MissingVariable::Unresolved { .. })));
        assert_eq!(missing("${QUOTED}"), None);
    }

    #[test]
    fn used_default_is_reported_through_env_files() {
        let interpolator = with_files(&["A=a\nEMPTY=\nINDIRECT=${NONE:-b}"]);
        let defaulted = |template| Vec::from_iter(interpolator.interpolate(template).unwrap().defaulted);

        assert_eq!(defaulted("${EMPTY:-a} ${INDIRECT}"), ["EMPTY", "NONE"]);
        assert_eq!(defaulted("${A:-b} ${NONE:-${A}}"), [""; 0]);
    }

    #[test]
    fn unused_variable_is_misspelled_only_beside_a_used_default() {
        let misspelled = |env_file, template| {
            let interpolator = with_files(&[env_file]);
            interpolator.interpolate(template).unwrap();
            interpolator.misspelled().map(|(_, meant)| meant)
        };

        assert_eq!(misspelled("RETENTON=1", "${RETENTION:-7}").as_deref(), Some("RETENTION"));
        assert_eq!(misspelled("RETENTON=1\nRETENTION=2", "${RETENTION:-7}"), None);
        assert_eq!(misspelled("RETENTIONS=1", "${RETENTION:-7} ${RETENTIONS}"), None);
        assert_eq!(misspelled("RETENTION_EU=1", "${RETENTION_ES:-7}"), None);
    }

    #[test]
    fn environment_precedes_the_last_env_file() {
        let interpolator = with_files(&["A=1\nB=1\nSHELL=f", "A=2\nC=$A$B$SHELL"]);
        assert_eq!(interpolator.interpolate("${A} ${B}").unwrap().text, "2 1");
        assert!(interpolator.conflicts().is_empty(), "SHELL was not used");

        assert_eq!(interpolator.interpolate("${C}").unwrap().text, "21s");
        assert_eq!(interpolator.conflicts(), ["SHELL".to_owned()].into());
    }

    #[test]
    fn gaps_are_reported_through_env_files() {
        let interpolator = with_files(&["EMPTY=\nSECRET=pa$word\nPATTERN=${EMPTY}*\nALIAS=$EMPTY"]);
        let value = |template| interpolator.interpolate(template).unwrap();

        assert_eq!(value("${NONE}").missing, Some(MissingVariable::Unset("NONE".into())));
        assert_eq!(value("${EMPTY}.a").missing, Some(MissingVariable::Empty("EMPTY".into())));
        assert_eq!(
            value("${SECRET:-x}").missing,
            Some(MissingVariable::Unresolved { name: "SECRET".into(), position: "a.env:2".into() })
        );
        for template in ["${EMPTY-a}*", "${PATTERN}", "${NONE:-a${EMPTY:-}}", "a${NONE:-}", "a${NONE:+b}"] {
            assert!(value(template).empty.is_some(), "{template}");
        }
        assert_eq!(value("${EMPTY:-a}${ALIAS:-b}").empty, None);
    }

    proptest::proptest! {
        #[test]
        fn escaped_text_is_read_back(text in "[A$${{}:\u{e9}-]{0,12}") {
            let value = with_files(&["A=a"]).interpolate(&escape(&text)).unwrap();
            proptest::prop_assert_eq!(value, Interpolated { text, ..Interpolated::default() });
        }
    }
}
