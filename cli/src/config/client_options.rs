//! Converts the properties of a configuration to client options. References, variables and paths are resolved here.

use kr_client::Options;
use kr_client::options::service::Service;
use kr_client::options::{OptionsError, Secret, properties};
use kr_maps::CollectMap;
use kr_ops::error::Kind;

use super::paths::PathBase;
use super::providers::{self, Providers};
use super::{Config, MissingCluster, Property, Safety, SecretResolver, jvm, property_file, split};
use crate::error::CliError;
use crate::process::environment::Environment;

impl Config {
    /// Returns the options for the client, with secrets resolved, and warnings about settings that are ignored. May read
    /// the password from standard input, or prompt for it.
    ///
    /// Unknown properties are not an error, because a file written for another client contains more than this one
    /// needs.
    pub fn client_options(
        &self,
        lookup: &mut SecretResolver<'_>,
    ) -> Result<(Options, Vec<String>), CliError> {
        self.check()?;
        self.dev_cluster
            .iter()
            .try_for_each(|cluster_dir| self.refuse_twin(cluster_dir, lookup.environment))?;
        self.check_proxies()?;

        let mut options = Options::default();
        let mut warnings = self.warnings.clone();
        self.set_client_properties(&mut options, &mut warnings, lookup)?;
        options.set_bootstrap(&self.bootstrap.value).map_err(|error| {
            CliError::new(Kind::Config, error.to_string()).hint(format!("set by {}", self.bootstrap.source))
        })?;
        options.cluster = self.expected_cluster(lookup.environment);
        if let Some(timeout) = self.timeout {
            options.set_timeout(timeout);
        }

        warnings.extend(self.complete_security(&mut options, lookup)?);
        Ok((options, warnings))
    }

    /// Sets the properties that concern the brokers, and adds each new warning about them to `warnings`.
    fn set_client_properties(
        &self,
        options: &mut Options,
        warnings: &mut Vec<String>,
        lookup: &mut SecretResolver<'_>,
    ) -> Result<(), CliError> {
        let providers = self.providers();
        // Errors and secrets of a service concern only the commands that use it.
        let is_used = |key: &str| !providers::is_setting(key) && Service::of_property(key).is_none();
        for property in self.properties.iter().filter(|property| is_used(&property.key)) {
            let source = &property.value.source;
            let warning = set_property(options, property, &providers, lookup)
                .map_err(|error| error.hint(format!("set by {source}")))?;
            let Some(warning) = warning else { continue };

            let warning = format!("{warning}, set by {source}");
            if !warnings.contains(&warning) {
                warnings.push(warning);
            }
        }
        Ok(())
    }

    /// Adds the parts of the login that come from the environment or the user, and prepares the security settings.
    /// Returns warnings about settings that are ignored.
    fn complete_security(
        &self,
        options: &mut Options,
        lookup: &mut SecretResolver<'_>,
    ) -> Result<Vec<String>, CliError> {
        let mut warnings = Vec::new();
        if options.security.protocol().is_sasl() {
            let has_login_module = self.properties().any(|(key, _)| key == "sasl.jaas.config");
            warnings = jvm::apply(options, has_login_module, lookup.environment);
        }
        self.password(options, lookup)?;
        if options.security.protocol().is_sasl() {
            let variables =
                lookup.environment.variables().map(|(name, value)| (name.to_owned(), Secret::new(value)));
            options.security.sasl_mut().aws.variables = variables.collect_map();
        }

        let unsupported = options.security.sasl().unsupported.iter();
        let unsupported: Vec<String> = unsupported.map(|what| format!("{what} is not supported")).collect();
        if let Err(error) = options.prepare_security() {
            // An ignored setting may be the cause, so these warnings become hints.
            let failed = CliError::new(Kind::Config, error.to_string());
            let hint = kr_client::Error::from(error).hint().map(str::to_owned);
            return Err(warnings
                .into_iter()
                .chain(unsupported)
                .chain(self.withheld_credentials.clone())
                .chain(hint)
                .fold(failed, CliError::hint));
        }

        warnings.extend(unsupported.into_iter().map(|what| format!("{what} and is ignored")));
        Ok(warnings)
    }

