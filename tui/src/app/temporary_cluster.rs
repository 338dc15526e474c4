//! Access to the temporary cluster of a scenario. It is built from the addresses alone, so that no credential, service or
//! rule of the user's context applies. It runs no commands, and its client is read-only.

use std::sync::Arc;

use kr_client::Options;
use kr_client::safety::Guard;
use kr_monitor::lab::Node;
use kr_monitor::lab::scenario::{ScenarioId, ScenarioProgress};
use kr_monitor::poller::{Adviser, Connect};
use kr_records::schemas::RecordSchemas;
use kr_records::topic_format::TopicFormat;
use tokio::sync::mpsc;

use crate::app::command_runner::{CommandRunner, MigrationFeed};
use crate::app::session::{ClusterAccess, Session};
use crate::change::{Command, CommandResult};
use crate::model::Model;

const REFUSAL: &str = "only the scenario changes this cluster";

/// Starts to observe the cluster with these brokers. Nothing is recorded to a file.
pub(super) fn observe(model: &Model, bootstrap: &str) -> Result<Session, String> {
    let is_read_only = true;
    let mut client = Options { guard: Arc::new(Guard::strict(is_read_only)), ..Options::default() };
    client.set_bootstrap(&[bootstrap]).map_err(|error| error.to_string())?;

    let access = ClusterAccess { settings: model.settings.clone(), client, runner: Arc::new(NoCommands) };
    Session::live(model, access, None).map_err(|error| error.to_string())
}

/// Runner that refuses everything.
struct NoCommands;

impl CommandRunner for NoCommands {
    fn run(&self, _: &Command, _: &str) -> CommandResult {
        CommandResult::failed(REFUSAL)
    }

    fn nodes(&self) -> Result<Vec<Node>, String> {
        Err(REFUSAL.to_owned())
    }

    fn play(&self, _: ScenarioId, _: mpsc::Receiver<()>, _: &dyn Fn(ScenarioProgress)) -> Result<(), String> {
        Err(REFUSAL.to_owned())
    }

    fn schemas(&self, _: &str) -> RecordSchemas {
        RecordSchemas { registry: Ok(None), format: TopicFormat::default() }
    }

    fn adviser(&self) -> Adviser {
        Adviser::default()
    }

    fn connect(&self) -> Option<Connect> {
        None
    }

    fn migration(&self) -> Option<MigrationFeed> {
        None
    }
}
