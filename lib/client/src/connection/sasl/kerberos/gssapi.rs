//! Safe interface to the system's GSSAPI library (RFC 2744), which is loaded at the first use.
//!
//! MIT Kerberos, Heimdal and macOS have the same functions. Calls that need the KDC block the thread.

#![expect(unsafe_code, reason = "the system's library has only a C interface, and must be optional")]

use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::ptr::{null, null_mut};
use std::sync::OnceLock;
use std::time::Duration;

use kr_os::library::SharedLibrary;

/// Libraries in the order in which they are tried. That of macOS cannot use keytabs, so Homebrew's comes first.
const LIBRARIES: &[&CStr] = if cfg!(target_os = "macos") {
    &[
        c"/opt/homebrew/opt/krb5/lib/libgssapi_krb5.dylib",
        c"/usr/local/opt/krb5/lib/libgssapi_krb5.dylib",
        c"/System/Library/Frameworks/GSS.framework/GSS",
    ]
} else {
    &[c"libgssapi_krb5.so.2", c"libgssapi.so.3"]
};

/// Object ids of the Kerberos mechanism, of its principal names, and of names of the form `SERVICE@HOST`.
const KERBEROS: &[u8] = b"\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
const PRINCIPAL_NAME: &[u8] = b"\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
const HOST_BASED_NAME: &[u8] = b"\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04";

/// Use of credentials by a client.
const INITIATE: c_int = 1;
/// Flags that RFC 4752 asks for: mutual authentication, sequence checks, integrity.
const FLAGS: u32 = 2 | 8 | 32;
const CONTINUE_NEEDED: u32 = 1;
/// Bits of a major status that indicate an error.
const ERROR_BITS: u32 = 0xffff_0000;
/// Major status if there are no credentials.
pub(super) const NO_CREDENTIALS: u32 = 7 << 16;
/// Major status if the credentials have expired.
pub(super) const CREDENTIALS_EXPIRED: u32 = 11 << 16;
/// Major status if the library lacks a function.
pub(super) const UNAVAILABLE: u32 = 16 << 16;

type Raw = *mut c_void;
type Release = unsafe extern "C" fn(*mut u32, *mut Raw) -> u32;

#[repr(C)]
struct Buffer {
    length: usize,
    value: *const u8,
}

#[repr(C)]
#[cfg_attr(all(target_os = "macos", target_arch = "x86_64"), repr(packed(2)))]
struct Oid {
    length: u32,
    elements: *const u8,
}

#[repr(C)]
struct OidSet {
    count: usize,
    elements: *const Oid,
}

/// Keys and values that select a ticket cache and a keytab.
#[repr(C)]
struct Store {
    count: u32,
    elements: *const [*const c_char; 2],
}

impl Buffer {
    fn of(bytes: &[u8]) -> Self {
        Self { length: bytes.len(), value: bytes.as_ptr() }
    }

    fn empty() -> Self {
        Self { length: 0, value: null() }
    }
}

impl Oid {
    fn of(bytes: &'static [u8]) -> Self {
        Self { length: bytes.len() as u32, elements: bytes.as_ptr() }
    }
}

/// Declares a struct of C functions, with a function `find` that looks up all of them by the names of the fields.
macro_rules! functions {
    ($table:ident { $($name:ident($($argument:ty),*) -> $result:ty;)* }) => {
        struct $table {
            $($name: unsafe extern "C" fn($($argument),*) -> $result,)*
        }

        impl $table {
            fn find(library: SharedLibrary) -> Option<Self> {
                Some(Self {$(
                    // SAFETY: the signature is that of the C header. A null pointer becomes `None`.
                    $name: unsafe {
                        let address = library.symbol(&CString::new(stringify!($name)).ok()?);
                        std::mem::transmute::<Raw, Option<unsafe extern "C" fn($($argument),*) -> $result>>(address)
                    }?,
                )*})
            }
        }
    };
}

