//! Options for the schema registry of a cluster.

use clap::Args;
use kr_devcluster::RegistryChoice;

/// Schema registry of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct RegistryArgs {
    /// Run a schema registry with the API of Confluent's; later starts keep it and its port [default port: 8081, or the
    /// next free one]
    #[arg(long, value_name = "PORT", num_args = 0..=1, require_equals = true)]
    schema_registry: Option<Option<u16>>,

    /// Start without the schema registry that the cluster had; its schemas stay in the topic _schemas
    #[arg(long, conflicts_with = "schema_registry")]
    no_schema_registry: bool,
}

impl RegistryArgs {
    /// Asks for a registry on any port.
    pub fn turn_on(&mut self) {
        self.schema_registry.get_or_insert(None);
    }

    /// Returns the choice, or `None` if the cluster stays as it is.
    pub fn choice(&self) -> Option<RegistryChoice> {
        match self.schema_registry {
            Some(None | Some(0)) => Some(RegistryChoice::On),
            Some(Some(port)) => Some(RegistryChoice::OnPort(port)),
            None => self.no_schema_registry.then_some(RegistryChoice::Off),
        }
    }
}
