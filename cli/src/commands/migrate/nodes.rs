//! Selects the running nodes that the checks ask.

use kr_migrate::source::kafka::KafkaNode;
use kr_migrate::state::describe_nodes;
use kr_text::causes::with_causes;

use crate::config::ValueSource;
use crate::context::Context;
use crate::error::CliError;

/// Returns true if the cluster was specified on the command line, and not only in the configuration.
pub(super) fn is_named(context: &Context) -> bool {
    has_selecting_option(context)
        || context.global.command_config.is_some()
            && matches!(context.config.bootstrap.source, ValueSource::File(_))
}

fn has_selecting_option(context: &Context) -> bool {
    let global = &context.global;
    !global.bootstrap.is_empty() || !global.bootstrap_controllers.is_empty() || global.context.is_some()
}

/// Returns the data of all brokers or controllers of the cluster on the command line. Empty if none was specified,
/// because the files of one cluster must not be combined with the nodes of another.
///
/// Returns an error if no node responds. Missing data of single nodes only causes a warning.
pub(super) async fn request_nodes(context: &mut Context) -> Result<Vec<KafkaNode>, CliError> {
    // A file of --command-config may be meant only for a script.
    if has_selecting_option(context) {
        query_nodes(context).await
    } else {
        Ok(request_nodes_or_warn(context).await)
    }
}

async fn query_nodes(context: &mut Context) -> Result<Vec<KafkaNode>, CliError> {
    if !is_named(context) {
        return Ok(Vec::new());
    }
    let client = context.client().await?;
    let mut warnings = Vec::new();
    let nodes = describe_nodes(&client, &mut warnings).await;
    print_warnings(&warnings, context);
    Ok(nodes?)
}

/// Like [`request_nodes`], but only warns if no node responds.
pub(super) async fn request_nodes_or_warn(context: &mut Context) -> Vec<KafkaNode> {
    query_nodes(context).await.unwrap_or_else(|error| {
        context.warning(format!("the brokers were not checked: {}", with_causes(&error)));
        Vec::new()
    })
}

/// Prints the warnings about data that could not be read.
pub(super) fn print_warnings(warnings: &[String], context: &mut Context) {
    for warning in warnings {
        context.warning(warning);
    }
}