functions!(Standard {
    gss_import_name(*mut u32, *const Buffer, *const Oid, *mut Raw) -> u32;
    gss_display_name(*mut u32, Raw, *mut Buffer, Raw) -> u32;
    gss_acquire_cred(*mut u32, Raw, u32, *const OidSet, c_int, *mut Raw, Raw, *mut u32) -> u32;
    gss_inquire_cred(*mut u32, Raw, *mut Raw, *mut u32, Raw, Raw) -> u32;
    gss_init_sec_context(
        *mut u32, Raw, *mut Raw, Raw, *const Oid, u32, u32, Raw, *const Buffer, Raw, *mut Buffer, Raw, Raw
    ) -> u32;
    gss_wrap(*mut u32, Raw, c_int, u32, *const Buffer, Raw, *mut Buffer) -> u32;
    gss_unwrap(*mut u32, Raw, *const Buffer, *mut Buffer, Raw, Raw) -> u32;
    gss_display_status(*mut u32, u32, c_int, *const Oid, *mut u32, *mut Buffer) -> u32;
    gss_release_buffer(*mut u32, *mut Buffer) -> u32;
    gss_release_name(*mut u32, *mut Raw) -> u32;
    gss_release_cred(*mut u32, *mut Raw) -> u32;
    gss_delete_sec_context(*mut u32, *mut Raw, Raw) -> u32;
});

functions!(Stores {
    gss_acquire_cred_from(*mut u32, Raw, u32, *const OidSet, c_int, *const Store, *mut Raw, Raw, *mut u32) -> u32;
});

functions!(Krb5 {
    krb5_init_context(*mut Raw) -> i32;
    krb5_free_context(Raw) -> ();
    krb5_get_host_realm(Raw, *const c_char, *mut *mut *mut c_char) -> i32;
    krb5_kt_default_name(Raw, *mut c_char, c_int) -> i32;
    krb5_free_host_realm(Raw, *mut *mut c_char) -> i32;
});

/// Loaded library. Only MIT Kerberos is sure to have the optional functions.
pub(super) struct Library {
    standard: Standard,
    stores: Option<Stores>,
    krb5: Option<Krb5>,
}

/// Failure of a call.
#[derive(Clone, Debug)]
pub(super) struct Status {
    /// Error of GSSAPI.
    pub(super) major: u32,
    /// Error of Kerberos, or 0.
    pub(super) minor: i32,
    /// Description by the library.
    pub(super) text: String,
}

/// Name or credentials. Dropping it releases the memory of the library.
pub(super) struct Handle {
    raw: Raw,
    release: Release,
}

// SAFETY: the objects of GSSAPI are not bound to a thread, and a handle has one owner.
unsafe impl Send for Handle {}

impl Drop for Handle {
    fn drop(&mut self) {
        if !self.raw.is_null() {
            // SAFETY: the library has created the object, and `release` is the function for its type.
            unsafe { (self.release)(&mut 0, &mut self.raw) };
        }
    }
}

/// Ticket-granting ticket of the client.
pub(super) struct Ticket {
    credentials: Handle,
    /// Principal of the client, with its realm.
    pub(super) principal: String,
    /// Time until the ticket expires.
    pub(super) lifetime: Duration,
}

