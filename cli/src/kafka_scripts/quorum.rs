//! `kafka-metadata-quorum describe`: the status of the quorum, or the progress of each replica.

use std::time::{SystemTime, UNIX_EPOCH};

use kr_client::admin::{QuorumReplica, QuorumStatus};

use super::call::{Call, ScriptError};
use super::cluster::cluster_id;
use crate::error::CliError;

pub(super) const OPTIONS: &str =
    "bootstrap-server= bootstrap-controller= command-config= status replication human-readable";
pub(super) const COMMANDS: &[&str] = &["describe"];

const TITLES: [&str; 7] =
    ["NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp", "LastCaughtUpTimestamp", "Status"];

/// Runs `kafka-metadata-quorum`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    call.options.subcommand(COMMANDS)?;
    let shows_status = call.options.action("status replication")? == "status";
    let shows_ages = !shows_status && call.options.flag("human-readable");
    call.connect().await?;

    let quorum = call.context.client().await?.describe_quorum().await?;
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
    let leader =
        leader.ok_or_else(|| CliError::failed("the leader of the quorum is not among its voters"))?;
    let lines = if shows_status {
        status(&cluster_id(call).await?, &quorum, leader)
    } else {
        replication(&quorum, leader, shows_ages.then(now_ms))
    };
    lines.iter().try_for_each(|line| call.print_escaped(line))
}

fn now_ms() -> i64 {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(elapsed.as_millis()).unwrap_or(i64::MAX)
}

/// Returns the log end offset. As in Kafka's tool, an unknown one is -1, so a replica that has never fetched lacks the whole log.
fn log_end(replica: &QuorumReplica) -> i64 {
    replica.log_end_offset.map_or(-1, |offset| offset.0)
}

fn lag(replica: &QuorumReplica, leader: &QuorumReplica) -> i64 {
    log_end(leader).saturating_sub(log_end(replica))
}

/// Returns the lines of `--status`.
fn status(cluster_id: &str, quorum: &QuorumStatus, leader: &QuorumReplica) -> Vec<String> {
    let behind = quorum.voters.iter().filter(|voter| lag(voter, leader) > 0);
    let slowest = behind.min_by_key(|voter| log_end(voter));
    let lag_ms = slowest.map_or(0, |voter| {
        leader.last_caught_up_ms.zip(voter.last_caught_up_ms).map_or(-1, |(now, then)| now - then)
    });
    let listed = |replicas: &[QuorumReplica]| {
        let objects: Vec<String> = replicas.iter().map(|replica| replica_object(quorum, replica)).collect();
        format!("[{}]", objects.join(", "))
    };

    let fields = [
        ("ClusterId:", cluster_id.to_owned()),
        ("LeaderId:", leader.id.to_string()),
        ("LeaderEpoch:", quorum.leader_epoch.map_or(-1, |epoch| epoch.0).to_string()),
        ("HighWatermark:", quorum.high_watermark.map_or(-1, |offset| offset.0).to_string()),
        ("MaxFollowerLag:", slowest.map_or(0, |voter| lag(voter, leader)).to_string()),
        ("MaxFollowerLagTimeMs:", lag_ms.to_string()),
        ("CurrentVoters:", listed(&quorum.voters)),
        ("CurrentObservers:", listed(&quorum.observers)),
    ];
    fields.iter().map(|(label, value)| format!("{label:24}{value}")).collect()
}

/// Formats a replica as JSON, without the fields that the leader has not reported.
fn replica_object(quorum: &QuorumStatus, replica: &QuorumReplica) -> String {
    let listeners = quorum.nodes.iter().filter(|node| node.id == replica.id).flat_map(|node| &node.listeners);
    let endpoints: Vec<String> = listeners.map(|(name, address)| format!("\"{name}://{address}\"")).collect();

    let mut fields = vec![format!("\"id\": {}", replica.id)];
    fields.extend(replica.directory.map(|id| format!("\"directoryId\": \"{id}\"")));
    if !endpoints.is_empty() {
        fields.push(format!("\"endpoints\": [{}]", endpoints.join(", ")));
    }
    format!("{{{}}}", fields.join(", "))
}

