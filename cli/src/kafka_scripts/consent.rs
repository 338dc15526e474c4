//! Options of `kr` that permit the changes of a script: `--yes`, `--unsafe` and `--dry-run`.

use super::options::ScriptOptions;

/// Permissions of one call. The rules of a context apply regardless of them.
pub(super) struct Consent {
    /// True if `--yes` or `--force` was given.
    pub(super) is_explicit: bool,
    /// True if changes need no confirmation.
    pub(super) is_confirmed: bool,
    /// True if a change may lock out the user or the brokers.
    pub(super) is_unsafe: bool,
    /// True if `--unsafe` was given. Even a link needs it for a move that the review refuses.
    pub(super) overrides_refusals: bool,
    /// True if changes are only shown.
    pub(super) is_dry_run: bool,
}

impl Consent {
    /// Takes the options. Like Kafka's scripts, a link neither asks nor checks for a lockout.
    pub(super) fn take(options: &mut ScriptOptions, is_link: bool) -> Self {
        let is_explicit = options.flag("yes y force");
        let overrides_refusals = options.flag("unsafe");
        Self {
            is_explicit,
            is_confirmed: is_explicit || is_link,
            is_unsafe: overrides_refusals || is_link,
            overrides_refusals,
            is_dry_run: options.flag("dry-run"),
        }
    }

    /// Returns `--dry-run` or `--yes`, if a command of `kr` needs one.
    pub(super) fn option(&self) -> Option<&'static str> {
        if self.is_dry_run { Some("--dry-run") } else { self.is_confirmed.then_some("--yes") }
    }

    /// Adds `--dry-run` or `--yes` to a command line that starts with a noun and a verb.
    pub(super) fn added_to<'a>(&self, words: &[&'a str]) -> Vec<&'a str> {
        let (command, arguments) = words.split_at(2);
        [command, self.option().as_slice(), arguments].concat()
    }
}
