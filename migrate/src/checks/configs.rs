//! Checks of groups B and C that read the ZooKeeper tree: broker configs, quotas, credentials, ACLs, tokens and ids.

use std::net::Ipv6Addr;

use kr_client::options::Secret;
use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::java;
use kr_kafka::properties::Properties;

use super::description::DELETE_ZNODE;
use super::properties::migrating_controllers;
use super::{Check, Facts, Input, Rule, some};
use crate::config::effective::ENCODER_SECRET;
use crate::convert::{is_mechanism, quota_problem, scram};
use crate::model::DEFAULT_ENTITY;
use crate::password::{decode, is_password};
use crate::source::names::Lookup;
use crate::timeline::Step;

const NEEDS: &[Input] = &[Input::ZooKeeper];
/// First level of `metadata.version` with delegation tokens (3.6-IV2).
const TOKENS: i16 = 14;

use Severity::{Blocker, Error, Information, Warning};
use Step::{Controllers, Migrate, Prepare};

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "B13",
        severity: Blocker,
        title: "broker configurations contain passwords that controllers must be able to decrypt",
        fix: "set the same password.encoder.secret and related settings on all controllers as on the brokers",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KAFKA-14801",
            judge: passwords,
            problem: "The copy aborts unless the controllers can decrypt the passwords in broker configs.",
            sentence: "The secret from {source} cannot decrypt {keys} in {znode}",
        },
    },
    Check {
        id: "C01",
        severity: Blocker,
        title: "invalid quotas: brokers do not start, the copy aborts, or dual write never starts",
        fix: "correct or remove the quota in that znode with zookeeper-shell.sh",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ZkConfigMigrationClient, QuotaConfigHandler",
            judge: quotas,
            problem: "An invalid quota would stop the migration, or keep brokers from starting.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C02",
        severity: Blocker,
        title: "malformed SCRAM credentials: the copy aborts",
        fix: "set the user's password again, or remove the credential from that znode",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ScramCredentialUtils",
            judge: credentials,
            problem: "The copy would abort at a malformed SCRAM credential.",
            sentence: "In {znode}, {evidence}",
        },
    },
    Check {
        id: "C03",
        severity: Information,
        title: "encoded names or defaults of users, clients and addresses: lost before 3.6.2 and 3.7.1",
        fix: "run the controllers with Kafka 3.9",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "KAFKA-16222, KAFKA-16411",
            judge: encoded,
            problem: "Controllers before 3.6.2 and 3.7.1 lose default quotas and those of encoded names.",
            sentence: "This affects {znode}",
        },
    },
    Check {
        id: "C04",
        severity: Blocker,
        title: "broker configuration whose name is not a broker id: the copy aborts",
        fix: "save the content of the znode, then delete it",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-15374",
            judge: broker_names,
            problem: "The copy would abort at a broker config that belongs to no broker.",
            sentence: "A config is stored under {name}, which is not a broker id",
        },
    },
    Check {
        id: "C05",
        severity: Blocker,
        title: "names and paths below /config/users that cannot be decoded",
        fix: "save the content of the znode, then delete it",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ZkConfigMigrationClient",
            judge: user_paths,
            problem: "Kafka cannot interpret a znode among the users and quotas, so it cannot be copied.",
            sentence: "The name of {znode} is not correctly URL-encoded",
        },
    },
    Check {
        id: "C06",
        severity: Blocker,
        title: "unreadable ACLs, or ACLs with an unknown operation or permission",
        fix: "delete the znode, then create the ACLs of the resource again",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-18051",
            judge: acls,
            problem: "Some ACLs are damaged, and cannot be copied as they are.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C07",
        severity: Error,
        title: "ACLs of an unknown type or in an unknown path: they are lost silently",
        fix: "create these ACLs again with a resource type that Kafka knows",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "AclAuthorizer, loadAllAcls",
            judge: lost_acls,
            problem: "Some ACLs have an unknown type or location. They would be lost without a warning.",
            sentence: "Kafka does not read the ACLs below {znode} (resources: {count})",
        },
    },
    Check {
        id: "C08",
        severity: Warning,
        title: "resources without ACLs, or with duplicate ACLs",
        fix: "delete the znodes that have no ACLs, and remove the duplicates from the others",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "AclEntry",
            judge: idle_acls,
            problem: "Some ACL entries are empty or duplicates, and would not be copied.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C09",
        severity: Blocker,
        title: "delegation tokens exist, but the planned metadata.version does not support them",
        fix: "use metadata.version 3.6-IV2 or newer, or let the tokens expire",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KAFKA-15219",
            judge: old_version_tokens,
            problem: "Delegation tokens cannot be copied with the planned metadata.version.",
            sentence: "The cluster has {count} of them",
        },
    },
    Check {
        id: "C10",
        severity: Warning,
        title: "expired or unreadable delegation tokens",
        fix: "delete the znodes of these tokens",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "DelegationTokenManagerZk",
            judge: tokens,
            problem: "Some delegation tokens are expired or unreadable.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C11",
        severity: Blocker,
        title: "unreadable block of producer ids: the copy aborts",
        fix: "restore the znode with the last assigned block, which the controller has logged",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-15552",
            judge: producer_ids,
            problem: "The copy would abort, because the last block of producer ids is unreadable.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C12",
        severity: Information,
        title: "offsets of consumers older than 0.9: they are not migrated",
        fix: "inform the owners of these consumers",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "/consumers",
            judge: consumers,
            problem: "Consumers older than Kafka 0.9 keep offsets in ZooKeeper. These are not copied.",
            sentence: "Group {name} has offsets there",
        },
    },
    Check {
        id: "C14",
        severity: Blocker,
        title: "connection quotas of IPv6 addresses, or of hosts that do not resolve: brokers in ZooKeeper mode fail to \
            start, and KRaft brokers load only some quotas",
        fix: "delete the node in /config/ips, not only its quota; or make the name resolve on every broker. Create quotas of \
            IPv6 addresses after the migration",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "IpConfigHandler, ClientQuotaMetadataManager",
            judge: unresolved,
            problem: "A connection quota for an IPv6 address or unknown host keeps brokers from starting.",
            sentence: "The host in {znode} {evidence}",
        },
    },
    Check {
        id: "S07",
        severity: Warning,
        title: "passwords in broker configurations will be stored in plain text in the metadata log",
        fix: "restrict access to the metadata log on the disks of controllers and brokers",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ConfigRecord",
            judge: clear_passwords,
            problem: "KRaft stores the passwords of dynamic broker configs in plain text.",
            sentence: "{znode} contains {evidence}",
        },
    },
];

