//! Options of `kr` that permit the changes of a script: `--yes`, `--unsafe` and `--dry-run`.

use kr_ops::finding::{Mistake, Overrides};

use super::options::ScriptOptions;
use crate::error::CliError;

/// Permissions of one call. The rules of a context apply regardless of them.
pub(super) struct Consent {
    /// True if `--yes` or `--force` was given.
    pub(super) is_explicit: bool,
    /// True if changes need no confirmation.
    pub(super) is_confirmed: bool,
    /// True if changes are only shown.
    pub(super) is_dry_run: bool,
}

/// Takes `--unsafe`. Like Kafka's scripts, a link does not check for a lockout.
pub(super) fn take_overrides(options: &mut ScriptOptions, is_link: bool) -> Result<Overrides, CliError> {
    let mut mistakes = if is_link { vec![Mistake::Lockout, Mistake::BrokerLockout] } else { Vec::new() };
    let values = options.values("unsafe");
    if values.iter().any(String::is_empty) {
        return Ok(Overrides::All);
    }

    for id in values.iter().flat_map(|ids| ids.split(',')) {
        let mistake =
            id.parse().map_err(|why| CliError::usage(format!("--unsafe={id} is unknown: {why}")))?;
        mistakes.push(mistake);
    }
    Ok(Overrides::Named(mistakes))
}

impl Consent {
    /// Takes the options. Like Kafka's scripts, a link does not ask.
    pub(super) fn take(options: &mut ScriptOptions, is_link: bool) -> Self {
        let is_explicit = options.flag("yes y force");
        Self { is_explicit, is_confirmed: is_explicit || is_link, is_dry_run: options.flag("dry-run") }
    }

    /// Returns `--dry-run` or `--yes`, if a command of `kr` needs one.
    pub(super) fn option(&self) -> Option<&'static str> {
        if self.is_dry_run { Some("--dry-run") } else { self.is_confirmed.then_some("--yes") }
    }

    /// Adds `--dry-run` or `--yes` to a command line that starts with a noun and a verb.
    pub(super) fn added_to<'a>(&self, words: &[&'a str]) -> Vec<&'a str> {
        // A noun such as `topic config` has its verb in the third word.
        let has_two_nouns = matches!(words[1], "config" | "leaders");
        let (command, arguments) = words.split_at(if has_two_nouns { 3 } else { 2 });
        [command, self.option().as_slice(), arguments].concat()
    }
}
