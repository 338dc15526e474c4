//! Properties of the schema registry and of Kafka Connect: the options that name them, and their precedence.

use kr_client::Options;
use kr_client::options::properties;
use kr_client::options::service::{BasicSource, Service};
use kr_kafka::secrets::has_secret_url;

use super::client_options::set_property;
use super::{
    Config, Property, SecretResolver, SourcedValue, ValueSource, dev_login, secrets, variable_of_property,
};
use crate::args::GlobalArgs;
use crate::error::CliError;
use crate::process::environment::Environment;

/// Returns the properties that `--schema-registry-url` and `--connect-url` set. They are validated here, so that
/// `kr context add` stores no invalid value.
pub(super) fn properties_of_options(global: &GlobalArgs) -> Result<Vec<Property>, CliError> {
    let mut properties = Vec::new();
    for (flag, service, value) in global.service_options() {
        let key = service.url_property();
        if secrets::is_literal(key, value) {
            let message = format!("{flag}: every user of this machine can read secrets on the command line");
            let login = service.property("basic.auth.user.info");
            return Err(CliError::usage(message)
                .hint(format!("put USER:PASSWORD into a variable, and use -X {login}=env:NAME")));
        }

        let checked = Options::default().set_property(key, value);
        checked.map_err(|error| CliError::usage(error.to_string()).hint(format!("set by {flag}")))?;
        let value = SourcedValue { value: value.clone(), source: ValueSource::Flag(flag) };
        properties.push(Property { key: key.to_owned(), value });
    }
    Ok(properties)
}

fn is_of_context(source: &ValueSource) -> bool {
    matches!(source, ValueSource::Context { .. })
}

pub(super) fn is_same_url(one: &str, other: &str) -> bool {
    one.trim_end_matches('/') == other.trim_end_matches('/')
}

/// Returns true if a property alone is enough to select a login.
fn selects_login(service: Service, key: &str) -> bool {
    let endings = [".credentials.source", ".user.info", ".username", ".auth.token", ".issuer.endpoint.url"];
    service.has_login_property(key) && endings.iter().any(|ending| key.ends_with(ending))
}

impl Config {
    fn service_urls(&self, service: Service) -> impl Iterator<Item = &SourcedValue<String>> {
        self.properties().filter(move |(key, _)| *key == service.url_property()).map(|(_, value)| value)
    }

    /// Returns the unresolved URLs of a service. As for brokers, the context of `-c` takes precedence over the
    /// environment, whose service may belong to another cluster.
    pub fn service_url(&self, service: Service) -> Option<&SourcedValue<String>> {
        let is_chosen = self.context.as_ref().is_some_and(|context| context.source.is_of_command_line())
            && self.service_urls(service).any(|url| is_of_context(&url.source));
        let applies =
            |url: &&SourcedValue<String>| !is_chosen || !matches!(url.source, ValueSource::Variable(_));
        self.service_urls(service).filter(applies).last().filter(|url| !url.value.trim().is_empty())
    }

    /// Returns true if the selected URLs of a service are those of the context.
    pub(super) fn has_service_of_context(&self, service: Service) -> bool {
        let Some(selected) = self.service_url(service) else { return false };
        self.service_urls(service)
            .any(|url| is_of_context(&url.source) && is_same_url(&url.value, &selected.value))
    }

    /// Returns the properties of the context for which another source has a different value, each with that source.
    pub fn overridden_properties(&self) -> Vec<(&str, &ValueSource)> {
        let effective =
            |key: &str| match Service::ALL.into_iter().find(|service| service.url_property() == key) {
                Some(service) => self.service_url(service),
                None => {
                    let replaces = |(name, other): &(&str, &SourcedValue<String>)| {
                        *name == key || (!is_of_context(&other.source) && properties::set_the_same(name, key))
                    };
                    self.properties().filter(replaces).last().map(|(_, value)| value)
                }
            };
        let of_context = self.properties().filter(|(_, own)| is_of_context(&own.source));
        of_context
            .filter_map(|(key, own)| {
                Some((key, &effective(key).filter(|other| other.value != own.value)?.source))
            })
            .collect()
    }

    /// Returns true if a schema registry is configured.
    pub fn has_registry(&self) -> bool {
        self.service_url(Service::Registry).is_some()
    }

