//! The embedded rehearsal: the cluster as it will be after the migration, without data, as a cluster of `kr dev`.

use kr_migrate::convert::{Outcome, convert, rehearsal};
use kr_ops::error::Kind;
use kr_rehearsal::embedded::remove_addresses;

use super::RehearseArgs;
use crate::commands::migrate::finding::note_skipped;
use crate::commands::migrate::inputs::require_zookeeper;
use crate::config::secrets;
use crate::context::Context;
use crate::context::dev_clusters::ClusterFromMetadata;
use crate::error::{CliError, Exit};

/// Converts ZooKeeper's metadata to a temporary KRaft snapshot, and lets `start_copy` start a cluster from it.
pub(super) async fn run(
    args: RehearseArgs,
    start_copy: impl AsyncFnOnce(ClusterFromMetadata, &mut Context) -> Result<Exit, CliError>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let inputs = args.inputs.read(context).await?;
    let (_, model) = require_zookeeper(&inputs)?;
    let verdict = args.judge(&inputs, context);
    note_skipped(&verdict, context);

    let mut conversion = convert(model, &inputs.settings);
    if let Outcome::Aborts(stop) | Outcome::Waits(stop) = &conversion.outcome {
        let message = format!("Kafka cannot migrate this cluster: {} {}", stop.path, stop.why);
        return Err(
            CliError::new(Kind::Condition, message).hint("repair this znode; see `kr migrate dry-run`")
        );
    }
    let removed = remove_addresses(&mut conversion);
    if !removed.is_empty() {
        context
            .note(format!("broker configs that can contain addresses are left out: {}", removed.join(", ")));
    }

    let cluster_id = model.cluster_id.clone().and_then(Result::ok);
    let directory = tempfile::tempdir().map_err(|error| {
        CliError::failed("cannot create a temporary directory for the metadata").caused_by(error)
    })?;
    let metadata = directory.path().join("rehearsal.checkpoint");
    // The snapshot contains the credentials of users.
    secrets::write_private(&metadata, rehearsal::snapshot(&conversion, model, &inputs.settings))
        .map_err(|error| CliError::failed(format!("cannot write {}", metadata.display())).caused_by(error))?;

    // Free the memory before the cluster starts in this process.
    drop((inputs, conversion));
    context.note("users, ACLs and quotas are stored and shown, but not enforced");
    let RehearseArgs { name, port, detach, .. } = args;
    start_copy(ClusterFromMetadata { name, port, detach, metadata, cluster_id }, context).await
}