    /// Replaces the variables of config providers in the bootstrap servers.
    pub(super) fn expand_servers(&mut self, environment: &Environment) {
        let source = &self.bootstrap.source;
        let base = PathBase { environment, beside: source.dir() };
        let servers = self.bootstrap.value.join(",");
        match self.providers().expand(&servers, base) {
            Ok(expanded) if expanded == servers => {}
            Ok(expanded) => self.bootstrap.value = split(&expanded),
            Err(why) => {
                let message = format!("cannot get bootstrap.servers: {why}");
                self.unusable = Some(MissingCluster { message, hints: vec![format!("set by {source}")] });
            }
        }
    }

    pub(super) fn providers(&self) -> Providers<'_> {
        Providers::of(self.properties().map(|(key, value)| (key, value.value.as_str())))
    }

    /// Reads the password from standard input if requested, and asks for a missing one.
    fn password(&self, options: &mut Options, lookup: &mut SecretResolver<'_>) -> Result<(), CliError> {
        if self.password_stdin {
            let password = lookup.io.as_mut().map(|io| io.secret_line()).transpose()?;
            options.security.sasl_mut().password = password.map(Secret::new);
            return Ok(());
        }

        let sasl = options.security.sasl();
        let needs_password =
            sasl.mechanism.as_ref().is_some_and(|name| name == "PLAIN" || name.starts_with("SCRAM-"));
        let is_missing = options.security.protocol().is_sasl() && needs_password && sasl.password.is_none();
        if is_missing
            && let Some(user) = sasl.username.clone()
            && let Some(password) = lookup.ask(&format!("password of {user}"))?
        {
            options.security.sasl_mut().password = Some(Secret::new(password));
        }
        Ok(())
    }
}

/// Sets one property, after resolving its secret references, provider variables and relative paths.
///
/// Returns a warning if it does not have the effect that the user may expect.
pub(super) fn set_property(
    options: &mut Options,
    Property { key, value }: &Property,
    providers: &Providers<'_>,
    lookup: &mut SecretResolver<'_>,
) -> Result<Option<String>, CliError> {
    let Some(known) = properties::find(key) else {
        Safety::refuse_as_property(key)?;
        let name = property_file::shown_key(key, &value.value);
        return Ok(Some(format!("unknown client property \"{name}\"")));
    };
    // A command that supports such a property has already taken it from the command line.
    if known.scope() == properties::Scope::CommandLine {
        return Ok(Some(format!("ignoring client property \"{key}\"")));
    }
    if !known.has_effect() || known.role().is_some() {
        return Ok(None);
    }

    let (written, dir) = lookup.resolve_with_dir(key, &value.value, value.source.dir())?;
    let base = PathBase { environment: lookup.environment, beside: dir.as_deref() };
    let failed = |why| CliError::new(Kind::Config, format!("cannot get {key}: {why}"));
    let expanded = providers.expand(&written, base).map_err(failed)?;

    // A password that looks like a variable must stay unchanged. The only secret with paths is the JAAS entry.
    let has_paths = !known.is_secret || key == "sasl.jaas.config";
    let has_unlisted_provider = providers.has_unlisted(&written);
    let resolved =
        if has_paths && !has_unlisted_provider { base.absolute(key, &expanded) } else { expanded.clone() };

    options.set_property(key, &resolved).map_err(|mut error| {
        // A provider may have returned a secret, so the error shows the value before the expansion.
        if let OptionsError::Invalid { value, .. } | OptionsError::Unsupported { value, .. } = &mut error
            && expanded != written
            && !known.is_secret
        {
            value.clone_from(&written);
        }
        CliError::new(Kind::Config, error.to_string())
    })?;
    Ok(has_unlisted_provider
        .then(|| format!("config.providers does not list the provider of a variable in {key}")))
}
