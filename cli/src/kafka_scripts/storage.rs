//! `kafka-storage`: prints a random id, and keeps the id and the users of `format` for `kr dev up --container`.

use kr_devcluster::parse_cluster_id;
use kr_interchange::StorageFormat;
use kr_wire::ids::{Uuid, uuid_text};

use super::call::{Call, ScriptError};
use super::options::pairs;
use crate::dev_clusters::root;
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

fn format(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let id = options.value("cluster-id t")?.ok_or_else(|| options.missing("--cluster-id"))?;
    let mut format = StorageFormat {
        cluster_id: Some(parse_cluster_id(&id).map_err(CliError::usage)?),
        ..StorageFormat::default()
    };
    for credential in options.values("add-scram S") {
        for (_, fields) in pairs("--add-scram", &credential)? {
            let mut fields = pairs("--add-scram", &fields)?;
            fields.sort();
            match &fields[..] {
                [(first, name), (second, password)] if first == "name" && second == "password" => {
                    if format
                        .scram_users
                        .insert(name.clone(), password.clone())
                        .is_some_and(|other| other != *password)
                    {
                        return Err(options.unsupported("two passwords for one user").into());
                    }
                }
                _ => {
                    return Err(options
                        .unsupported("--add-scram with other fields than name and password")
                        .into());
                }
            }
        }
    }
    // The cluster reads its settings when it starts, keeps existing data, and has its own controller.
    options.flag("config c ignore-formatted g standalone s");
    options.finish()?;
    format.write(&root(&call.context)?).map_err(|error| CliError::failed(error.to_string()))?;
    call.print("The directories are formatted when the cluster starts, unless they have data.")
}