/// Returns the keys and stored values of passwords in broker configs, by node.
fn stored_passwords<'a>(facts: &Facts<'a>) -> Vec<(String, Vec<(&'a String, &'a String)>)> {
    let brokers = facts.model().configs.brokers.iter();
    let stored = brokers.map(|(name, config)| {
        let entries = config.iter().flat_map(|config| config.iter()).filter(|(key, _)| is_password(key));
        (format!("/config/brokers/{name}"), entries.collect::<Vec<_>>())
    });
    stored.filter(|(_, entries)| !entries.is_empty()).collect()
}

/// `password.encoder.secret` of a controller.
enum EncoderSecret {
    Known(Secret),
    NotSet,
    Unknown,
}

/// Returns the secret of each controller, with its source. Without their files, it is that of the brokers, from whose
/// files they are generated, or the specified one.
fn controller_secrets(facts: &Facts<'_>) -> Vec<(String, EncoderSecret)> {
    let specified =
        || facts.settings.password_secret.clone().map_or(EncoderSecret::Unknown, EncoderSecret::Known);
    let of_node = |node: &Properties| match node.get(ENCODER_SECRET) {
        None => (node.name.clone(), EncoderSecret::NotSet),
        Some(_) if node.is_unresolved(ENCODER_SECRET) => (node.name.clone(), specified()),
        Some(secret) => (node.name.clone(), EncoderSecret::Known(Secret::new(secret))),
    };
    let brokers = || facts.broker_files().filter(|node| !node.is_kraft());

    let mut secrets: Vec<_> = migrating_controllers(facts).map(of_node).collect();
    if secrets.is_empty() {
        secrets.extend(brokers().filter(|node| node.get(ENCODER_SECRET).is_some()).map(of_node));
    }
    if secrets.is_empty() {
        secrets.push(match brokers().next() {
            Some(first) if facts.settings.password_secret.is_none() => of_node(first),
            _ => ("--password-encoder-secret".to_owned(), specified()),
        });
    }
    secrets
}

fn passwords(facts: &Facts<'_>) -> Vec<Symptom> {
    const NOT_TRIED: &str =
        "Without --password-encoder-secret, kr could not try to decrypt {keys} in {znode}";
    let secrets = controller_secrets(facts);
    let mut found = Vec::new();
    for (path, entries) in stored_passwords(facts) {
        for (source, secret) in &secrets {
            let is_read =
                |value: &str| matches!(secret, EncoderSecret::Known(secret) if decode(value, secret).is_ok());
            let lost: Vec<_> =
                entries.iter().filter(|(_, value)| !is_read(value)).map(|(key, _)| *key).collect();
            let keys = some(&lost);
            let symptom = match secret {
                _ if lost.is_empty() => continue,
                EncoderSecret::Unknown => {
                    Symptom::of(&path, format!("not checked without --password-encoder-secret: {keys}"))
                        .at(Warning)
                        .with_sentence(NOT_TRIED)
                }
                EncoderSecret::NotSet => {
                    Symptom::of(&path, format!("{source}: no {ENCODER_SECRET} for {keys}"))
                        .with_sentence("{source} has no password.encoder.secret for {keys} in {znode}")
                        .with_value("source", source)
                }
                EncoderSecret::Known(_) => {
                    Symptom::of(&path, format!("{source}: {ENCODER_SECRET} cannot decrypt {keys}"))
                        .with_value("source", source)
                }
            };
            found.push(symptom.with_value("keys", keys));
        }
    }
    found.dedup();
    found
}