/// Returns the lines of `--replication`. With `now_ms`, times are shown as ages.
fn replication(quorum: &QuorumStatus, leader: &QuorumReplica, now_ms: Option<i64>) -> Vec<String> {
    let time = |ms: Option<i64>| match (ms, now_ms) {
        (None, _) => "-1".to_owned(),
        (Some(ms), None) => ms.to_string(),
        // The clock of the leader may be ahead of ours.
        (Some(ms), Some(now)) => format!("{} ms ago", (now - ms).max(0)),
    };
    let row = |replica: &QuorumReplica, role: &str| {
        [
            replica.id.to_string(),
            replica.directory.unwrap_or_default().to_string(),
            log_end(replica).to_string(),
            lag(replica, leader).to_string(),
            time(replica.last_fetch_ms),
            time(replica.last_caught_up_ms),
            role.to_owned(),
        ]
    };

    let mut rows = vec![TITLES.map(str::to_owned), row(leader, "Leader")];
    rows.extend(
        quorum.voters.iter().filter(|voter| voter.id != leader.id).map(|voter| row(voter, "Follower")),
    );
    rows.extend(quorum.observers.iter().map(|observer| row(observer, "Observer")));

    let widths: Vec<usize> = (0..TITLES.len())
        .map(|column| rows.iter().map(|row| row[column].len()).fold(0, usize::max))
        .collect();
    let line = |row: &[String; 7]| {
        let cells: Vec<String> =
            row.iter().zip(&widths).map(|(text, &width)| format!("{text:width$}")).collect();
        cells.join("\t") + "\t"
    };
    rows.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{DirectoryId, NodeId, Offset};

    use super::*;

    /// Voter 1 has never fetched, voter 2 leads, and observer 4 is behind.
    fn quorum() -> QuorumStatus {
        let replica = |id, end: Option<i64>, ms| QuorumReplica {
            id: NodeId(id),
            directory: (id == 4).then_some(DirectoryId::UNASSIGNED),
            log_end_offset: end.map(Offset),
            last_fetch_ms: ms,
            last_caught_up_ms: ms,
        };
        QuorumStatus {
            leader: Some(NodeId(2)),
            leader_epoch: None,
            high_watermark: None,
            voters: vec![replica(1, None, None), replica(2, Some(10), Some(900))],
            observers: vec![replica(4, Some(7), Some(500))],
            nodes: Vec::new(),
        }
    }

    #[test]
    fn replication_starts_with_the_leader_and_shows_no_negative_age() {
        let quorum = quorum();
        let lines = replication(&quorum, &quorum.voters[1], Some(800));
        let rows: Vec<String> =
            lines.iter().map(|line| line.split('\t').map(str::trim).collect::<Vec<_>>().join("|")).collect();
        assert_eq!(
            rows[1..],
            [
                "2|AAAAAAAAAAAAAAAAAAAAAA|10|0|0 ms ago|0 ms ago|Leader|",
                "1|AAAAAAAAAAAAAAAAAAAAAA|-1|11|-1|-1|Follower|",
                "4|AAAAAAAAAAAAAAAAAAAAAQ|7|3|300 ms ago|300 ms ago|Observer|",
            ]
        );
    }

    #[test]
    fn status_has_the_lag_of_voters_and_only_known_directories() {
        let quorum = quorum();
        assert_eq!(
            status("abc", &quorum, &quorum.voters[1])[4..],
            [
                "MaxFollowerLag:         11",
                "MaxFollowerLagTimeMs:   -1",
                r#"CurrentVoters:          [{"id": 1}, {"id": 2}]"#,
                r#"CurrentObservers:       [{"id": 4, "directoryId": "AAAAAAAAAAAAAAAAAAAAAQ"}]"#,
            ]
        );
    }
}
