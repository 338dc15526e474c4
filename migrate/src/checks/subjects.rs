//! Subjects of findings in everyday words: Compose services by their name, and znodes by what Kafka stores in them.

use kr_kafka::java;

use crate::model::DEFAULT_ENTITY;

/// Describes a subject, or a list of them. `FILE#kafka` becomes `the service "kafka"`.
pub(super) fn nodes(subject: &str) -> String {
    let names = subject.split(", ").map(|name| service(name).unwrap_or_else(|| with_services(name)));
    names.collect::<Vec<_>>().join(", ")
}

/// Describes the Compose services that a text names.
pub(super) fn with_services(text: &str) -> String {
    let words = text.split(' ').map(|word| {
        let name = word.trim_end_matches([',', ';', ':']);
        let is_in_compose_file = name.contains(".yml#") || name.contains(".yaml#");
        match service(name) {
            Some(service) if is_in_compose_file => service + &word[name.len()..],
            _ => word.to_owned(),
        }
    });
    words.collect::<Vec<_>>().join(" ")
}

fn service(subject: &str) -> Option<String> {
    let name = subject.rsplit_once('#').map(|(_, name)| name).or_else(|| subject.strip_prefix("service "))?;
    let is_service = !name.is_empty() && !name.contains(['/', ' ']) && !name.ends_with(".properties");
    is_service.then(|| format!("the service \"{name}\""))
}

/// Describes a znode. The path stays, because a repair needs it.
pub(super) fn znode(path: &str) -> String {
    content(path).map_or_else(|| format!("the znode {path}"), |content| format!("the {content} ({path})"))
}

fn content(path: &str) -> Option<String> {
    if let Some((kind, name)) = acl_resource(path) {
        return Some(format!("ACL list of the {kind} \"{name}\""));
    }

    let parts: Vec<&str> = path.split('/').skip(1).collect();
    Some(match parts[..] {
        ["brokers", "ids", id] => format!("registration of broker {id}"),
        ["brokers", "topics", topic] => format!("topic \"{topic}\""),
        ["brokers", "topics", topic, "partitions", number, "state"] => format!("state of {topic}-{number}"),
        ["config", kind, DEFAULT_ENTITY] => format!("default config of {kind}"),
        ["config", "brokers", id] => format!("config of broker {id}"),
        ["config", "topics", topic] => format!("config of topic \"{topic}\""),
        ["config", "users", user] => format!("config of user \"{}\"", java::url_decode(user)?),
        ["config", "clients", client] => format!("config of client \"{}\"", java::url_decode(client)?),
        ["delegation_token", "tokens", _] => "token entry".to_owned(),
        _ => return None,
    })
}

/// Returns the type and the name of the resource whose ACLs a znode holds. A slash in the name nests the znode.
pub(super) fn acl_resource(path: &str) -> Option<(String, &str)> {
    let resource =
        ["/kafka-acl/", "/kafka-acl-extended/prefixed/"].iter().find_map(|root| path.strip_prefix(root))?;
    let (kind, name) = resource.split_once('/')?;
    let kind = match kind {
        "TransactionalId" => "transactional id".to_owned(),
        "DelegationToken" => "delegation token".to_owned(),
        other => other.to_lowercase(),
    };
    Some((kind, name))
}