    /// Adds the settings of a service to the options of a client, with secrets resolved. Returns warnings.
    pub fn add_service(
        &self,
        service: Service,
        options: &mut Options,
        lookup: &mut SecretResolver<'_>,
    ) -> Result<Vec<String>, CliError> {
        let Some(url) = self.service_url(service) else { return Ok(Vec::new()) };

        let providers = self.providers();
        let mut warnings = Vec::from_iter(self.doubt_about_variables(service, url, lookup.environment));
        for (index, property) in self.properties.iter().enumerate() {
            if !self.applies_to_service(index, service, url) {
                continue;
            }
            let source = &property.value.source;
            let warning = set_property(options, property, &providers, lookup);
            let warning = warning.map_err(|error| error.hint(format!("set by {source}")))?;
            warnings.extend(warning.map(|warning| format!("{warning}, set by {source}")));
        }

        // Otherwise, a login in the URL would take precedence.
        let url_index = self.properties.iter().position(|property| std::ptr::eq(&property.value, url));
        if url_index.is_some_and(|index| self.is_login_overridden(index, service)) {
            options.service_mut(service).basic_source.get_or_insert(BasicSource::UserInfo);
        }

        // Only a service that was configured together with the brokers may get their login.
        options.service_mut(service).is_of_cluster =
            url.source == self.bootstrap.source || is_of_context(&url.source);
        Ok(warnings)
    }

    /// Returns a warning if the variables of the shell suggest that another server is meant than the selected one.
    fn doubt_about_variables(
        &self,
        service: Service,
        url: &SourcedValue<String>,
        environment: &Environment,
    ) -> Option<String> {
        let name = service.name();
        let variable = variable_of_property(service.url_property());
        let current = self.context.as_ref().filter(|context| context.source.is_default());
        if let Some(current) =
            current.filter(|_| is_of_context(&url.source) && environment.is_empty(&variable))
        {
            let context = &current.value.name;
            return Some(format!(
                "${variable} is set but empty, so the {name} of the current context \"{context}\" is used"
            ));
        }

        let (withheld, others): (Vec<_>, Vec<_>) = self
            .properties
            .iter()
            .filter(|property| service.has_login_property(&property.key))
            .partition(|property| self.is_login_of_overruled_variable(property, service));
        let login = withheld.first().filter(|_| others.is_empty())?;
        Some(format!(
            "{} is not sent to the {name} of {}, because ${variable} names another one",
            login.value.source, url.source
        ))
    }

    /// Returns true if a login comes from a variable, and the variable with the URL names a server that is not selected.
    fn is_login_of_overruled_variable(&self, property: &Property, service: Service) -> bool {
        let is_of_shell = |source: &ValueSource| matches!(source, ValueSource::Variable(name) if name != dev_login::VARIABLE);
        let Some(selected) = self.service_url(service) else { return false };
        service.has_login_property(&property.key)
            && is_of_shell(&property.value.source)
            && self
                .service_urls(service)
                .any(|url| is_of_shell(&url.source) && !is_same_url(&url.value, &selected.value))
    }

    /// Returns true if the property at this index configures the service at the selected URL.
    fn applies_to_service(&self, index: usize, service: Service, url: &SourcedValue<String>) -> bool {
        let Property { key, value } = &self.properties[index];
        // Of several URL properties, only the selected one applies.
        if key == service.url_property() {
            return std::ptr::eq(value, url);
        }
        let is_overridden = selects_login(service, key) && self.is_login_overridden(index, service);
        if is_overridden || self.is_login_of_overruled_variable(&self.properties[index], service) {
            return false;
        }
        // The login that is stored with one server must not go to another.
        if service.has_login_property(key) {
            return !self.stores_other_url(&value.source, service, &url.value);
        }
        Service::of_property(key) == Some(service)
    }

    /// Returns true if the last credentials for the service come after the property at this index, and from another source.
    ///
    /// So a user and password replace the token of a source with lower precedence, and the other way round.
    fn is_login_overridden(&self, index: usize, service: Service) -> bool {
        let has_credentials = |property: &Property| {
            let is_selected_url =
                self.service_url(service).is_some_and(|url| std::ptr::eq(url, &property.value));
            (selects_login(service, &property.key)
                || is_selected_url && has_secret_url(&property.value.value))
                && !property.key.ends_with(".source")
                && !self.is_login_of_overruled_variable(property, service)
        };
        let Some(last) = self.properties.iter().rposition(has_credentials) else { return false };
        index < last && self.properties[last].value.source != self.properties[index].value.source
    }

