//! A replication throttle that is too low for a reassignment, in the words that all commands use.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_text::count::counted;
use kr_text::duration::show_seconds;
use kr_text::list::comma_separated;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

/// Maximum number of brokers that get their own command in the advice.
const COMMANDS_MAX: usize = 4;

/// New replicas that fall behind, with the measurement of the most overloaded throttle. Rates are bytes per second.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThrottleShortfall {
    /// Partitions whose new replicas depend on an overloaded throttle.
    pub partitions: BTreeSet<TopicPartition>,
    /// Broker with the most overloaded throttle.
    pub broker: NodeId,
    /// Rate of that throttle.
    pub rate: u64,
    /// Rate that it needs only to replicate new records.
    pub needed_rate: u64,
    /// Duration of the measurement.
    pub seconds: u64,
    /// Rate that is enough for all brokers: a power of two, and at least 1 KiB.
    pub advised_rate: u64,
    /// Configs of each broker that need the advised rate.
    pub to_raise: BTreeMap<NodeId, Vec<String>>,
}

impl ThrottleShortfall {
    /// Returns a short statement of the problem.
    pub fn title(&self) -> String {
        let moved = match self.partitions.first() {
            Some(only) if self.partitions.len() == 1 => only.to_string(),
            _ => counted(self.partitions.len(), "partition"),
        };
        format!("the reassignment of {moved} falls behind: its throttle is too low for the writes")
    }

    /// Describes the measurement.
    pub fn evidence(&self) -> String {
        format!(
            "broker {} is throttled to {}/s, but replicating the writes of the last {} needs {}/s",
            self.broker,
            human_bytes(self.rate),
            show_seconds(Duration::from_secs(self.seconds)),
            human_bytes(self.needed_rate)
        )
    }

    /// Returns the two ways to raise the throttle: with the plan, and without it.
    pub fn advice(&self) -> [String; 2] {
        let rate = match self.advised_rate / 1024 {
            kib @ ..1024 => format!("{kib}KiB/s"),
            kib => format!("{}MiB/s", kib / 1024),
        };

        let listed = self.to_raise.iter().take(COMMANDS_MAX);
        let mut commands: Vec<String> = listed.map(|(id, keys)| self.config_command(*id, keys)).collect();
        if self.to_raise.len() > COMMANDS_MAX {
            let others = comma_separated(self.to_raise.keys().skip(COMMANDS_MAX));
            commands.push(format!("and the leader and follower rates of brokers {others}"));
        }

        [
            format!(
                "interrupt the run, and repeat it with a higher rate: `kr reassign run FILE --throttle {rate}`"
            ),
            format!(
                "or set the rates yourself: {}; after the move, run `kr throttle clear --stale`",
                commands.join(", ")
            ),
        ]
    }

    fn config_command(&self, broker: NodeId, keys: &[String]) -> String {
        let pairs: Vec<String> = keys.iter().map(|key| format!("{key}={}", self.advised_rate)).collect();
        format!("`kr broker config set {broker} {}`", pairs.join(" "))
    }
}
