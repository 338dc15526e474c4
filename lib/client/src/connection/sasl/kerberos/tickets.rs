//! Gets the client's ticket from a ticket cache or a keytab, and renews it. All functions block the thread.
//!
//! The cache is read for each login, so a ticket of a later `kinit` is used. Tickets from a keytab stay in the memory of
//! this process, and never replace those of the user.

use std::ffi::CString;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Weak;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use super::cause::{cause, of_login};
use super::gssapi::{CREDENTIALS_EXPIRED, Library, Status, Ticket};
use crate::options::kerberos::KerberosOptions;
use crate::security_error::{KerberosFailure, SecurityError};

/// Longest sleep of the thread that renews a ticket. Sleeps do not count the time for which the machine is suspended.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// Shortest time between two attempts to renew a ticket.
const RENEWAL_PAUSE: Duration = Duration::from_secs(1);

/// Cache in the memory of this process, for the tickets from one keytab.
#[derive(Debug)]
pub(super) struct MemoryCache(u64);

impl Default for MemoryCache {
    fn default() -> Self {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        Self(COUNT.fetch_add(1, Ordering::Relaxed))
    }
}

/// Returns a valid ticket, with the keytab if it is from one.
pub(super) fn find<'a>(
    library: &Library,
    options: &'a KerberosOptions,
    memory: &mut MemoryCache,
) -> Result<(Ticket, Option<&'a Path>), SecurityError> {
    let Some(keytab) = &options.keytab else {
        return Ok((from_cache(library, options).map_err(|status| of_login(&status, None))?, None));
    };
    if options.prefers_cache
        && let Ok(ticket) = from_cache(library, options)
    {
        return Ok((ticket, None));
    }
    let name = keytab.display().to_string();
    // The library would only report that it has found no ticket.
    if let Err(error) = std::fs::File::open(keytab) {
        let reason = format!("cannot read the keytab {name}: {error}");
        return Err(SecurityError::Kerberos { reason, kind: KerberosFailure::Keytab });
    }
    let from_keytab = |memory: &MemoryCache| {
        let store = [
            (c"client_keytab", text(&format!("FILE:{name}"))),
            (c"ccache", text(&format!("MEMORY:kr-{}", memory.0))),
        ];
        unexpired(library.ticket(options.principal.as_deref(), &store)?)
    };
    let ticket = match from_keytab(memory) {
        // As long as it has an old ticket, the library does not report why it got no new one.
        Err(status) if cause(&status) == KerberosFailure::Expired => {
            *memory = MemoryCache::default();
            from_keytab(memory)
        }
        outcome => outcome,
    };
    Ok((ticket.map_err(|status| of_login(&status, Some(&name)))?, Some(keytab)))
}

fn from_cache(library: &Library, options: &KerberosOptions) -> Result<Ticket, Status> {
    let store = Vec::from_iter(options.cache.as_deref().map(|name| (c"ccache", text(name))));
    unexpired(library.ticket(options.principal.as_deref(), &store)?)
}

fn unexpired(ticket: Ticket) -> Result<Ticket, Status> {
    if ticket.lifetime.is_zero() {
        return Err(Status {
            major: CREDENTIALS_EXPIRED,
            minor: 0,
            text: "the ticket has expired".to_owned(),
        });
    }
    Ok(ticket)
}

/// Converts a name for the library. One with a zero byte becomes empty, which the library rejects.
fn text(name: &str) -> CString {
    CString::new(name).unwrap_or_default()
}

/// Runs `kinit -R` whenever half of the ticket's remaining lifetime has passed, as Java's client does near its end.
/// Returns when the cache has no valid ticket, or when the client is gone.
pub(super) fn keep_renewing(library: &Library, options: &Weak<KerberosOptions>) -> Option<()> {
    loop {
        let ticket = from_cache(library, options.upgrade()?.as_ref()).ok()?;
        let due = SystemTime::now() + (ticket.lifetime / 2).max(RENEWAL_PAUSE);
        while let Ok(left) = due.duration_since(SystemTime::now()) {
            std::thread::sleep(left.min(CHECK_EVERY));
            options.upgrade()?;
        }
        let mut kinit = Command::new("kinit");
        kinit.arg("-R").args(options.upgrade()?.cache.iter().flat_map(|name| ["-c", name.as_str()]));
        let outcome = kinit.args(["--", &ticket.principal]).stdin(Stdio::null()).output();
        tracing::debug!(?outcome, "renew the Kerberos ticket");
    }
}