/// Name of a server.
#[derive(Clone, Copy)]
pub(super) enum ServerName<'a> {
    /// Principal, which is used unchanged.
    Principal(&'a str),
    /// `SERVICE@HOST`. Depending on `krb5.conf`, the library replaces the host with its canonical name in DNS.
    HostBased(&'a str),
}

impl Library {
    /// Returns the library of the system, or `None` if there is none.
    pub(super) fn system() -> Option<&'static Self> {
        static LIBRARY: OnceLock<Option<Library>> = OnceLock::new();
        LIBRARY.get_or_init(|| LIBRARIES.iter().find_map(|name| Self::open(name))).as_ref()
    }

    fn open(name: &CStr) -> Option<Self> {
        // SAFETY: these libraries may be loaded at any time.
        let library = unsafe { SharedLibrary::open(name) }?;
        Some(Self {
            standard: Standard::find(library)?,
            stores: Stores::find(library),
            krb5: Krb5::find(library),
        })
    }

    /// Returns the ticket of a principal, or of the default one. `store` may name a `ccache` and a `client_keytab`, with
    /// which the library gets a new ticket when half of the old one's lifetime has passed.
    pub(super) fn ticket(
        &self,
        principal: Option<&str>,
        store: &[(&CStr, CString)],
    ) -> Result<Ticket, Status> {
        let gss = &self.standard;
        let wanted = principal.map(|name| self.name(name, PRINCIPAL_NAME)).transpose()?;
        let wanted = wanted.as_ref().map_or(null_mut(), |name| name.raw);
        let mechanism = Oid::of(KERBEROS);
        let mechanisms = OidSet { count: 1, elements: &mechanism };
        let pairs: Vec<_> = store.iter().map(|(key, value)| [key.as_ptr(), value.as_ptr()]).collect();
        let store = Store { count: pairs.len() as u32, elements: pairs.as_ptr() };

        let mut credentials = Handle { raw: null_mut(), release: gss.gss_release_cred };
        let out = &mut credentials.raw;
        let default_lifetime = 0;
        let mut lifetime_seconds = 0;
        // SAFETY: all pointers refer to local values that outlive the call, or are null where the standard allows it.
        self.call(|minor| unsafe {
            match &self.stores {
                // Only an extension of GSS-API accepts a store, and some libraries lack it.
                _ if pairs.is_empty() => (gss.gss_acquire_cred)(
                    minor,
                    wanted,
                    default_lifetime,
                    &mechanisms,
                    INITIATE,
                    out,
                    null_mut(),
                    &mut lifetime_seconds,
                ),
                Some(Stores { gss_acquire_cred_from: acquire }) => acquire(
                    minor,
                    wanted,
                    default_lifetime,
                    &mechanisms,
                    INITIATE,
                    &store,
                    out,
                    null_mut(),
                    &mut lifetime_seconds,
                ),
                None => UNAVAILABLE,
            }
        })?;

        let mut name = Handle { raw: null_mut(), release: gss.gss_release_name };
        // SAFETY: the credentials are valid, and the outputs are local values or null.
        self.call(|minor| unsafe {
            (gss.gss_inquire_cred)(
                minor,
                credentials.raw,
                &mut name.raw,
                &mut lifetime_seconds,
                null_mut(),
                null_mut(),
            )
        })?;

        // SAFETY: the previous call has returned the name.
        let (_, text) =
            self.output(|minor, out| unsafe { (gss.gss_display_name)(minor, name.raw, out, null_mut()) })?;
        let principal = String::from_utf8_lossy(&text).into_owned();
        Ok(Ticket { credentials, principal, lifetime: Duration::from_secs(lifetime_seconds.into()) })
    }

    /// Returns the realm of a host according to `krb5.conf`. It is empty if the KDC has to find it.
    pub(super) fn realm_of(&self, host: &str) -> Option<String> {
        let krb5 = self.krb5.as_ref()?;
        let host = CString::new(host).ok()?;

        let mut context = null_mut();
        let mut list = null_mut();
        // SAFETY: context and list are used only after the calls that create them have succeeded, and are freed once.
        // The list consists of C strings and ends with a null pointer.
        unsafe {
            if (krb5.krb5_init_context)(&mut context) != 0 {
                return None;
            }
            let mut realm = None;
            if (krb5.krb5_get_host_realm)(context, host.as_ptr(), &mut list) == 0 {
                realm = (!(*list).is_null()).then(|| CStr::from_ptr(*list).to_string_lossy().into_owned());
                (krb5.krb5_free_host_realm)(context, list);
            }
            (krb5.krb5_free_context)(context);
            realm
        }
    }

    /// Returns the name of the default keytab: from `$KRB5_KTNAME`, from `krb5.conf`, or that of the system.
    pub(super) fn default_keytab(&self) -> Option<String> {
        let krb5 = self.krb5.as_ref()?;

        let mut context = null_mut();
        let mut name = [0_u8; 4096];
        // SAFETY: the context is used only after it was created, and is freed once. The call gets the size of the buffer.
        let code = unsafe {
            if (krb5.krb5_init_context)(&mut context) != 0 {
                return None;
            }
            let code = (krb5.krb5_kt_default_name)(context, name.as_mut_ptr().cast(), name.len() as c_int);
            (krb5.krb5_free_context)(context);
            code
        };
        if code != 0 {
            return None;
        }
        Some(CStr::from_bytes_until_nul(&name).ok()?.to_string_lossy().into_owned())
    }

    fn name(&self, text: &str, kind: &'static [u8]) -> Result<Handle, Status> {
        let mut name = Handle { raw: null_mut(), release: self.standard.gss_release_name };
        let text = Buffer::of(text.as_bytes());
        let kind = Oid::of(kind);
        // SAFETY: all pointers refer to local values, and the library copies the inputs.
        self.call(|minor| unsafe { (self.standard.gss_import_name)(minor, &text, &kind, &mut name.raw) })?;
        Ok(name)
    }

    /// Runs a function with the place for its minor status. Returns its major status unless that is an error.
    fn call(&self, function: impl FnOnce(*mut u32) -> u32) -> Result<u32, Status> {
        let mut minor = 0;
        let major = function(&mut minor);
        if major & ERROR_BITS == 0 {
            return Ok(major);
        }
        let (code, kind) = if minor == 0 { (major, 1) } else { (minor, 2) };
        let mut text = Buffer::empty();
        // SAFETY: all pointers refer to local values, or are null where the standard allows it.
        unsafe { (self.standard.gss_display_status)(&mut 0, code, kind, null(), &mut 0, &mut text) };
        let text = String::from_utf8_lossy(&self.take(text)).trim_end_matches('\0').to_owned();
        Err(Status { major: major & ERROR_BITS, minor: minor.cast_signed(), text })
    }

    /// Like [`Library::call`] for a function that also fills a buffer.
    fn output(&self, function: impl FnOnce(*mut u32, *mut Buffer) -> u32) -> Result<(u32, Vec<u8>), Status> {
        let mut buffer = Buffer::empty();
        let major = self.call(|minor| function(minor, &mut buffer));
        let bytes = self.take(buffer);
        Ok((major?, bytes))
    }

    /// Copies and releases a buffer that is empty or that the library has filled.
    fn take(&self, mut buffer: Buffer) -> Vec<u8> {
        if buffer.value.is_null() {
            return Vec::new();
        }
        // SAFETY: the library has allocated this many bytes, which are not used after their release.
        unsafe {
            let bytes = std::slice::from_raw_parts(buffer.value, buffer.length).to_vec();
            (self.standard.gss_release_buffer)(&mut 0, &mut buffer);
            bytes
        }
    }
}

