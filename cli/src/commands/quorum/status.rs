//! `kr quorum status`: shows leader, epoch, high watermark, and the lag of every voter and observer.
//!
//! Times are measured by the leader's clock, so the clocks of other machines do not matter.

use kr_client::admin::{QuorumReplica, QuorumStatus};
use kr_health::FaultTolerance;
use kr_text::duration::{millis, show_duration};
use kr_text::list::comma_separated;

use crate::commands::prelude::*;
use crate::output::rows::node::quorum_role_cell;

declare!("quorum status", selects: Cluster, needs: []);

#[derive(Debug, Serialize, JsonSchema)]
struct Status {
    leader: Option<i32>,
    leader_epoch: Option<i32>,
    high_watermark: Option<i64>,
    /// The largest lag of a voter, in records; null if the lag of a voter is unknown.
    max_voter_lag: Option<i64>,
    replicas: Vec<Replica>,
    /// Voters whose lag is unknown, because they have not fetched from the active controller.
    unknown_lag_voters: Vec<i32>,
    /// Sentence about the voters that are silent or behind, if there are any.
    #[serde(skip)]
    problem: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Replica {
    node: i32,
    /// `leader`, `voter` or `observer`.
    role: &'static str,
    directory_id: Option<String>,
    log_end_offset: Option<i64>,
    lag: Option<i64>,
    /// Milliseconds since the last fetch, at the time of the leader's response.
    last_fetch_age_ms: Option<i64>,
    /// Milliseconds since the replica was last caught up, at the time of the leader's response.
    last_caught_up_age_ms: Option<i64>,
    /// Time of the last fetch, milliseconds since 1970 by the leader's clock.
    last_fetch_ms: Option<i64>,
    /// Time at which the replica was last caught up, milliseconds since 1970 by the leader's clock.
    last_caught_up_ms: Option<i64>,
}

impl Status {
    fn describe_lag(&self) -> String {
        let ids = comma_separated(&self.unknown_lag_voters);
        match (self.max_voter_lag, self.unknown_lag_voters.len()) {
            (Some(lag), _) => lag.to_string(),
            (None, 0) => "unknown".to_owned(),
            (None, 1) => format!("unknown: voter {ids} has not fetched from the active controller"),
            (None, _) => format!("unknown: voters {ids} have not fetched from the active controller"),
        }
    }
}

impl Item for Status {
    const KIND: &'static str = "kr.quorum.status/v1";

    fn write(items: &[Self], page: &mut Page) {
        for status in items {
            let number = |number: Option<i64>| number.map_or("-".to_owned(), |number| number.to_string());
            let fields = [
                ("Active controller", status.leader.map_or("none".to_owned(), |id| id.to_string())),
                ("Controller epoch", number(status.leader_epoch.map(i64::from))),
                ("High watermark", number(status.high_watermark)),
                ("Max voter lag", status.describe_lag()),
            ];
            page.fields(Vec::from_iter(
                fields.into_iter().chain(status.problem.clone().map(|problem| ("Problem", problem))),
            ));
            page.gap();
            page.table(&table(&status.replicas));
        }
    }

    fn name(&self) -> String {
        self.leader.map(|id| id.to_string()).unwrap_or_default()
    }
}

published!(Status, "quorum status");

fn table(replicas: &[Replica]) -> Table {
    Table::of_items(
        replicas,
        &[
            ("NODE", |row| Cell::number(row.node)),
            ("ROLE", |row| quorum_role_cell(Some(row.role))),
            ("END|LOG END OFFSET", |row| Cell::maybe(row.log_end_offset)),
            ("LAG", |row| Cell::maybe(row.lag)),
            ("LAST FETCH", |row| age_cell(row.last_fetch_age_ms)),
            ("CAUGHT UP", |row| age_cell(row.last_caught_up_age_ms)),
            ("DIRECTORY|DIRECTORY ID", |row| Cell::text_or_dash(row.directory_id.as_deref())),
        ],
    )
    .wide_only(&["DIRECTORY"])
}

/// Returns a cell with the time since an event.
fn age_cell(ms: Option<i64>) -> Cell {
    Cell::maybe(ms.map(|ms| format!("{} ago", show_duration(millis(ms)))))
}

/// Runs `kr quorum status`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let quorum = super::describe_quorum(&client).await?;
    context.show(&Report::of(vec![status(&quorum)]))
}

