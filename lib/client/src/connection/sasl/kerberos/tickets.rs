//! Gets the client's ticket from a ticket cache or a keytab, and renews it. All functions block the thread.
//!
//! The cache is read for each login, so a ticket of a later `kinit` is used. Tickets from a keytab stay in the memory of
//! this process, and never replace those of the user.

use std::ffi::CString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Weak;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use super::cause::{is_rejected_key, of_login};
use super::gssapi::{CREDENTIALS_EXPIRED, Library, Status, Ticket};
use crate::login_history::LoginHistory;
use crate::options::kerberos::{KerberosOptions, without_file_scheme};
use crate::security_error::{KerberosFailure, SecurityError};

/// Longest sleep of the thread that renews a ticket. Sleeps do not count the time for which the machine is suspended.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// Shortest time between two attempts to renew a ticket.
const RENEWAL_PAUSE: Duration = Duration::from_secs(1);

/// Pause after a keytab has failed to replace a ticket that is still valid.
const KEYTAB_PAUSE: Duration = Duration::from_secs(30);

/// Default keytab of the library if nothing configures one.
const SYSTEM_KEYTAB: &str = "/etc/krb5.keytab";

/// Name of all KDCs in the history of a key. The library chooses among them.
const KDC: &str = "the KDC";

/// Caches in the memory of this process, for the tickets from one keytab.
///
/// Each ticket gets a new cache. With an old ticket in the cache, the library would keep sending a rejected key, and not
/// report that.
#[derive(Debug)]
pub(super) struct MemoryCache {
    /// Name of the cache with the latest ticket.
    current: Option<CString>,
    /// Name of the empty cache for the next ticket.
    next: CString,
    /// Remaining lifetime at which the ticket is replaced.
    replace_at: Duration,
}

impl Default for MemoryCache {
    fn default() -> Self {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let next = text(&format!("MEMORY:kr-{}", COUNT.fetch_add(1, Ordering::Relaxed)));
        Self { current: None, next, replace_at: Duration::ZERO }
    }
}

impl MemoryCache {
    /// Returns the latest ticket if it is valid. The empty keytab keeps the library from contacting the KDC.
    fn ticket(&self, library: &Library, options: &KerberosOptions) -> Option<Ticket> {
        let store = [(c"client_keytab", text("MEMORY:kr-empty")), (c"ccache", self.current.clone()?)];
        library.ticket(options.principal.as_deref(), &store).and_then(unexpired).ok()
    }

    /// Gets a new ticket, unless the KDC has rejected a keytab with this content.
    fn log_in(
        &mut self,
        library: &Library,
        options: &KerberosOptions,
        keytab: &Path,
        logins: &LoginHistory,
    ) -> Result<Ticket, SecurityError> {
        let name = keytab.display().to_string();
        let unusable = |reason| SecurityError::Kerberos { reason, kind: KerberosFailure::Keytab };
        let keys = kr_text::file::read_bytes(keytab)
            .map_err(|error| unusable(format!("cannot read the keytab {name}: {error}")))?;
        let history = logins.of((&options.principal, keys));
        history.check(KDC).map_err(unusable)?;
        let store = [(c"client_keytab", text(&format!("FILE:{name}"))), (c"ccache", self.next.clone())];
        let ticket =
            library.ticket(options.principal.as_deref(), &store).and_then(unexpired).map_err(|status| {
                let error = of_login(&status, Some(&name));
                if is_rejected_key(&status) {
                    history.record_rejection(KDC, &error);
                }
                error
            })?;
        history.record_success(KDC);
        *self = Self { current: Some(self.next.clone()), replace_at: ticket.lifetime / 2, ..Self::default() };
        Ok(ticket)
    }
}

/// Returns a valid ticket, with the keytab if it is from one.
pub(super) fn find(
    library: &Library,
    options: &KerberosOptions,
    memory: &mut MemoryCache,
    logins: &LoginHistory,
) -> Result<(Ticket, Option<PathBuf>), SecurityError> {
    let Some(keytab) = keytab(library, options) else {
        return Ok((from_cache(library, options).map_err(|status| of_login(&status, None))?, None));
    };
    if options.prefers_cache
        && let Ok(ticket) = from_cache(library, options)
    {
        return Ok((ticket, None));
    }
    let ticket = match memory.ticket(library, options) {
        Some(ticket) if ticket.lifetime > memory.replace_at => ticket,
        Some(old) => {
            memory.replace_at = old.lifetime.saturating_sub(KEYTAB_PAUSE);
            memory.log_in(library, options, &keytab, logins).unwrap_or(old)
        }
        None => memory.log_in(library, options, &keytab, logins)?,
    };
    Ok((ticket, Some(keytab)))
}

/// Returns the keytab, if one is used. Java's default is the one in `krb5.conf`, or else `~/krb5.keytab`.
fn keytab(library: &Library, options: &KerberosOptions) -> Option<PathBuf> {
    if options.keytab.is_some() || !options.uses_default_keytab {
        return options.keytab.clone();
    }
    let name = library.default_keytab();
    let configured = name.as_deref().map_or(SYSTEM_KEYTAB, without_file_scheme);
    let of_user = std::env::home_dir().map(|home| home.join("krb5.keytab"));
    let of_user = of_user.filter(|file| configured == SYSTEM_KEYTAB && file.exists());
    // Without a readable keytab, a user of the cache needs the advice to run kinit.
    Some(of_user.unwrap_or_else(|| configured.into()))
        .filter(|file| !options.prefers_cache || std::fs::File::open(file).is_ok())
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