/// Security context of the client with one server.
pub(super) struct Context {
    library: &'static Library,
    raw: Raw,
    server: Handle,
    ticket: Ticket,
    /// True if both sides are authenticated.
    pub(super) is_established: bool,
}

// SAFETY: as for `Handle`.
unsafe impl Send for Context {}

impl Context {
    /// Creates a context without contacting the KDC.
    pub(super) fn new(
        library: &'static Library,
        ticket: Ticket,
        server: ServerName<'_>,
    ) -> Result<Self, Status> {
        let server = match server {
            ServerName::Principal(name) => library.name(name, PRINCIPAL_NAME),
            ServerName::HostBased(name) => library.name(name, HOST_BASED_NAME),
        }?;
        Ok(Self { library, raw: null_mut(), server, ticket, is_established: false })
    }

    /// Returns the token that follows one of the server, and records whether the context is now established. The first
    /// call has no input, and may ask the KDC.
    pub(super) fn step(&mut self, received: &[u8]) -> Result<Vec<u8>, Status> {
        let init = self.library.standard.gss_init_sec_context;
        let credentials = self.ticket.credentials.raw;
        let server = self.server.raw;
        let context = &mut self.raw;
        let mechanism = Oid::of(KERBEROS);
        let input = Buffer::of(received);
        let default_lifetime = 0;
        let no_channel_bindings = null_mut();
        let unused_output = null_mut();

        // SAFETY: the handles are valid, the context is null or from an earlier call, and the other pointers refer to
        // local values, or are null where the standard allows it.
        let (major, token) = self.library.output(|minor, out| unsafe {
            init(
                minor,
                credentials,
                context,
                server,
                &mechanism,
                FLAGS,
                default_lifetime,
                no_channel_bindings,
                &input,
                unused_output,
                out,
                unused_output,
                unused_output,
            )
        })?;
        self.is_established = major & CONTINUE_NEEDED == 0;
        Ok(token)
    }

    /// Signs a message.
    pub(super) fn wrap(&mut self, message: &[u8]) -> Result<Vec<u8>, Status> {
        let wrap = self.library.standard.gss_wrap;
        let input = Buffer::of(message);
        // SAFETY: the library rejects a context that is null or not established, and the buffers are local values.
        let (_, token) = self
            .library
            .output(|minor, out| unsafe { wrap(minor, self.raw, 0, 0, &input, null_mut(), out) })?;
        Ok(token)
    }

    /// Verifies a signed message and returns its content.
    pub(super) fn unwrap(&mut self, token: &[u8]) -> Result<Vec<u8>, Status> {
        let unwrap = self.library.standard.gss_unwrap;
        let input = Buffer::of(token);
        let none = null_mut();
        // SAFETY: as in `wrap`.
        Ok(self.library.output(|minor, out| unsafe { unwrap(minor, self.raw, &input, out, none, none) })?.1)
    }
}

impl Drop for Context {
    fn drop(&mut self) {
        if !self.raw.is_null() {
            // SAFETY: the library has created the context, and no token is requested.
            unsafe { (self.library.standard.gss_delete_sec_context)(&mut 0, &mut self.raw, null_mut()) };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_library_and_library_without_gssapi_are_not_used() {
        assert!(Library::open(c"libgssapi-that-does-not-exist.so").is_none());
        assert!(Library::open(c"libm.so.6").is_none());
    }
}
