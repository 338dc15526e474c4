//! The principal that a node has on a listener of another node (Kafka: `DefaultKafkaPrincipalBuilder`).
//!
//! The client's file has the login or the keystore. The server's file decides whether a certificate is requested, and
//! how its name is mapped. Plugins are not run: [`DECLARED_PRINCIPAL`] takes their place.

use std::cell::OnceCell;

use kr_client::options::{jaas, kerberos};
use kr_kafka::principal_rules::PrincipalRules;
use kr_kafka::properties::{Properties, has_placeholder, login_key};

use super::kerberos_rules::KerberosName;
use crate::source::certificates::Certificate;

/// Reason for an unknown principal that the check of the logins reports too.
pub(crate) const NO_LOGIN: &str = "none of the JAAS files has those credentials";

/// Setting with which the operator states the principal of a node. Kafka ignores it.
pub const DECLARED_PRINCIPAL: &str = "kr.node.principal";
/// Principal of clients that do not authenticate.
pub const ANONYMOUS: &str = "User:ANONYMOUS";
/// Kafka's principal builder.
pub(crate) const DEFAULT_BUILDER: &str =
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";

const KERBEROS_RULES: &str = "sasl.kerberos.principal.to.local.rules";

/// Principal of a node on a listener.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Principal {
    /// The principal, such as `User:kafka`.
    Known(String),
    /// The settings do not show it, for this reason.
    Unknown(String),
    /// No mapping rule matches this distinguished name or Kerberos principal, so the server closes the connection.
    Unmapped(String),
}

impl Principal {
    fn of_user(name: &str) -> Self {
        Self::Known(format!("User:{name}"))
    }

    /// Returns the principal if it is known.
    pub fn name(&self) -> Option<&str> {
        if let Self::Known(name) = self { Some(name) } else { None }
    }
}

/// Listener on which nodes connect to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeListener {
    /// The inter-broker listener. Controllers use it too, for brokers in ZooKeeper mode.
    InterBroker,
    /// The controller listener.
    Controller,
}

impl NodeListener {
    /// Returns the listener that a node opens for other nodes.
    pub fn of(node: &Properties) -> Self {
        if node.is_broker() { Self::InterBroker } else { Self::Controller }
    }

    /// Returns the name of the listener and its SASL mechanism. A broker without a controller listener will get the
    /// settings of its inter-broker listener.
    pub fn on(self, node: &Properties) -> (&str, &str) {
        match node.list("controller.listener.names").first() {
            Some(name) if self == Self::Controller => {
                (name, node.get("sasl.mechanism.controller.protocol").unwrap_or("GSSAPI"))
            }
            _ => (node.inter_broker_listener(), node.inter_broker_mechanism()),
        }
    }
}

/// Returns the host under which other nodes reach a node, if its file has one.
pub(crate) fn host_of(node: &Properties) -> Option<&str> {
    let (name, _) = NodeListener::of(node).on(node);
    let all = [node.advertised_listeners(), node.bound_listeners()].concat();
    let own = all.into_iter().find(|listener| listener.is_named(name) && listener.is_one_address())?;
    Some(own.bare_host()).filter(|host| !has_placeholder(host))
}

/// A node that connects to a listener of other nodes. It opens its keystore at most once.
#[derive(Debug)]
pub struct NodeClient<'a> {
    /// Settings of the node.
    pub node: &'a Properties,
    listener: NodeListener,
    subject: OnceCell<Result<String, String>>,
}

impl<'a> NodeClient<'a> {
    /// Creates the client of a node.
    pub fn new(node: &'a Properties, listener: NodeListener) -> Self {
        Self { node, listener, subject: OnceCell::new() }
    }

    /// Returns the principal that the node has on a server.
    pub fn principal_on(&self, server: &Properties) -> Principal {
        self.derive(server).unwrap_or_else(Principal::Unknown)
    }

