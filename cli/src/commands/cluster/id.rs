//! `kr cluster id`: prints only the cluster id, for scripts.

use crate::commands::prelude::*;

declare!("cluster id", selects: Cluster, needs: []);

#[derive(Debug, Serialize, JsonSchema)]
struct ClusterIdRow {
    cluster_id: String,
}

impl Item for ClusterIdRow {
    const KIND: &'static str = "kr.cluster.id/v1";

    fn write(items: &[Self], page: &mut Page) {
        for row in items {
            page.line(&row.cluster_id);
        }
    }

    fn name(&self) -> String {
        self.cluster_id.clone()
    }
}

published!(ClusterIdRow, "cluster id");

/// Runs `kr cluster id`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let cluster_id = of(&context.client().await?)?;
    context.show(&Report::of(vec![ClusterIdRow { cluster_id }]))
}

/// Returns the id of a cluster.
pub(crate) fn of(client: &Client) -> Result<String, CliError> {
    client.view().cluster_id.clone().ok_or_else(|| CliError::failed("the cluster did not report its id"))
}
