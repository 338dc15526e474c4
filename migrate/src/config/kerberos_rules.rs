//! Rules that turn a Kerberos principal into a user name (`sasl.kerberos.principal.to.local.rules`; Kafka:
//! `KerberosShortNamer`).
//!
//! ```text
//! RULE:[2:$1@$0](.*@EXAMPLE\.COM)s/@.*//L,DEFAULT
//! ```
//! The default realm is in the `krb5.conf` of the server, which is not read. The realm of the server's own principal
//! stands in for it.

use kr_kafka::properties::has_placeholder;
use regex::Regex;

/// Syntax of a rule. As in Kafka, a filter cannot contain `)`, and a substitution cannot contain `/`.
const RULE: &str = concat!(
    r"^RULE:\[(?<parts>\d+):(?<format>[^\]]*)\](?:\((?<filter>[^)]*)\))?",
    r"(?:s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?/?(?<case>[LU])?$",
);

/// Principal of the form `PRIMARY[/INSTANCE][@REALM]`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KerberosName<'a> {
    primary: &'a str,
    /// Second part; for a service, its host.
    pub(crate) instance: Option<&'a str>,
    pub(crate) realm: Option<&'a str>,
}

impl<'a> KerberosName<'a> {
    pub(crate) fn parse(text: &'a str) -> Self {
        let (name, realm) = text.rsplit_once('@').map_or((text, None), |(name, realm)| (name, Some(realm)));
        let (primary, instance) = name.split_once('/').map_or((name, None), |(one, two)| (one, Some(two)));
        Self { primary, instance, realm }
    }

    /// Returns the user name, or `None` if the server rejects the principal.
    ///
    /// # Errors
    /// The result depends on something unknown, or a rule cannot be evaluated.
    pub(super) fn user(self, rules: &str, default_realm: Option<&str>) -> Result<Option<String>, String> {
        let name = KerberosName {
            realm: self.realm.or(default_realm),
            primary: self.primary,
            instance: self.instance,
        };
        for rule in rules.split(',').map(str::trim) {
            let user = match (rule, name.realm.zip(default_realm)) {
                ("DEFAULT", Some((own, other))) if own != other => {
                    return Err(format!(
                        "DEFAULT applies only if {own} is the default realm of a node in {other}"
                    ));
                }
                ("DEFAULT", _) => Some(known(name.primary)?.to_owned()),
                _ => name.apply(rule)?,
            };
            if let Some(user) = user {
                return Ok(Some(user).filter(|user| !user.contains(['/', '@'])));
            }
        }
        Ok(None)
    }

    /// Applies a rule of the form `RULE:[parts:format](filter)s/from/to/`. Returns the user name, or `None` if the rule
    /// does not match.
    fn apply(self, rule: &str) -> Result<Option<String>, String> {
        let invalid = || format!("the rule {rule} is invalid or not supported");
        let compile = |pattern: &str| Regex::new(pattern).map_err(|_| invalid());
        let found = compile(RULE)?.captures(rule).ok_or_else(invalid)?;
        if has_placeholder(rule) {
            return Err(invalid());
        }

        let group = |name| found.name(name).map(|group| group.as_str());
        let component_count = 1 + usize::from(self.instance.is_some());
        if found["parts"].parse() != Ok(component_count) {
            return Ok(None);
        }

        let mut user = self.expand(&found["format"], invalid)?;
        if let Some(filter) = group("filter")
            && !compile(&format!("^(?:{filter})$"))?.is_match(&user)
        {
            return Ok(None);
        }

        if let Some((from, to)) = group("from").zip(group("to")) {
            if to.contains('\\') {
                return Err(invalid());
            }
            // In Java, letters after the number of a group are text, so $1 becomes ${1}.
            let to = compile(r"\$(\d)")?.replace_all(to, "$${$1}");
            // A limit of 0 replaces all matches.
            let limit = if group("all").is_some() { 0 } else { 1 };
            user = compile(from)?.replacen(&user, limit, to.as_ref()).into_owned();
        }

        Ok(Some(match group("case") {
            Some("L") => user.to_lowercase(),
            Some(_) => user.to_uppercase(),
            None => user,
        }))
    }

    /// Fills in the format of a rule, in which `$0` is the realm, and `$1` and `$2` are the components of the principal.
    /// `invalid` returns the error for any other number.
    fn expand(self, format: &str, invalid: impl Fn() -> String) -> Result<String, String> {
        let mut pieces = format.split('$');
        let mut user = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let text = piece.trim_start_matches(|c: char| c.is_ascii_digit());
            let component_number = &piece[..piece.len() - text.len()];
            let value = match component_number {
                "0" => self.realm.ok_or("the principal has no realm")?,
                "1" => self.primary,
                "2" => self.instance.ok_or_else(&invalid)?,
                _ => return Err(invalid()),
            };
            user.extend([known(value)?, text]);
        }
        Ok(user)
    }
}

fn known(part: &str) -> Result<&str, String> {
    if part.contains("${") { Err("the principal has a placeholder".to_owned()) } else { Ok(part) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(principal: &str, rules: &str) -> Result<Option<String>, String> {
        KerberosName::parse(principal).user(rules, Some("A.COM"))
    }

    #[test]
    fn first_matching_rule_gives_the_user() {
        for (principal, rules, expected) in [
            ("kafka/b1@A.COM", "DEFAULT", Some("kafka")),
            ("kafka/${file:/etc/host:name}@A.COM", "RULE:[2:$1]", Some("kafka")),
            ("kafka/b1", r"RULE:[2:$1@$0](.*@A\.COM)s/@.*//U", Some("KAFKA")),
            ("kafka/b1@B.COM", "RULE:[1:$1], RULE:[2:$1-$2]/L, DEFAULT", Some("kafka-b1")),
            ("kafka/b1@A.COM", "RULE:[2:$1](kaf)s/.*/x/,DEFAULT", Some("kafka")),
            ("kafka/b1@A.COM", "RULE:[2:$1]s/(k)a/$1x/", Some("kxfka")),
            ("kafka/b1@A.COM", "RULE:[2:$1]s/a//g", Some("kfk")),
            ("kafka/b1@A.COM", "RULE:[1:$1]", None),
            ("kafka/b1@A.COM", "RULE:[2:$1@$0],DEFAULT", None),
        ] {
            assert_eq!(user(principal, rules), Ok(expected.map(str::to_owned)), "{rules}");
        }
    }

    #[test]
    fn user_is_unknown_if_the_files_do_not_decide() {
        for (principal, rules, reason) in [
            ("kafka/b1@B.COM", "DEFAULT", "only if B.COM is the default realm"),
            ("kafka/${env:HOST}@A.COM", "RULE:[2:$1-$2]", "placeholder"),
            ("kafka@A.COM", "RULE:[1:$2]", "invalid"),
            ("kafka@A.COM", "${file:/rules:all}", "invalid"),
        ] {
            assert!(user(principal, rules).is_err_and(|why| why.contains(reason)), "{rules}");
        }
    }
}
