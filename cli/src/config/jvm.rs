//! Settings of a login that Java's tools take from outside the properties file: system properties in `$KAFKA_OPTS`, and
//! the variables of Strimzi's OAuth client.

use std::path::Path;

use kr_client::Options;
use kr_client::options::security::SaslOptions;
use kr_client::options::{aws, jaas, kerberos};
use kr_interchange::{jaas_file, system_property};

use crate::process::environment::Environment;

const OPTIONS: &str = "KAFKA_OPTS";

/// Returns a system property in `$KAFKA_OPTS`.
pub fn property<'a>(environment: &'a Environment, name: &str) -> Option<&'a str> {
    system_property(environment.var(OPTIONS)?, name)
}

/// Returns the `krb5.conf` of Java's tools, unless `$KRB5_CONFIG` selects one for the system's library.
pub fn krb5_config(environment: &Environment) -> Option<&str> {
    if environment.var("KRB5_CONFIG").is_some() {
        return None;
    }
    property(environment, "java.security.krb5.conf")
}

/// Completes the SASL settings from `$KAFKA_OPTS` and Strimzi's variables. Returns warnings about those that cannot
/// be used.
///
/// `has_login_module` is true if `sasl.jaas.config` is set, which takes precedence over a JAAS file.
pub(super) fn apply(options: &mut Options, has_login_module: bool, environment: &Environment) -> Vec<String> {
    let mut warnings = Vec::new();
    let has_login = has_login_module || names_identity(options.security.sasl());
    if !has_login
        && let Some(file) = environment.var(OPTIONS).and_then(jaas_file)
        && let Err(why) = apply_jaas_file(options, file, environment)
    {
        warnings.push(format!("cannot use the JAAS file {} of ${OPTIONS}: {why}", file.display()));
    }

    let sasl = options.security.sasl_mut();
    if sasl.oauth.uses_strimzi() {
        // A system property comes first, then a variable like `OAUTH_CLIENT_ID`, then one like `oauth.client.id`.
        sasl.oauth.strimzi.override_with(&|name| {
            let variable = environment.var(&name.replace('.', "_").to_ascii_uppercase());
            property(environment, name).or(variable).or(environment.var(name)).map(str::to_owned)
        });
    }

    if sasl.mechanism_name() == Some(kerberos::MECHANISM) {
        if property(environment, "java.security.krb5.kdc").is_some() {
            warnings.push(format!(
                "java.security.krb5.kdc of ${OPTIONS} is not supported: name the KDC in krb5.conf"
            ));
        }
        if sasl.kerberos.has_kinit_arguments && sasl.kerberos.keytab.is_none() {
            warnings.push(
                "sasl.kerberos.kinit.cmd is not run: run it first, or set sasl.kerberos.keytab".to_owned(),
            );
        }
    }
    warnings
}

/// Returns true if the properties say who logs in, without a login module.
fn names_identity(sasl: &SaslOptions) -> bool {
    let SaslOptions { oauth, kerberos, .. } = sasl;
    let has_token = oauth.token.is_some() || oauth.command.is_some();
    sasl.username.is_some() || has_token || kerberos.principal.is_some() || kerberos.keytab.is_some()
}

/// Uses the section `KafkaClient` if its login module is the one for the mechanism.
fn apply_jaas_file(options: &mut Options, file: &Path, environment: &Environment) -> Result<(), String> {
    let file = file.to_str().map_or(file, |name| Path::new(kerberos::without_file_scheme(name)));
    let text = kr_text::file::read_settings(file).map_err(|error| error.to_string())?;
    let Some(section) = jaas::section(&text, "KafkaClient") else { return Ok(()) };
    let jaas::JaasEntry { module, options: mut login } = jaas::parse(&section)?;
    let is_suitable = match options.security.sasl().mechanism.as_deref().unwrap_or(kerberos::MECHANISM) {
        kerberos::MECHANISM => module == "Krb5LoginModule",
        aws::MECHANISM => module == "IAMLoginModule",
        "OAUTHBEARER" => module == "OAuthBearerLoginModule",
        _ => matches!(module.as_str(), "PlainLoginModule" | "ScramLoginModule"),
    };
    if !is_suitable {
        return Err(format!("{module} does not match sasl.mechanism"));
    }
    for (_, value) in &mut login {
        *value = with_system_properties(value, environment);
    }
    options.set_property("sasl.jaas.config", &jaas::write(&module, &login)).map_err(|error| error.to_string())
}

