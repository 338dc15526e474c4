//! Plugins that a worker has installed, and their validation of a config.

use kr_http::{Call, Error, ErrorKind, Method, segment};
use serde::Deserialize;

use crate::config::Config;
use crate::connect::Connect;

/// Installed plugin.
#[derive(Clone, Debug, Deserialize)]
pub struct Plugin {
    /// Name of its class.
    pub class: String,
    /// `source`, `sink`, `converter`, `transformation` and so on.
    #[serde(rename = "type")]
    pub kind: String,
    /// Version, if the plugin has one.
    pub version: Option<String>,
}

/// Key that a plugin declares.
#[derive(Deserialize)]
struct Definition {
    name: String,
    #[serde(rename = "type")]
    kind: String,
}

impl Definition {
    fn password_key(self) -> Option<String> {
        (self.kind == "PASSWORD").then_some(self.name)
    }
}

#[derive(Deserialize)]
struct Validation {
    configs: Vec<ValidatedKey>,
}

#[derive(Deserialize)]
struct ValidatedKey {
    definition: Option<Definition>,
    value: Option<ValidatedValue>,
}

#[derive(Deserialize)]
struct ValidatedValue {
    name: String,
    errors: Vec<Option<String>>,
}

impl Connect {
    /// Lists the connectors that a worker has installed. From Kafka 3.2 on, it can also list the other plugins.
    pub async fn plugins(&self, is_only_connectors: bool) -> Result<Vec<Plugin>, Error> {
        self.call(
            Call::get(format!("/connector-plugins?connectorsOnly={is_only_connectors}")).awaiting_start(),
            "list the plugins",
        )
        .await
    }

    /// Lets a config mask the keys that its plugin declares as passwords. There are none before Kafka 3.2, or if the plugin
    /// is missing.
    pub(crate) async fn learn_password_keys(&self, config: &mut Config) -> Result<(), Error> {
        let call = Call::get(format!("/connector-plugins/{}/config", segment(config.class()))).once();
        match self.call::<Vec<Definition>>(call, "ask the plugin which keys are passwords").await {
            Ok(keys) => {
                config.add_password_keys(&keys.into_iter().filter_map(Definition::password_key).collect())
            }
            Err(error) if matches!(error.kind(), ErrorKind::Rejected(_)) => {}
            Err(error) if error.kind() == ErrorKind::Forbidden => config.are_passwords_unknown = true,
            // After any other failure, the plugin may have passwords, which would stay unmasked.
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Lets the plugin validate a config, and learns its password keys. Returns each problem as a key and a message.
    pub async fn validate(&self, config: &mut Config) -> Result<Vec<(String, String)>, Error> {
        let path = format!("/connector-plugins/{}/config/validate", segment(config.class()));
        let answer =
            self.call(Call::with_body(Method::PUT, path, config.exposed()), "validate the config").await;
        let Validation { configs } =
            answer.map_err(|error| error.map_message(|message| config.mask_in(message)))?;

        let (definitions, values): (Vec<_>, Vec<_>) =
            configs.into_iter().map(|key| (key.definition, key.value)).unzip();
        config.add_password_keys(
            &definitions.into_iter().flatten().filter_map(Definition::password_key).collect(),
        );

        let mut problems = Vec::new();
        for ValidatedValue { name, errors } in values.into_iter().flatten() {
            for error in errors {
                problems
                    .push((name.clone(), config.mask_in(error.as_deref().unwrap_or("the value is invalid"))));
            }
        }
        Ok(problems)
    }
}
