//! SASL mechanisms and logins that Bitnami's image adds to the settings of a node.
//!
//! They are not among the node's entries, so that no generated file gets a copy of their passwords.

use super::image_variables::first_of;
use super::{PROTOCOL_MAP, Properties};
use crate::image::Vendor;
use crate::jaas;

/// Mechanisms that Bitnami's image enables by default.
pub const BITNAMI_MECHANISMS: &str = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";
/// User of clients and brokers, unless the variables name others.
pub const BITNAMI_USER: &str = "user";
/// Password of every user whose variables have none.
pub const BITNAMI_PASSWORD: &str = "bitnami";
const BITNAMI_CONTROLLER_USER: &str = "controller_user";

impl Properties {
    /// Returns the login that the image builds for connections to other nodes on a listener, as a value of
    /// `sasl.jaas.config`. A value in a file of the container is a placeholder.
    pub fn image_login(&self, listener: &str, mechanism: &str) -> Option<String> {
        let has_jaas_file = self
            .service()
            .is_some_and(|service| service.fields["volumes"].to_string().contains("kafka_jaas.conf"));
        let is_mapped = self.get(PROTOCOL_MAP).is_some() && self.protocol(listener)?.starts_with("SASL_");
        if self.vendor() != Some(Vendor::Bitnami) || has_jaas_file || !is_mapped {
            return None;
        }

        let class = match mechanism {
            "PLAIN" => "org.apache.kafka.common.security.plain.PlainLoginModule",
            "SCRAM-SHA-256" | "SCRAM-SHA-512" => "org.apache.kafka.common.security.scram.ScramLoginModule",
            _ => return None,
        };
        let (prefix, default_user) =
            if listener == self.get("inter.broker.listener.name").unwrap_or("INTERNAL") {
                ("KAFKA_INTER_BROKER", BITNAMI_USER)
            } else if self.list("controller.listener.names").contains(&listener) {
                ("KAFKA_CONTROLLER", BITNAMI_CONTROLLER_USER)
            } else {
                return None;
            };

        let user = self.variable_or(&format!("{prefix}_USER"), default_user)?;
        let password = self.variable_or(&format!("{prefix}_PASSWORD"), BITNAMI_PASSWORD)?;
        let mut options = vec![("username".to_owned(), &user), ("password".to_owned(), &password)];
        if mechanism == "PLAIN" {
            options.push((format!("user_{user}"), &password));
        }
        Some(jaas::write(class, &options))
    }

    /// Returns a variable of Bitnami's image, which the file in `NAME_FILE` overrides.
    fn variable_or(&self, name: &str, default: &str) -> Option<String> {
        let variables = self.variables()?;
        Some(match first_of(variables, &[&format!("{name}_FILE")]) {
            Some(path) => format!("${{file:{path}}}"),
            None => first_of(variables, &[name]).unwrap_or(default).to_owned(),
        })
    }
}
