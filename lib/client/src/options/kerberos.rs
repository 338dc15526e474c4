//! Settings for Kerberos (SASL GSSAPI), from Java's `Krb5LoginModule` or from librdkafka's properties.

use std::path::PathBuf;

use super::jaas::JaasEntry;
use super::value::filled;

/// SASL mechanism of Kerberos.
pub const MECHANISM: &str = "GSSAPI";

/// Java class of the login module.
pub const LOGIN_MODULE: &str = "com.sun.security.auth.module.Krb5LoginModule";

/// Options of the login module that select the credentials, or that only concern the inside of a JVM.
pub(super) const LOGIN_OPTIONS: [&str; 13] = [
    "principal",
    "useKeyTab",
    "keyTab",
    "useTicketCache",
    "ticketCache",
    "renewTGT",
    "renewTicket",
    "storeKey",
    "doNotPrompt",
    "refreshKrb5Config",
    "isInitiator",
    "client",
    "debug",
];

/// Settings for Kerberos. Without a keytab, the ticket comes from a ticket cache.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KerberosOptions {
    /// `sasl.kerberos.service.name`: first part of the brokers' principals.
    pub service: Option<String>,
    /// Principal of the client. The default is that of the ticket cache or the first one in the keytab.
    pub principal: Option<String>,
    /// File with the keys of the client.
    pub keytab: Option<PathBuf>,
    /// True if the login module asks for a keytab without naming one.
    pub uses_default_keytab: bool,
    /// Name of the ticket cache, if it is not the default one.
    pub cache: Option<String>,
    /// True to use the keytab only if the cache has no valid ticket.
    pub prefers_cache: bool,
    /// `serviceName` of the login module.
    pub service_of_module: Option<String>,
    /// True if `sasl.jaas.config` has the login module of Kerberos.
    pub has_module: bool,
    /// True if `sasl.kerberos.kinit.cmd` has arguments, with which it may select other credentials.
    pub has_kinit_arguments: bool,
}

impl KerberosOptions {
    /// Applies the options of a `Krb5LoginModule`.
    ///
    /// # Errors
    /// The module has no source of credentials.
    pub fn set_login(&mut self, entry: &JaasEntry) -> Result<(), &'static str> {
        let text = |name| entry.option(name).and_then(filled);
        let is_on = |name| entry.option(name).is_some_and(|value| value.eq_ignore_ascii_case("true"));

        self.has_module = true;
        self.service_of_module = text("serviceName");
        self.principal = text("principal");
        self.cache = text("ticketCache");
        self.prefers_cache = is_on("useTicketCache");

        let wants_keytab = is_on("useKeyTab") || !self.prefers_cache;
        let keytab = if wants_keytab { text("keyTab") } else { None };
        self.keytab = keytab.map(|name| PathBuf::from(without_file_scheme(&name)));
        let lacks_keytab = is_on("useKeyTab") && self.keytab.is_none();
        // Java needs the principal too. The first one in the default keytab may be that of the machine.
        self.uses_default_keytab = lacks_keytab && self.principal.is_some();
        if lacks_keytab && !self.uses_default_keytab && !self.prefers_cache {
            return Err("useKeyTab=true requires the option keyTab or principal");
        }
        Ok(())
    }

    /// Returns the name of the brokers' service. The default is that of librdkafka.
    pub fn service_name(&self) -> &str {
        self.service_of_module.as_deref().or(self.service.as_deref()).unwrap_or("kafka")
    }

    /// Returns true if the ticket cache is a source of tickets.
    pub fn uses_cache(&self) -> bool {
        self.prefers_cache || self.keytab.is_none() && !self.uses_default_keytab
    }
}

/// Returns the path in the name of a file, which may start with `FILE:` or be a `file:` URL.
pub fn without_file_scheme(name: &str) -> &str {
    kr_text::file_url::to_path(name).unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::jaas;

    /// Returns the keytab, and true if the cache is used.
    fn sources(options: &str) -> Result<(Option<PathBuf>, bool), &'static str> {
        let mut kerberos = KerberosOptions::default();
        kerberos.set_login(&jaas::parse(&format!("{LOGIN_MODULE} required {options};"))?)?;
        Ok((kerberos.keytab.clone(), kerberos.uses_cache()))
    }

    #[test]
    fn login_module_selects_the_sources_of_tickets_as_in_java() {
        let keytab = || Some(PathBuf::from("/k"));
        assert_eq!(sources("useTicketCache=true"), Ok((None, true)));
        assert_eq!(sources("useKeyTab=true keyTab=\"/k\""), Ok((keytab(), false)));
        assert_eq!(sources("useKeyTab=TRUE keyTab=\"file:///k\" useTicketCache=true"), Ok((keytab(), true)));
        assert_eq!(sources("useKeyTab=false keyTab=\"/k\" useTicketCache=true"), Ok((None, true)));
        assert_eq!(sources("useKeyTab=true"), Err("useKeyTab=true requires the option keyTab or principal"));
        assert_eq!(sources("useKeyTab=true principal=app"), Ok((None, false)));
    }
}