fn status(quorum: &QuorumStatus) -> Status {
    let rows = rows(quorum);
    let voters = &rows[..quorum.voters.len()];
    let lags: Option<Vec<i64>> = voters.iter().map(|voter| voter.lag).collect();
    let max_voter_lag = lags.and_then(|lags| lags.into_iter().max());
    let unknown_lag_voters =
        voters.iter().filter(|voter| voter.lag.is_none()).map(|voter| voter.node).collect();

    Status {
        leader: quorum.leader.map(|id| id.0),
        leader_epoch: quorum.leader_epoch.map(|epoch| epoch.0),
        high_watermark: quorum.high_watermark.map(|offset| offset.0),
        max_voter_lag,
        unknown_lag_voters,
        problem: describe_problem(&FaultTolerance::of(quorum, None)),
        replicas: rows,
    }
}

/// Returns the voters, then the observers.
fn rows(quorum: &QuorumStatus) -> Vec<Replica> {
    let leader = quorum.voters.iter().chain(&quorum.observers).find(|r| Some(r.id) == quorum.leader);
    let end = leader.and_then(|leader| leader.log_end_offset);
    let now = leader.and_then(|leader| leader.last_fetch_ms);
    let row = |replica: &QuorumReplica, role: &'static str| {
        let age = |then: Option<i64>| Some((now? - then?).max(0));
        Replica {
            node: replica.id.0,
            role: if Some(replica.id) == quorum.leader { "leader" } else { role },
            directory_id: replica.directory.map(|id| id.to_string()),
            log_end_offset: replica.log_end_offset.map(|offset| offset.0),
            lag: end.zip(replica.log_end_offset).map(|(end, own)| end - own),
            last_fetch_ms: replica.last_fetch_ms,
            last_caught_up_ms: replica.last_caught_up_ms,
            last_fetch_age_ms: age(replica.last_fetch_ms),
            last_caught_up_age_ms: age(replica.last_caught_up_ms),
        }
    };
    let voters = quorum.voters.iter().map(|replica| row(replica, "voter"));
    voters.chain(quorum.observers.iter().map(|replica| row(replica, "observer"))).collect()
}

fn describe_problem(tolerance: &FaultTolerance) -> Option<String> {
    let ids = comma_separated(&tolerance.lost);
    let voters = match tolerance.lost.len() {
        0 => return None,
        1 => format!("voter {ids} does"),
        _ => format!("voters {ids} do"),
    };
    Some(format!("{voters} not keep up ({}); see `kr doctor`", tolerance.describe()))
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, Offset};

    use super::*;

    /// Describes the lag of voters with these log end offsets, of which the first leads. An observer has never fetched.
    fn lag(ends: &[Option<i64>]) -> (Option<i64>, String) {
        let replica = |(id, end): (i32, &Option<i64>)| QuorumReplica {
            id: NodeId(id),
            directory: None,
            log_end_offset: end.map(Offset),
            last_fetch_ms: None,
            last_caught_up_ms: None,
        };
        let status = status(&QuorumStatus {
            leader: Some(NodeId(1)),
            leader_epoch: None,
            high_watermark: None,
            voters: (1..).zip(ends).map(replica).collect(),
            observers: vec![replica((9, &None))],
            nodes: Vec::new(),
        });
        (status.max_voter_lag, status.describe_lag())
    }

    #[test]
    fn lost_voter_is_named_with_its_effect() {
        let problem = |lost: &[i32]| {
            describe_problem(&FaultTolerance { voters: 3, lost: lost.iter().copied().map(NodeId).collect() })
        };
        assert_eq!(problem(&[]), None);
        assert_eq!(
            problem(&[3]).unwrap(),
            "voter 3 does not keep up (one more failure stops the quorum); see `kr doctor`"
        );
    }

    #[test]
    fn maximum_lag_is_unknown_if_that_of_one_voter_is() {
        assert_eq!(lag(&[Some(9), Some(9), Some(9)]), (Some(0), "0".to_owned()));
        assert_eq!(lag(&[Some(9), Some(2), Some(9)]), (Some(7), "7".to_owned()));

        let unknown = "unknown: voter 3 has not fetched from the active controller";
        assert_eq!(lag(&[Some(9), Some(9), None]), (None, unknown.to_owned()));
    }
}
