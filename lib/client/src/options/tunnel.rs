//! Settings for addresses that this machine cannot reach directly: an address map, and a proxy.
//!
//! They change only where the bytes of a connection go. TLS, SASL and messages keep the original address.
//! [`crate::connection::raw::dial`] applies them.

use std::fmt;

use super::value::{InvalidValue, filled};
use super::{Address, Secret};

/// Property with the rules of the address map.
pub const ADDRESS_MAP: &str = "address.map";
/// Property with the URL of a SOCKS5 proxy.
pub const PROXY_URL: &str = "proxy.url";
/// Property with a proxy command.
pub const PROXY_COMMAND: &str = "proxy.command";

/// Default port of SOCKS (RFC 1928).
const SOCKS_PORT: u16 = 1080;

/// Route to the hosts of a cluster. The default is a direct connection.
#[derive(Clone, Debug, Default)]
pub struct Tunnel {
    /// `address.map`.
    rules: Vec<(Endpoint, Endpoint)>,
    /// `proxy.url` or `proxy.command`.
    proxy: Option<Proxy>,
    /// `proxy.bypass`: host names, and domains with a leading dot.
    bypass: Vec<String>,
    /// `proxy.username`.
    pub(crate) username: Option<String>,
    /// `proxy.password`.
    pub(crate) password: Option<Secret>,
}

/// Intermediary that connects to a host for this client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proxy {
    /// SOCKS5 server, which also resolves host names.
    Socks(Address),
    /// Shell command whose standard input and output are the connection. `%h` and `%p` stand for host and port.
    Command(String),
}

impl fmt::Display for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Socks(address) => write!(f, "the SOCKS5 proxy {address}"),
            // The command may contain a password.
            Self::Command(_) => f.write_str("the proxy command"),
        }
    }
}

/// Host with an optional port.
#[derive(Clone, Debug)]
struct Endpoint {
    host: String,
    port: Option<u16>,
}

impl Endpoint {
    fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.contains(['/', '@', '*', '=']) {
            return None;
        }
        let Address { host, port } = text.parse().ok()?;
        let has_port = text != host && !text.ends_with(']');
        Some(Self { host, port: has_port.then_some(port) })
    }
}

impl Tunnel {
    /// Returns true if there is neither an address map nor a proxy.
    pub fn is_direct(&self) -> bool {
        self.rules.is_empty() && self.proxy.is_none()
    }

    /// Returns true if connections may use a proxy.
    pub(crate) fn has_proxy(&self) -> bool {
        self.proxy.is_some()
    }

    /// Returns true if connections may start a proxy command.
    pub(crate) fn has_proxy_command(&self) -> bool {
        matches!(self.proxy, Some(Proxy::Command(_)))
    }

    /// Returns the address to connect to in place of this one. A rule with a port takes precedence over one without,
    /// and a later rule over an earlier one.
    pub fn target(&self, address: &Address) -> Address {
        let applies = |from: &Endpoint| {
            from.host.eq_ignore_ascii_case(&address.host) && from.port.is_none_or(|port| port == address.port)
        };
        let rules = self.rules.iter().filter(|(from, _)| applies(from));
        match rules.max_by_key(|(from, _)| from.port.is_some()) {
            Some((_, to)) => Address { host: to.host.clone(), port: to.port.unwrap_or(address.port) },
            None => address.clone(),
        }
    }

    /// Returns the proxy for a result of [`Tunnel::target`], or `None` if it is reached directly.
    pub fn proxy_for(&self, target: &Address) -> Option<&Proxy> {
        let host = target.host.to_ascii_lowercase();
        let is_named =
            |name: &String| host == *name || name.starts_with('.') && host.ends_with(name.as_str());
        if self.bypass.iter().any(is_named) { None } else { self.proxy.as_ref() }
    }

    pub(super) fn set_map(&mut self, value: &str) -> Result<(), InvalidValue> {
        let rule = |text: &str| {
            let (from, to) = text.split_once('=')?;
            Some((Endpoint::parse(from)?, Endpoint::parse(to)?))
        };
        let rules: Option<Vec<_>> = entries(value).map(rule).collect();
        self.rules = rules.ok_or(InvalidValue::Wanted(
            "ADVERTISED=REACHABLE, each as HOST:PORT or HOST; separate several rules by commas",
        ))?;
        Ok(())
    }