fn clear_passwords(facts: &Facts<'_>) -> Vec<Symptom> {
    let stored = stored_passwords(facts).into_iter();
    stored.map(|(path, entries)| Symptom::of(path, some(entries.into_iter().map(|(key, _)| key)))).collect()
}

fn quotas(facts: &Facts<'_>) -> Vec<Symptom> {
    let configs = &facts.model().configs;
    let single = [
        ("/config/users", &configs.users, false),
        ("/config/clients", &configs.clients, false),
        ("/config/ips", &configs.ips, true),
    ];
    let nodes = single.into_iter().flat_map(|(parent, nodes, is_ip)| {
        nodes.iter().map(move |(name, config)| (format!("{parent}/{name}"), config, is_ip, true))
    });
    let pairs = configs.user_clients.iter().map(|((user, client), config)| {
        (format!("/config/users/{user}/clients/{client}"), config, false, false)
    });

    let mut found = Vec::new();
    for (path, config, is_ip, may_have_scram) in nodes.chain(pairs) {
        match config {
            Err(unreadable) => found.push(Symptom::of(&path, &unreadable.why)),
            Ok(config) => {
                for (key, value) in config {
                    let is_credential = may_have_scram && is_mechanism(key);
                    if !is_credential && let Some(why) = quota_problem(key, value, is_ip) {
                        found.push(Symptom::of(&path, why));
                    }
                }
            }
        }
    }
    found
}

/// Brokers resolve the name of every node, even if it contains no quota.
fn unresolved(facts: &Facts<'_>) -> Vec<Symptom> {
    let names = facts.model().configs.ips.keys().filter(|name| *name != DEFAULT_ENTITY);
    let found = names.filter_map(|name| {
        let path = format!("/config/ips/{name}");
        match (facts.look_up)(name) {
            // KRaft controllers write the quota once more, under the encoded name, which no broker can resolve.
            Lookup::Found if name.parse::<Ipv6Addr>().is_ok() => {
                let why = "is an IPv6 address: after the copy, brokers in ZooKeeper mode fail to start";
                Some(Symptom::of(path, why).at(Error))
            }
            Lookup::Found => None,
            Lookup::NotFound => Some(Symptom::of(path, "does not resolve")),
            Lookup::Unknown => {
                Some(Symptom::of(path, "cannot be looked up here: no name server answers").at(Warning))
            }
        }
    });
    found.collect()
}

fn credentials(facts: &Facts<'_>) -> Vec<Symptom> {
    let configs = &facts.model().configs;
    let nodes = [("users", &configs.users), ("clients", &configs.clients), ("ips", &configs.ips)];
    let mut found = Vec::new();
    for (kind, nodes) in nodes {
        for (name, config) in nodes {
            let keys = config.iter().flatten().filter(|(key, _)| is_mechanism(key));
            // The value is a secret.
            let broken = keys.filter(|(_, value)| scram(value).is_none());
            found.extend(broken.map(|(key, _)| {
                Symptom::of(format!("/config/{kind}/{name}"), format!("{key} is malformed"))
            }));
        }
    }
    found
}

/// Names of users, clients and addresses, with their paths.
fn entity_names<'a>(facts: &Facts<'a>) -> Vec<(String, &'a String)> {
    let configs = &facts.model().configs;
    let single = [("users", &configs.users), ("clients", &configs.clients), ("ips", &configs.ips)];
    let names = single
        .into_iter()
        .flat_map(|(kind, nodes)| nodes.keys().map(move |name| (format!("/config/{kind}/{name}"), name)));
    let clients = configs
        .user_clients
        .keys()
        .map(|(user, client)| (format!("/config/users/{user}/clients/{client}"), client));
    names.chain(clients).collect()
}

fn encoded(facts: &Facts<'_>) -> Vec<Symptom> {
    let names = entity_names(facts).into_iter();
    let odd = names.filter(|(_, name)| name.contains('%') || *name == DEFAULT_ENTITY);
    odd.map(|(path, name)| Symptom::of(path, name)).collect()
}

