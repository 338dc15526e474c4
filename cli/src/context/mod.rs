//! Everything that a command needs: its options, streams and configuration, and one part for each job.
//!
//! | job | state | methods |
//! |---|---|---|
//! | messages and questions | `Ui` | `messages`, `reports` |
//! | clients, which connect on first use | `Connections` | `connections` |
//! | the change in progress | `ChangeState` | [`open_change`], `change_output` |

pub(crate) mod alarm_exit;
mod change_output;
pub(crate) mod cluster_identity;
mod connect;
mod connection_hints;
mod connections;
pub mod dev_clusters;
mod events;
mod late_broker;
mod lost_quorum;
mod messages;
pub mod open_change;
mod optional_registry;
mod other_cluster;
pub mod program;
mod quota_warning;
mod reports;
pub(crate) mod review_dialog;
mod shared_stderr;
pub(crate) mod suggest;
pub(crate) mod taken_report;
pub(crate) mod unmatched;
pub mod warnings;

use kr_ops::reassign::throttle_alarm::ThrottleAlarm;

use self::connections::Connections;
use self::messages::Ui;
use self::open_change::ChangeState;
use self::program::Program;
use crate::args::GlobalArgs;
use crate::config::Config;
use crate::error::CliError;
use crate::output::ViewOptions;
use crate::output::hint::Target;
use crate::process::environment::Environment;
use crate::process::io::Io;

/// Environment of a command.
pub struct Context {
    /// Entry points of the program.
    pub program: Program,
    /// Global options.
    pub global: GlobalArgs,
    /// Configuration from defaults, files, environment and options.
    pub config: Config,
    /// Environment variables and directories.
    pub environment: Environment,
    /// Standard streams.
    pub io: Io,
    /// Output options.
    pub view: ViewOptions,
    /// Data directory with the snapshots, if `-c` has led to a dev cluster in another one.
    pub(crate) snapshot_root: Option<std::path::PathBuf>,
    pub(crate) ui: Ui,
    pub(crate) connections: Connections,
    pub(crate) change: ChangeState,
    pub(crate) watch: WatchState,
}

/// State that `--watch` shares with the rounds of its command.
#[derive(Default)]
pub(crate) struct WatchState {
    /// Items of the running round by name; `None` if the command is not watched.
    pub items: Option<Vec<(String, serde_json::Value)>>,
    /// Progress of reassignments in the earlier rounds.
    pub throttle_alarm: ThrottleAlarm,
}

impl Context {
    /// Creates the environment of a command.
    pub fn new(
        program: Program,
        global: GlobalArgs,
        config: Config,
        environment: Environment,
        mut io: Io,
    ) -> Self {
        Self {
            connections: Connections::new(&mut io, Target::of(&global, &config, &environment)),
            program,
            global,
            config,
            environment,
            io,
            view: ViewOptions::default(),
            snapshot_root: None,
            ui: Ui::default(),
            change: ChangeState::default(),
            watch: WatchState::default(),
        }
    }

    /// Reads the configuration again, after this command has changed it.
    pub(crate) fn reload_config(&mut self) -> Result<(), CliError> {
        self.config = self.config.reload(&self.global, &self.environment)?;
        Ok(())
    }
}