    /// Sets the SOCKS5 proxy. An empty value removes any proxy.
    pub(super) fn set_url(&mut self, value: &str) -> Result<(), InvalidValue> {
        let Some(url) = filled(value) else {
            self.proxy = None;
            return Ok(());
        };
        let (scheme, rest) = url.split_once("://").unwrap_or(("socks5", &url));
        if !["socks5", "socks5h"].iter().any(|known| known.eq_ignore_ascii_case(scheme)) {
            return Err(InvalidValue::Refused(
                "use socks5://HOST:PORT, or proxy.command for other kinds of proxies",
            ));
        }
        if rest.contains('@') {
            return Err(InvalidValue::Refused("set the credentials with proxy.username and proxy.password"));
        }
        let Endpoint { host, port } =
            Endpoint::parse(rest.trim_end_matches('/')).ok_or(InvalidValue::Wanted("socks5://HOST:PORT"))?;
        self.proxy = Some(Proxy::Socks(Address { host, port: port.unwrap_or(SOCKS_PORT) }));
        Ok(())
    }

    /// Sets the proxy command. An empty value removes any proxy.
    pub(super) fn set_command(&mut self, value: &str) -> Result<(), InvalidValue> {
        let command = filled(value);
        // Without them, the requests for all brokers would go to the same one.
        let names_target =
            |command: &str| command.split("%%").any(|part| part.contains("%h") || part.contains("%p"));
        if command.as_deref().is_some_and(|command| !names_target(command)) {
            return Err(InvalidValue::Wanted(
                "a command with %h and %p for host and port, such as ssh -W %h:%p bastion",
            ));
        }
        self.proxy = command.map(Proxy::Command);
        Ok(())
    }

    pub(super) fn set_bypass(&mut self, value: &str) {
        self.bypass = entries(value).map(|name| name.trim_start_matches('*').to_ascii_lowercase()).collect();
    }
}

fn entries(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim).filter(|entry| !entry.is_empty())
}

/// Returns true for the name of a property that belongs to [`Tunnel`].
pub fn is_property(key: &str) -> bool {
    key == ADDRESS_MAP || key.starts_with("proxy.")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Options;

    fn tunnel(properties: &[(&str, &str)]) -> Tunnel {
        let mut options = Options::default();
        for (key, value) in properties {
            options.set_property(key, value).unwrap();
        }
        options.tunnel
    }

    #[test]
    fn rule_with_a_port_takes_precedence_over_one_for_the_whole_host() {
        let rules = "a:1=old:9, a:1=x:11, A=y, b=z:7, [::1]:2=[::2], ::3=c,";
        let tunnel = tunnel(&[(ADDRESS_MAP, rules)]);
        for (advertised, target) in [
            ("a:1", "x:11"),
            ("a:2", "y:2"),
            ("B:5", "z:7"),
            ("[::1]:2", "[::2]:2"),
            ("[::3]:4", "c:4"),
            ("aa:1", "aa:1"),
        ] {
            assert_eq!(tunnel.target(&advertised.parse().unwrap()).to_string(), target);
        }
    }

    #[test]
    fn later_proxy_replaces_the_earlier_one_except_for_bypassed_hosts() {
        let proxy = |properties: &[(&str, &str)], host: &str| {
            tunnel(properties).proxy_for(&host.parse().unwrap()).map(Proxy::to_string)
        };
        let (command, url) = ((PROXY_COMMAND, "nc %h %p"), (PROXY_URL, "socks5h://p/"));
        assert_eq!(proxy(&[command, url], "a").unwrap(), "the SOCKS5 proxy p:1080");
        assert_eq!(proxy(&[url, command], "a").unwrap(), "the proxy command");
        assert_eq!(proxy(&[command, (PROXY_URL, "")], "a"), None);
        let bypass = [url, ("proxy.bypass", "idp, *.Example.com")];
        let is_proxied =
            ["idp", "a.example.com", "myidp", "example.com"].map(|host| proxy(&bypass, host).is_some());
        assert_eq!(is_proxied, [false, false, true, true]);
    }

    #[test]
    fn invalid_values_are_rejected_without_showing_a_password() {
        for (key, value, wanted) in [
            (ADDRESS_MAP, "a:1", "expected ADVERTISED=REACHABLE"),
            (ADDRESS_MAP, "a:1=b:0", "expected ADVERTISED=REACHABLE"),
            (ADDRESS_MAP, "*=b:1", "expected ADVERTISED=REACHABLE"),
            (ADDRESS_MAP, "a=b=c", "expected ADVERTISED=REACHABLE"),
            (PROXY_URL, "http://p:3128", "use socks5://HOST:PORT"),
            (PROXY_URL, "socks5://me:geheim@p", "proxy.username and proxy.password"),
            (PROXY_URL, "socks5://", "expected socks5://HOST:PORT"),
            (PROXY_COMMAND, "ssh bastion", "a command with %h and %p"),
            (PROXY_COMMAND, "echo %%h", "a command with %h and %p"),
        ] {
            let message = Options::default().set_property(key, value).unwrap_err().to_string();
            assert!(message.contains(wanted) && !message.contains("geheim"), "{message}");
        }
    }
}