fn broker_names(facts: &Facts<'_>) -> Vec<Symptom> {
    let names = facts.model().configs.brokers.keys();
    let odd = names.filter(|name| *name != DEFAULT_ENTITY && java::parse_int(name).is_none());
    let symptom = |name| Symptom::of(format!("/config/brokers/{name}"), "is not a broker id");
    odd.map(|name| symptom(name).with_value("name", name).with_advice(DELETE_ZNODE)).collect()
}

fn user_paths(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found: Vec<Symptom> = entity_names(facts)
        .into_iter()
        .filter(|(_, name)| java::url_decode(name).is_none())
        .map(|(path, _)| Symptom::of(path, "the name is encoded incorrectly").with_advice(DELETE_ZNODE))
        .collect();
    let tree = facts.tree();
    for user in facts.model().configs.users.keys() {
        let path = format!("/config/users/{user}");
        let odd = tree.children(&path).filter(|name| *name != "clients");
        found.extend(odd.map(|name| {
            Symptom::of(format!("{path}/{name}"), "is not a node of Kafka and is ignored")
                .at(Warning)
                .with_sentence("{znode} does not belong to Kafka")
                .with_advice(DELETE_ZNODE)
        }));
    }
    found
}

fn acls(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    for node in &facts.model().acls {
        match &node.entries {
            Err(unreadable) => found.push(Symptom::of(&node.path, &unreadable.why)),
            Ok(entries) => {
                let unknown = entries.bindings.iter().filter(|acl| acl.operation == 0 || acl.permission == 0);
                // They are copied, and have no effect in either mode.
                let symptom = |acl: &crate::model::AclBinding| {
                    Symptom::of(&node.path, format!("{}: unknown operation or permission", acl.principal))
                        .at(Warning)
                        .with_sentence("{znode} has an unknown operation or permission for {principal}")
                        .with_value("principal", &acl.principal)
                };
                found.extend(unknown.map(symptom));
            }
        }
    }
    found
}

fn lost_acls(facts: &Facts<'_>) -> Vec<Symptom> {
    let lost = facts.model().lost_acls.iter();
    lost.map(|lost| {
        Symptom::of(&lost.path, format!("{} resources", lost.resources)).with_value("count", lost.resources)
    })
    .collect()
}

fn idle_acls(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    for node in &facts.model().acls {
        let Ok(entries) = &node.entries else { continue };
        if entries.is_junk {
            found.push(Symptom::of(&node.path, "is not JSON and is ignored"));
        } else if entries.bindings.is_empty() {
            found.push(Symptom::of(&node.path, "has no ACLs").with_sentence("{znode} is empty"));
        }
        if entries.duplicates > 0 {
            let symptom = Symptom::of(&node.path, format!("{} duplicate ACLs", entries.duplicates))
                .with_sentence("{znode} repeats {count} of its entries");
            found.push(symptom.with_value("count", entries.duplicates));
        }
    }
    found
}

fn old_version_tokens(facts: &Facts<'_>) -> Vec<Symptom> {
    let count = facts.model().tokens.len();
    if count == 0 || facts.settings.metadata_version >= TOKENS {
        return Vec::new();
    }
    vec![Symptom::of("/delegation_token/tokens", format!("{count} tokens")).with_value("count", count)]
}

fn tokens(facts: &Facts<'_>) -> Vec<Symptom> {
    let tokens = facts.model().tokens.iter();
    let odd = tokens.filter_map(|(name, node)| {
        let path = format!("/delegation_token/tokens/{name}");
        match node {
            Ok(None) => Some(Symptom::of(path, "contains no token and is ignored")),
            Err(unreadable) => {
                Some(Symptom::of(path, format!("{}: the copy aborts", unreadable.why)).at(Blocker))
            }
            Ok(Some(token)) => (token.expires_ms <= facts.now_ms).then(|| Symptom::of(path, "has expired")),
        }
    });
    odd.map(|symptom| symptom.with_advice(DELETE_ZNODE)).collect()
}

fn producer_ids(facts: &Facts<'_>) -> Vec<Symptom> {
    match &facts.model().producer_ids {
        Some(Err(unreadable)) => vec![Symptom::of(&unreadable.path, &unreadable.why)],
        _ => Vec::new(),
    }
}

fn consumers(facts: &Facts<'_>) -> Vec<Symptom> {
    let tree = facts.tree();
    let groups = tree.children("/consumers");
    let with_offsets =
        groups.filter(|group| tree.children(&format!("/consumers/{group}/offsets")).next().is_some());
    with_offsets
        .map(|group| Symptom::of(format!("/consumers/{group}"), "has offsets").with_value("name", group))
        .collect()
}
