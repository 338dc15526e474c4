//! Limit of open files. This process raises its own as far as it needs, and programs of the user get the original one.
//!
//! The hard limit is no good value: on macOS it is unlimited, and some programs crash if they inherit that.

use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::{Mutex, OnceLock, PoisonError};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Number of files for a client of a large cluster. It is also the highest soft limit that every macOS accepts.
pub const FOR_CLIENTS: u64 = 10_240;

/// Limits before the first change.
static ORIGINAL: OnceLock<Rlimit> = OnceLock::new();

/// Raises the soft limit to `wanted`, or as close to it as the system allows. Never lowers it. Returns the new limit.
pub fn raise_limit(wanted: u64) -> u64 {
    // Without this, a thread that wants less could undo the change of another one.
    static CHANGING: Mutex<()> = Mutex::new(());
    let _changing = CHANGING.lock().unwrap_or_else(PoisonError::into_inner);

    let limits = getrlimit(Resource::Nofile);
    raise_with(limits, wanted, |soft| {
        ORIGINAL.get_or_init(|| limits);
        setrlimit(Resource::Nofile, Rlimit { current: Some(soft), ..limits }).is_ok()
    })
}

/// Implements [`raise_limit`]. `set` tries a soft limit, and returns true if the system has accepted it.
fn raise_with(limits: Rlimit, wanted: u64, set: impl Fn(u64) -> bool) -> u64 {
    let current = limits.current.unwrap_or(u64::MAX);
    let wanted = wanted.min(limits.maximum.unwrap_or(u64::MAX));
    [wanted, wanted.min(FOR_CLIENTS)]
        .into_iter()
        .find(|soft| *soft > current && set(*soft))
        .unwrap_or(current)
}

/// Gives a command the limit with which this process has started.
#[expect(unsafe_code, reason = "the standard library has no safe way to set a limit of a child")]
pub(super) fn restore_for(command: &mut Command) {
    let Some(&original) = ORIGINAL.get() else { return };
    let restore = move || Ok(setrlimit(Resource::Nofile, original)?);
    // SAFETY: the function makes one system call. It takes no lock and allocates no memory.
    unsafe { command.pre_exec(restore) };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_is_raised_only_as_far_as_wanted_and_allowed() {
        let raise = |soft, maximum| raise_with(Rlimit { current: Some(soft), maximum }, 15_000, |_| true);
        assert_eq!(raise(256, None), 15_000);
        assert_eq!(raise(256, Some(4096)), 4096);
        assert_eq!(raise(50_000, None), 50_000);
    }

    #[test]
    fn lower_limit_is_tried_if_the_system_rejects_the_wanted_one() {
        let limits = |soft| Rlimit { current: Some(soft), maximum: None };
        assert_eq!(raise_with(limits(256), 15_000, |soft| soft <= 10_240), 10_240);
        assert_eq!(raise_with(limits(12_000), 15_000, |soft| soft <= 12_000), 12_000);
        assert_eq!(raise_with(limits(256), 15_000, |_| false), 256);
    }
}
