//! `kr topic delete`: shows the data that will be lost, asks for confirmation and deletes topics.

use crate::change::topic_deletion::{self, TopicDeletion};
use crate::commands::prelude::*;
use crate::inputs::selection::topics::TopicSelection;

declare!("topic delete", selects: Cluster, needs: [Quorum, Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr topic delete orders
  kr topic delete 'test-.*' --regex --dry-run
  kr topic delete --id 5JTjKzURRhqTLcXKvJ2Kmg --yes";

/// Arguments of `kr topic delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Delete the topic with this id; may be repeated
    #[arg(long = "id", value_name = "ID", conflicts_with_all = ["regex", "prefix"], add = Names::FreeText)]
    ids: Vec<String>,
    /// Succeed if a topic does not exist
    #[arg(long)]
    if_exists: bool,
    /// Allow Kafka's internal topics
    #[arg(long)]
    include_internal: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs `kr topic delete`.
pub async fn run(args: DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let DeleteArgs { topics, ids, if_exists, include_internal, change } = args;
    topic_deletion::run(&TopicDeletion { topics, ids, if_exists, include_internal, change }, context).await
}