    /// Returns true if the source is a context or a dev cluster that has another URL for the service.
    fn stores_other_url(&self, source: &ValueSource, service: Service, url: &str) -> bool {
        let is_stored =
            is_of_context(source) || *source == ValueSource::Variable(dev_login::VARIABLE.to_owned());
        is_stored
            && self
                .service_urls(service)
                .any(|other| other.source == *source && !is_same_url(&other.value, url))
    }

    /// Returns the configuration for a command that needs only a service, so that brokers may be missing.
    pub fn without_need_of_brokers(&self) -> Self {
        let mut config = self.clone();
        let mut urls = Service::ALL.into_iter().filter_map(|service| self.service_url(service));
        let is_given = urls.any(|url| url.source.is_of_command_line());
        if is_given && config.unusable.take().is_some() {
            config.bootstrap.value = vec![super::DEFAULT_BOOTSTRAP.to_owned()];
        }
        config
    }
}

#[cfg(test)]
mod tests {
    use kr_client::options::service::ServiceOptions;

    use super::*;

    const FILE: &str = "current = \"prod\"\n[contexts.prod]\nbootstrap_servers = \"a:1\"\n[contexts.prod.properties]\n\
        \"schema.registry.url\" = \"https://own\"\n\"bearer.auth.token\" = \"geheim\"\n";

    fn registry(global: &GlobalArgs, variable: Option<(&str, &str)>) -> ServiceOptions {
        let environment = Environment::of(variable.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let secrets = &mut SecretResolver { environment: &environment, io: None };
        let mut options = Options::default();
        Config::load(global, &environment)
            .unwrap()
            .add_service(Service::Registry, &mut options, secrets)
            .unwrap();
        options.registry
    }

    /// Returns the URL, and true if the token of the context applies.
    fn selected(context: Option<&str>, variable: Option<(&str, &str)>) -> (String, bool) {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), FILE).unwrap();
        let (config, context) = (Some(file.path().to_owned()), context.map(str::to_owned));
        let registry = registry(&GlobalArgs { config, context, ..GlobalArgs::default() }, variable);
        (registry.urls[0].to_string(), registry.oauth.token.is_some())
    }

    #[test]
    fn later_login_wins_in_every_spelling() {
        let spellings = |user: &str| {
            [
                format!("schema.registry.url=https://{user}:pw@own"),
                format!("basic.auth.user.info={user}:pw"),
                format!("schema.registry.username={user}"),
            ]
        };

        for (earlier, later) in
            spellings("earlier").iter().flat_map(|one| spellings("later").map(|other| (one, other)))
        {
            let (key, value) = earlier.split_once('=').unwrap();
            let url = if key.ends_with(".url") { "" } else { "\"schema.registry.url\" = \"https://own\"" };
            let [config, properties] = [(); 2].map(|()| tempfile::NamedTempFile::new().unwrap());
            let context = FILE.split("\"schema").next().unwrap();
            std::fs::write(config.path(), format!("{context}{url}\n\"{key}\" = \"{value}\"")).unwrap();
            std::fs::write(properties.path(), &later).unwrap();

            let (config, command_config) =
                (Some(config.path().to_owned()), Some(properties.path().to_owned()));
            let global =
                GlobalArgs { config, command_config, context: Some("prod".into()), ..GlobalArgs::default() };
            let registry = registry(&global, None);

            let of_url = registry.urls[0].login.as_ref().filter(|_| registry.basic_source.is_none());
            let user = of_url.or(registry.user_info.as_ref()).map(|login| login.expose().to_owned());
            assert!(user.or(registry.username).unwrap().starts_with("later"), "{earlier}, {later}");
        }
    }

    #[test]
    fn login_of_a_context_goes_only_to_its_registry_and_yields_to_another_login() {
        let other = Some(("KR_SCHEMA_REGISTRY_URL", "https://other"));
        assert_eq!(selected(None, None), ("https://own".to_owned(), true));
        assert_eq!(selected(None, other), ("https://other".to_owned(), false));
        assert_eq!(selected(Some("prod"), other), ("https://own".to_owned(), true));
        assert_eq!(
            selected(None, Some(("KR_BASIC_AUTH_USER_INFO", "a:b"))),
            ("https://own".to_owned(), false)
        );
    }
}