    /// Derives the principal of this client on a server. The error is the reason why it is unknown.
    fn derive(&self, server: &Properties) -> Result<Principal, String> {
        let (listener, _) = self.listener.on(server);
        let setting = |key| server.listener_setting(listener, key).filter(|value| !value.is_empty());
        let has_plugin = setting("principal.builder.class").is_some_and(|class| class != DEFAULT_BUILDER);
        let protocol = server.protocol(listener);
        let client_auth = setting("ssl.client.auth").unwrap_or("none");

        let is_anonymous = protocol == Some("PLAINTEXT")
            || protocol == Some("SSL") && client_auth.eq_ignore_ascii_case("none");
        if is_anonymous && !has_plugin {
            return Ok(Principal::Known(ANONYMOUS.to_owned()));
        }

        match self.node.get(DECLARED_PRINCIPAL) {
            Some(name) if name.contains(':') && !has_placeholder(name) => {
                return Ok(Principal::Known(name.to_owned()));
            }
            Some(_) => return Err(format!("{DECLARED_PRINCIPAL} does not have the form User:NAME")),
            None if has_plugin => return Err("a custom principal.builder.class creates it".to_owned()),
            None => {}
        }

        match protocol {
            None => Err(format!("the protocol of {listener} is unknown")),
            Some("SSL") if has_placeholder(client_auth) => {
                Err("ssl.client.auth has a placeholder".to_owned())
            }
            Some("SSL") => self.map_certificate(setting("ssl.principal.mapping.rules").unwrap_or("DEFAULT")),
            // The remaining protocols use SASL.
            Some(_) if self.uses_kerberos() => {
                self.map_kerberos_principal(setting(KERBEROS_RULES).unwrap_or("DEFAULT"), server)
            }
            Some(_) => Ok(Principal::of_user(&self.login_name()?)),
        }
    }

    /// Applies the mapping rules of a server to the subject of this client's certificate.
    fn map_certificate(&self, rules: &str) -> Result<Principal, String> {
        let subject = self.subject.get_or_init(|| self.read_subject()).clone()?;
        let rules = PrincipalRules::parse(rules)
            .map_err(|why| format!("ssl.principal.mapping.rules cannot be evaluated: {why}"))?;
        Ok(match rules.apply(&subject) {
            Some(user) => Principal::of_user(&user),
            None => Principal::Unmapped(subject),
        })
    }

    /// Applies the mapping rules of a server to the Kerberos principal of this client.
    fn map_kerberos_principal(&self, rules: &str, server: &Properties) -> Result<Principal, String> {
        let principal = self.login_name()?;
        // The realm of the server's own login is taken as its default realm.
        let server_login = NodeClient::new(server, self.listener).login_name().ok();
        let default_realm = server_login.as_deref().and_then(|login| KerberosName::parse(login).realm);

        let user = KerberosName::parse(&principal).user(rules, default_realm);
        Ok(match user.map_err(|why| format!("{KERBEROS_RULES} cannot be evaluated: {why}"))? {
            Some(user) => Principal::of_user(&user),
            None => Principal::Unmapped(principal),
        })
    }

    fn uses_kerberos(&self) -> bool {
        self.listener.on(self.node).1.eq_ignore_ascii_case(kerberos::MECHANISM)
    }

    /// Returns the Kerberos principal of the node on this listener, if its file shows one.
    pub(crate) fn kerberos_principal(&self) -> Option<String> {
        let is_sasl = self.node.protocol(self.listener.on(self.node).0)?.starts_with("SASL_");
        let name = self.login_name().ok()?;
        (is_sasl && self.uses_kerberos()).then_some(name)
    }

    /// Returns the user of the SASL login, or its Kerberos principal, which may contain placeholders.
    fn login_name(&self) -> Result<String, String> {
        let (listener, mechanism) = self.listener.on(self.node);
        let key = login_key(listener, mechanism);
        let of_image = self.node.image_login(listener, mechanism);
        let text = self.node.get(&key).or(of_image.as_deref());
        let text = text.ok_or_else(|| format!("it has no {key}, and {NO_LOGIN}"))?;
        let unknown = || format!("{key} does not show the user");
        let login = jaas::parse(text).map_err(|_| unknown())?;

        let has_handler = |kind: &str| {
            let name = format!("sasl.{kind}.callback.handler.class");
            self.node.get(&key.replace("sasl.jaas.config", &name)).is_some()
        };
        let name = match mechanism.to_uppercase().as_str() {
            _ if has_handler("client") || has_handler("login") => None,
            kerberos::MECHANISM => return login.option("principal").map(str::to_owned).ok_or_else(unknown),
            "OAUTHBEARER" if login.option("unsecuredLoginPrincipalClaimName").is_some() => None,
            "OAUTHBEARER" => login.option("unsecuredLoginStringClaim_sub"),
            // The principal of a delegation token is its owner.
            _ if login.option("tokenauth").is_some() => None,
            _ => login.option("username"),
        };

        name.filter(|name| !name.contains("${")).map(str::to_owned).ok_or_else(unknown)
    }

