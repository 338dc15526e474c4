//! `kafka-storage`: prints a random id, and keeps the id and the users of `format` for `kr dev up --container`.

use std::num::NonZeroU32;

use kr_devcluster::{ScramCredential, parse_cluster_id};
use kr_interchange::StorageFormat;
use kr_kafka::scram::{Hash, MIN_ITERATIONS, ScramMechanism};
use kr_wire::ids::{Uuid, uuid_text};

use super::call::{Call, ScriptError};
use super::options::{ScriptOptions, pairs};
use crate::context::Context;
use crate::context::dev_clusters::root;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "cluster-id= t= config= c= add-scram= S= ignore-formatted g standalone s";

/// Runs `kafka-storage`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    if call.options.subcommand(&["format", "random-uuid"])? == "format" {
        return format(call);
    }
    call.options.finish()?;
    // Without its first bit, an id does not begin with a dash, which tools would take for an option.
    call.print(&uuid_text(Uuid::from_u128(rand::random::<u128>() >> 1)))
}

/// Fields of a SCRAM credential on a command line.
pub(super) struct ScramFields {
    name: String,
    pub(super) hash: Hash,
    pub(super) password: String,
    pub(super) iterations: NonZeroU32,
}

impl ScramFields {
    /// Parses `name=NAME,password=PASSWORD,iterations=N`. The name may come from another option.
    pub(super) fn parse(
        options: &ScriptOptions,
        mechanism: &str,
        text: &str,
        name: Option<&str>,
    ) -> Result<Self, CliError> {
        let hash =
            ScramMechanism::named(mechanism).and_then(|mechanism| Hash::from_wire(mechanism.to_wire()));
        let hash =
            hash.ok_or_else(|| options.missing("SCRAM-SHA-256 or SCRAM-SHA-512 for each credential"))?;

        let mut name = name.map(str::to_owned);
        let mut password = None;
        let mut iterations = MIN_ITERATIONS;
        for (key, value) in pairs(mechanism, text)? {
            match key.as_str() {
                "name" if name.is_none() => name = Some(value),
                "password" => password = Some(value),
                "iterations" => {
                    let count = value
                        .parse()
                        .ok()
                        .filter(|count: &NonZeroU32| (4096..=16_384).contains(&count.get()));
                    iterations = count.ok_or_else(|| options.missing("4096 to 16384 iterations"))?;
                }
                _ => return Err(options.unsupported("fields other than name, password and iterations")),
            }
        }

        let (name, password) = name.zip(password).ok_or_else(|| options.missing("a name and a password"))?;
        Ok(Self { name, hash, password, iterations })
    }

    pub(super) fn credential(&self, hash: Hash) -> ScramCredential {
        ScramCredential::new(&self.name, hash, &self.password, self.iterations)
    }
}

/// Changes the choices for the cluster that this container will start.
pub(super) fn edit_format(context: &Context, edit: impl FnOnce(&mut StorageFormat)) -> Result<(), CliError> {
    let root = root(context)?;
    let edited = StorageFormat::read(&root).and_then(|mut format| {
        edit(&mut format);
        format.write(&root)
    });
    edited.map_err(|error| CliError::failed(error.to_string()))
}

fn format(call: &mut Call) -> Result<(), ScriptError> {
    if !call.is_link {
        return Err(CliError::usage("kr does not format the directories of Apache Kafka")
            .hint("use Kafka's own kafka-storage, or start a local cluster with `kr dev up`")
            .into());
    }

    let options = &mut call.options;
    let id = options.value("cluster-id t")?.ok_or_else(|| options.missing("--cluster-id"))?;
    let id = parse_cluster_id(&id).map_err(CliError::usage)?;
    let mut users = Vec::new();
    for credential in options.values("add-scram S") {
        for (mechanism, fields) in pairs("--add-scram", &credential)? {
            users.push(ScramFields::parse(options, &mechanism, &fields, None)?);
        }
    }
    // The cluster reads its settings when it starts, keeps existing data, and has its own controller.
    options.flag("config c ignore-formatted g standalone s");
    options.finish()?;
    edit_format(&call.context, |format| {
        *format = StorageFormat::default();
        format.cluster_id = Some(id);
        // A password works with both mechanisms, unless the other one has its own.
        let both = users.iter().flat_map(|user| Hash::ALL.map(|hash| user.credential(hash)));
        both.chain(users.iter().map(|user| user.credential(user.hash)))
            .for_each(|credential| format.add(credential));
    })?;
    call.print("The directories are formatted when the cluster starts, unless they have data.")
}