/// Replaces `${NAME}` with a system property, as Java does in JAAS files. An unknown name may be part of a password, and stays.
fn with_system_properties(value: &str, environment: &Environment) -> String {
    let home = environment.home();
    let lookup = |name: &str| {
        property(environment, name).or_else(|| match name {
            "/" | "file.separator" => Some("/"),
            "user.home" => home.as_deref()?.to_str(),
            "user.dir" => environment.current_dir()?.to_str(),
            "user.name" => {
                environment.var("USER").or(environment.var("LOGNAME")).or(environment.var("USERNAME"))
            }
            _ => None,
        })
    };
    let mut parts = value.split("${");
    let mut expanded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let known = part.split_once('}').and_then(|(name, rest)| Some([lookup(name)?, rest]));
        expanded.extend(known.unwrap_or(["${", part]));
    }
    expanded
}

#[cfg(test)]
mod tests {
    use super::*;

    fn applied(properties: &[(&str, &str)], variables: &[(&str, &str)]) -> (SaslOptions, Vec<String>) {
        let mut options = Options::default();
        for (key, value) in properties {
            options.set_property(key, value).unwrap();
        }
        let environment =
            Environment::of(variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        let warnings = apply(&mut options, false, &environment);
        (options.security.sasl().clone(), warnings)
    }

    #[test]
    fn jaas_file_applies_only_to_its_mechanism_and_without_another_identity() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "KafkaClient { a.Krb5LoginModule required principal=of-file; };").unwrap();
        let jvm = format!("-Xmx1g -Djava.security.auth.login.config={}", file.path().display());
        let principal = |properties| {
            let (sasl, warnings) = applied(properties, &[(OPTIONS, &jvm)]);
            (sasl.kerberos.principal, warnings.len())
        };
        assert_eq!(principal(&[]), (Some("of-file".to_owned()), 0));
        assert_eq!(principal(&[("sasl.kerberos.principal", "own")]), (Some("own".to_owned()), 0));
        assert_eq!(principal(&[("sasl.mechanism", "PLAIN")]), (None, 1));
    }

    #[test]
    fn system_properties_precede_variables_and_options_of_strimzi() {
        let login = "OAuthBearerLoginModule required oauth.client.id=a oauth.scope=a oauth.audience=a;";
        let variables = [(OPTIONS, "-Doauth.client.id=c"), ("OAUTH_CLIENT_ID", "b"), ("OAUTH_SCOPE", "b")];
        let (sasl, _) = applied(&[("sasl.jaas.config", login)], &variables);
        let values: Vec<_> = sasl.oauth.strimzi.entries().collect();
        assert_eq!(values, [("oauth.audience", "a"), ("oauth.client.id", "c"), ("oauth.scope", "b")]);
    }

    #[test]
    fn jaas_file_may_be_a_url_and_contain_system_properties() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let login = r#"a.PlainLoginModule required username="${user.name}${/}${team}" password="${a}\"${";"#;
        std::fs::write(&file, format!("KafkaClient {{ {login} }};")).unwrap();
        let jvm = format!("-Dteam=shop -Djava.security.auth.login.config=file:{}", file.path().display());
        let (sasl, _) = applied(&[("sasl.mechanism", "PLAIN")], &[(OPTIONS, &jvm), ("USER", "ann")]);
        assert_eq!(sasl.username.unwrap(), "ann/shop");
        assert_eq!(sasl.password.unwrap().expose(), "${a}\"${");
    }
}
