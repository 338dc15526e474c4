//! Properties for an address map and a proxy: the options that set them, and their use apart from a Kafka client.

use kr_client::Options;
use kr_client::options::Tunnel;
use kr_client::options::tunnel::{self, PROXY_COMMAND, PROXY_URL};
use kr_ops::error::Kind;

use super::client_options::set_property;
use super::{Config, Property, SecretResolver, SourcedValue, ValueSource};
use crate::args::{GlobalArgs, TunnelOption};
use crate::error::CliError;

/// Returns the properties that `--address-map`, `--proxy` and `--proxy-command` set. They are validated here, so that
/// `kr context add` stores no invalid value.
pub(super) fn properties_of_options(global: &GlobalArgs) -> Result<Vec<Property>, CliError> {
    let property = |TunnelOption { flag, property: key, value }| {
        let checked = Options::default().set_property(key, &value);
        checked.map_err(|error| CliError::usage(error.to_string()).hint(format!("set by {flag}")))?;
        Ok(Property { key: key.to_owned(), value: SourcedValue { value, source: ValueSource::Flag(flag) } })
    };
    global.tunnel_options().map(property).collect()
}

impl Config {
    /// Returns the tunnel for servers that do not come from a context. That of the current context does not apply,
    /// because the servers may belong to another cluster. That of `-c` or `$KR_CONTEXT` does.
    pub fn tunnel(&self, lookup: &mut SecretResolver<'_>) -> Result<Tunnel, CliError> {
        self.check_proxies()?;
        let mut options = Options::default();
        let providers = self.providers();
        for property in self.properties.iter().filter(|property| tunnel::is_property(&property.key)) {
            let source = &property.value.source;
            if self.names_cluster() || !matches!(source, ValueSource::Context { .. }) {
                let set = set_property(&mut options, property, &providers, lookup);
                set.map_err(|error| error.hint(format!("set by {source}")))?;
            }
        }
        Ok(options.tunnel)
    }

    /// Returns an error if a file sets both kinds of proxy, because neither would take precedence.
    pub(super) fn check_proxies(&self) -> Result<(), CliError> {
        let sources = |key: &'static str| {
            self.properties().filter(move |(name, _)| *name == key).map(|(_, value)| &value.source)
        };
        match sources(PROXY_URL).find(|source| sources(PROXY_COMMAND).any(|other| other == *source)) {
            Some(source) => {
                let message = format!("{source} sets both {PROXY_URL} and {PROXY_COMMAND}");
                Err(CliError::new(Kind::Config, message).hint("remove one of them"))
            }
            None => Ok(()),
        }
    }

    /// Returns advice for a connection that has failed, if there is a proxy.
    pub fn proxy_advice(&self) -> Option<String> {
        let (key, proxy) =
            self.properties().filter(|(key, _)| [PROXY_URL, PROXY_COMMAND].contains(key)).last()?;
        let source = &proxy.source;
        (!proxy.value.trim().is_empty()).then(|| match key {
            PROXY_URL => format!("the proxy was set by {source}"),
            _ => format!(
                "the proxy command was set by {source}; it cannot ask for a password or confirm a host key, and -v shows its messages"
            ),
        })
    }
}
