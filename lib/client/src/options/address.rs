//! Host and port of a server.

use super::secret;
use super::value::OptionsError;

/// Address of a broker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    /// Host name or IP address. An IPv6 address has no brackets here.
    pub host: String,
    /// TCP port.
    pub port: u16,
}

impl std::fmt::Display for Address {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

impl std::str::FromStr for Address {
    type Err = OptionsError;

    /// Parses `HOST:PORT`, `[IPV6]:PORT`, or a host alone, which gets Kafka's port 9092. A listener name in front
    /// (`PLAINTEXT://`) is ignored.
    fn from_str(text: &str) -> Result<Self, OptionsError> {
        let wrong = || OptionsError::Address { text: secret::redact(text).into_owned() };
        let plain = text.trim();
        let plain = plain.split_once("://").map_or(plain, |(_, rest)| rest);
        let (host, port) = match plain.strip_prefix('[') {
            Some(rest) => {
                let (host, rest) = rest.split_once(']').ok_or_else(wrong)?;
                (host, if rest.is_empty() { None } else { Some(rest.strip_prefix(':').ok_or_else(wrong)?) })
            }
            // Several colons mean an IPv6 address, or a list with separators other than commas.
            None if plain.matches(':').count() > 1 => {
                let address = plain.split('%').next().unwrap_or_default();
                address.parse::<std::net::Ipv6Addr>().map_err(|_| wrong())?;
                (plain, None)
            }
            None => plain.split_once(':').map_or((plain, None), |(host, port)| (host, Some(port))),
        };
        let port = match port {
            Some(port) => port.parse().ok().filter(|port| *port != 0).ok_or_else(wrong)?,
            None => 9092,
        };
        // The system would take a count or a port for an IP address, such as 3 for 0.0.0.3.
        let is_bare_number = plain.bytes().all(|byte| byte.is_ascii_digit());
        let is_wrong_host =
            is_bare_number || host.is_empty() || host.chars().any(|c| c.is_whitespace() || c.is_control());
        if is_wrong_host { Err(wrong()) } else { Ok(Self { host: host.to_owned(), port }) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_parsed_in_all_usual_forms() {
        for (text, host, port) in [
            ("a:1", "a", 1),
            ("a", "a", 9092),
            ("[::1]:9093", "::1", 9093),
            ("::1", "::1", 9092),
            ("fe80::1%eth0", "fe80::1%eth0", 9092),
            ("PLAINTEXT://h:7", "h", 7),
        ] {
            assert_eq!(text.parse::<Address>().unwrap(), Address { host: host.to_owned(), port }, "{text}");
        }
        for text in ["", "3", "2181", ":1", "a:", "a:0", "a:99999", "a b:1", "[::1", "a:1;b:2", "a:1:2"] {
            assert!(text.parse::<Address>().is_err(), "{text}");
        }
    }
}
