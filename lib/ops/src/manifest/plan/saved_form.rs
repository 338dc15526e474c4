//! Forms of Kafka's types in a saved plan. They use the words of cluster files, because people review the plan.

/// SCRAM mechanism by its name.
pub mod mechanism {
    use kr_kafka::scram::ScramMechanism;
    use serde::de::Error as _;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(mechanism: &ScramMechanism, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(mechanism.name())
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<ScramMechanism, D::Error> {
        let name = String::deserialize(from)?;
        ScramMechanism::named(&name).ok_or_else(|| D::Error::custom(format!("unknown mechanism \"{name}\"")))
    }
}

/// Format of a schema by its name in the registry.
pub mod format {
    use kr_schema::Format;
    use serde::de::Error as _;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(format: &Format, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(format.schema_type())
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Format, D::Error> {
        let name = String::deserialize(from)?;
        Format::from_schema_type(&name).ok_or_else(|| D::Error::custom(format!("unknown format \"{name}\"")))
    }
}

/// Quota entity as a map from types to names, in which null is the default.
pub mod entity {
    use kr_kafka::quota::QuotaEntity;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub fn serialize<S: Serializer>(entity: &QuotaEntity, to: S) -> Result<S::Ok, S::Error> {
        entity.0.serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<QuotaEntity, D::Error> {
        Deserialize::deserialize(from).map(QuotaEntity)
    }
}

/// ACL with names instead of codes.
pub mod acl {
    use kr_kafka::acl::Acl;
    use serde::de::Error as _;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct SavedAcl {
        permission: String,
        principal: String,
        operation: String,
        resource_type: String,
        pattern: String,
        resource_name: String,
        host: String,
    }

    pub fn serialize<S: Serializer>(acl: &Acl, to: S) -> Result<S::Ok, S::Error> {
        let saved = SavedAcl {
            permission: acl.permission.to_string(),
            principal: acl.principal.clone(),
            operation: acl.operation.to_string(),
            resource_type: acl.resource_type.to_string(),
            pattern: acl.pattern.to_string(),
            resource_name: acl.resource_name.clone(),
            host: acl.host.clone(),
        };
        saved.serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Acl, D::Error> {
        let saved = SavedAcl::deserialize(from)?;
        Ok(Acl {
            permission: saved.permission.parse().map_err(D::Error::custom)?,
            principal: saved.principal,
            operation: saved.operation.parse().map_err(D::Error::custom)?,
            resource_type: saved.resource_type.parse().map_err(D::Error::custom)?,
            pattern: saved.pattern.parse().map_err(D::Error::custom)?,
            resource_name: saved.resource_name,
            host: saved.host,
        })
    }
}
