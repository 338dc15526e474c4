//! Gives the [`FilePlan`] of `kr diff` and `kr apply` what it needs from the command line and the environment.

use kr_client::safety::Operation;
use kr_ops::apply::FilePlan;
use kr_ops::manifest::Loaded;
use kr_ops::manifest::plan::{PlanOptions, Stage};
use kr_ops::topic::connectors::Workers;
use kr_registry::Registry;

use crate::context::Context;
use crate::error::CliError;
use crate::inputs::cluster_files::{passwords, require_complete};

/// Compares the selected cluster with files. Fails if that cluster is in doubt, or if incomplete files would prune.
pub async fn of_files(
    loaded: Loaded,
    options: PlanOptions<'_>,
    context: &mut Context,
) -> Result<FilePlan, CliError> {
    let given_passwords = &passwords::given(&loaded, context)?;
    let registry = registry(loaded.manifest.has_schemas(), context)?;
    let client = context.client_to_change().await?;
    context.config.check_target(&[])?;

    let plan =
        FilePlan::of_files(&client, registry, loaded, PlanOptions { given_passwords, ..options }).await;
    if options.prune && plan.planned.has_undeclared {
        require_complete(&plan.loaded, context)?;
    }
    Ok(plan)
}

/// Returns the registry of a plan with schemas. Fails if there is none, or if it is in doubt.
pub fn registry(has_schemas: bool, context: &mut Context) -> Result<Option<Registry>, CliError> {
    if !has_schemas {
        return Ok(None);
    }
    context.config.check_target(&[Operation::SCHEMA_REGISTER])?;
    context.required_registry().map(Some)
}

/// Returns the workers whose connectors may use the topics that a plan deletes.
pub fn workers(plan: &FilePlan, context: &mut Context) -> Workers {
    let deletes_topics = plan.planned.changes.iter().any(|change| change.stage() == Stage::DeleteTopics);
    if deletes_topics { context.workers() } else { Workers::NotConfigured }
}