    /// Returns the distinguished name in the keystore.
    fn read_subject(&self) -> Result<String, String> {
        const LOCATION: &str = "ssl.keystore.location";
        let node = self.node;
        let [(listener, _), (own, _)] = [self.listener, NodeListener::of(node)].map(|kind| kind.on(node));
        let certificate = Certificate::in_keystore(node, listener)?;
        // Nodes often have different keystores at the same path. The file on this machine belongs to at most one of them.
        let must_name_host = node.listener_setting(own, LOCATION) == Some(&certificate.file)
            && node.protocol(own).is_some_and(|protocol| protocol.ends_with("SSL"))
            && node.listener_setting(own, "ssl.endpoint.identification.algorithm") != Some("");
        match host_of(node).filter(|host| must_name_host && !certificate.is_valid_for(host)) {
            Some(host) => Err(format!("{} on this machine has no certificate for {host}", certificate.file)),
            None => Ok(certificate.subject),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYSTORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/rights/broker.pem");
    const SUBJECT: &str = "CN=broker,OU=Kafka,O=Example";

    /// Returns the principal of a broker on its own listener.
    fn principal(protocol: &str, settings: &str) -> Principal {
        let text = format!(
            "listeners=IN://127.0.0.1:1\ninter.broker.listener.name=IN\nlistener.security.protocol.map=IN:{protocol}\n\
             ssl.keystore.location={KEYSTORE}\nssl.client.auth=required\n{settings}"
        );
        let node = Properties::parse("n", text.as_bytes());
        NodeClient::new(&node, NodeListener::InterBroker).principal_on(&node)
    }

    fn login(mechanism: &str, options: &str) -> String {
        let key = login_key("IN", mechanism);
        format!("sasl.mechanism.inter.broker.protocol={mechanism}\n{key}=Module required {options};\n")
    }

    #[test]
    fn principal_comes_from_the_login_or_the_certificate() {
        let elsewhere = "listeners=IN://other:1\nssl.endpoint.identification.algorithm=";
        for (protocol, settings, user) in [
            ("PLAINTEXT", "kr.node.principal=User:x", "ANONYMOUS"),
            ("SSL", "listener.name.in.ssl.client.auth=none", "ANONYMOUS"),
            ("SSL", "ssl.client.auth=requested", SUBJECT),
            ("SSL", elsewhere, SUBJECT),
            ("SSL", "ssl.principal.mapping.rules=RULE:CN=(.*?),.*/$1/U", "BROKER"),
            ("SSL", "ssl.keystore.location=/missing\nkr.node.principal=User:CN=x", "CN=x"),
            ("SASL_SSL", &login("SCRAM-SHA-512", "username=a password=\"${v:p}\""), "a"),
            ("SASL_SSL", &login("GSSAPI", "principal=\"kafka/${env:HOST}@EXAMPLE\""), "kafka"),
            ("SASL_SSL", &login("OAUTHBEARER", "unsecuredLoginStringClaim_sub=b"), "b"),
        ] {
            assert_eq!(principal(protocol, settings), Principal::Known(format!("User:{user}")), "{settings}");
        }
        let rules = "ssl.principal.mapping.rules=RULE:CN=other/x/";
        assert_eq!(principal("SSL", rules), Principal::Unmapped(SUBJECT.to_owned()));
    }

    #[test]
    fn kerberos_rules_of_the_listener_map_the_principal() {
        let with_rules = |rules| {
            let login = login("GSSAPI", "principal=\"kafka/b1@A\"");
            principal(
                "SASL_SSL",
                &format!("{login}{KERBEROS_RULES}=DEFAULT\nlistener.name.in.{KERBEROS_RULES}={rules}"),
            )
        };
        assert_eq!(with_rules("RULE:[2:$1-$2]"), Principal::Known("User:kafka-b1".to_owned()));
        assert_eq!(with_rules("RULE:[1:$1]"), Principal::Unmapped("kafka/b1@A".to_owned()));
    }

    #[test]
    fn unknown_principal_has_a_reason() {
        let kerberos = login("GSSAPI", "principal=a") + "sasl.kerberos.principal.to.local.rules=RULE:[1:$0]";
        for (protocol, settings, reason) in [
            ("SSL", "ssl.keystore.location=/missing", "/missing"),
            ("SSL", "ssl.keystore.password=${vault:p}", "ssl.keystore.password"),
            ("SSL", "listeners=IN://other:1", "no certificate for other"),
            ("SSL", "ssl.principal.mapping.rules=${v:r}", "cannot be evaluated"),
            ("SSL", "kr.node.principal=kafka", "User:NAME"),
            ("PLAINTEXT", "principal.builder.class=com.example.Builder", "principal.builder.class"),
            ("SASL_SSL", "", "JAAS files"),
            ("SASL_SSL", &login("PLAIN", "username=\"${v:u}\""), "does not show the user"),
            ("SASL_SSL", &login("SCRAM-SHA-256", "username=id tokenauth=true"), "does not show the user"),
            ("SASL_SSL", &login("OAUTHBEARER", "clientId=a"), "does not show the user"),
            ("SASL_SSL", &kerberos, "has no realm"),
        ] {
            let found = principal(protocol, settings);
            assert!(
                matches!(&found, Principal::Unknown(why) if why.contains(reason)),
                "{settings}: {found:?}"
            );
        }
    }
}
