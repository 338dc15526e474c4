//! `kr dev renew`: gives the brokers of a secured cluster a new certificate while they run.

use std::path::PathBuf;

use kr_devcluster::{SecurityDir, renew_certificate};

use super::clusters::{WhichArgs, existing, ready_timeout, remote_error, running};
use crate::commands::prelude::*;
use crate::context::dev_clusters::up_error;
use crate::inputs::dev_options::security_args::{DefectArg, warn_of_wrong_certificate};

declare!("dev renew", selects: DevCluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr dev renew
  kr dev renew --wrong-certificate expired";

/// Arguments of `kr dev renew`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RenewArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Issue a certificate that clients must reject
    #[arg(long, value_enum, value_name = "DEFECT")]
    wrong_certificate: Option<DefectArg>,
}

/// A new certificate of the brokers.
#[derive(Debug, Serialize, JsonSchema)]
struct RenewedCertificate {
    /// Name of the cluster.
    name: String,
    /// File with the key and the certificate.
    keystore: PathBuf,
    /// Ids of the brokers that loaded it. The others load it when they start.
    brokers: Vec<i32>,
}

impl Item for RenewedCertificate {
    const KIND: &'static str = "kr.dev.renew/v1";

    fn write(items: &[Self], page: &mut Page) {
        for renewed in items {
            page.line(&format!("{} loaded the new certificate", counted(renewed.brokers.len(), "broker")));
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(RenewedCertificate, "dev renew");

/// Runs `kr dev renew`.
pub async fn run(args: RenewArgs, context: &mut Context) -> Result<Exit, CliError> {
    let name = args.name.name(context)?;
    let (cluster_dir, state) = existing(context, &name)?;
    let remote = running(context, &name)?;
    let mut nodes = remote.status().await.map_err(remote_error)?.nodes;
    nodes.retain(|node| node.broker_port.is_some());
    if let Some(node) = nodes.iter().find(|node| node.state == "paused" || !node.cut_off.is_empty()) {
        return Err(CliError::failed(format!("broker {} is paused or cut off from other nodes", node.id))
            .hint("run `kr dev heal` first"));
    }
    let brokers: Vec<i32> = nodes.iter().filter(|node| node.state == "running").map(|node| node.id).collect();
    let defect = args.wrong_certificate.map(DefectArg::defect);
    renew_certificate(&cluster_dir, state, defect, brokers.clone()).await.map_err(up_error)?;
    // A broker loads the certificate when it applies the changed config.
    if !brokers.is_empty() {
        remote.ready(ready_timeout(None, context)).await.map_err(remote_error)?;
    }
    warn_of_wrong_certificate(defect, context);
    let keystore = SecurityDir::of(&cluster_dir).broker_keystore();
    context.show(&Report::of(vec![RenewedCertificate { name, keystore, brokers }]))
}
