//! Checks that groups have no members before they are changed, so that an error can name the active members. The
//! coordinator checks this again.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::admin::{GroupDescription, GroupType};
use kr_client::{Client, ErrorCode};
use tokio::time::Instant;

use crate::error::Kind;
use crate::report::Failure;

/// Interval between checks while waiting for a group.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Maximum number of members in an error message.
const MEMBERS_NAMED: usize = 5;

/// Group that may be changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeableGroup {
    /// Type of the group, or the type that a new group would get.
    pub group_type: GroupType,
    /// State of the group; absent if it does not exist.
    pub state: Option<String>,
}

impl ChangeableGroup {
    /// Makes a new group a share group if its offsets come from one. Share consumers cannot join any other group, whereas
    /// all other members can take over a classic one.
    pub fn inherit_type(&mut self, source: GroupType) {
        if self.state.is_none() && source == GroupType::Share {
            self.group_type = GroupType::Share;
        }
    }
}

/// Returns the groups that may be changed. Groups with members and those that cannot be described are among the
/// failures. `verb` names the change in a refusal. With `max_wait`, waits for members to leave.
pub async fn find_changeable_groups(
    client: &Client,
    groups: &[String],
    verb: &str,
    max_wait: Option<Duration>,
) -> (BTreeMap<String, ChangeableGroup>, Vec<Failure>) {
    let began = Instant::now();
    let mut changeable = BTreeMap::new();
    let mut failures = Vec::new();
    let mut pending = groups.to_vec();

    loop {
        let mut active: Vec<GroupDescription> = Vec::new();
        // The rights are checked now only to save a round trip later.
        let (described, _) = tokio::join!(client.describe_groups(&pending), client.check_rights_to_offsets());
        for (id, outcome) in described {
            match outcome {
                Ok(group) if is_active(&group) => active.push(group),
                Ok(group) => {
                    let found = ChangeableGroup { group_type: group.group_type, state: Some(group.state) };
                    changeable.insert(id, found);
                }
                Err(error) if error.code() == Some(ErrorCode::GROUP_ID_NOT_FOUND) => {
                    changeable.insert(id, ChangeableGroup { group_type: GroupType::Classic, state: None });
                }
                Err(error) => failures.push(Failure::of(id, &error)),
            }
        }

        let waits = max_wait.is_some_and(|max_wait| began.elapsed() < max_wait);
        if active.is_empty() || !waits {
            failures.extend(active.iter().map(|group| refusal(group, verb, max_wait)));
            return (changeable, failures);
        }

        pending = active.into_iter().map(|group| group.id).collect();
        tokio::time::sleep(POLL_INTERVAL).await;
        // The wait does not count against the deadline of the command.
        client.options().deadline.extend(POLL_INTERVAL);
    }
}

/// Adapts a failure of [`find_changeable_groups`] to a command without `--wait-empty`.
pub fn without_wait_hint(failure: Failure) -> Failure {
    let is_active = failure.code == Some(ErrorCode::NON_EMPTY_GROUP.0);
    if is_active { failure.hint("stop its members first") } else { failure }
}

/// Returns true if the group has members or members are joining.
fn is_active(group: &GroupDescription) -> bool {
    !group.members.is_empty() || !matches!(group.state.as_str(), "Empty" | "Dead")
}

fn refusal(group: &GroupDescription, verb: &str, waited: Option<Duration>) -> Failure {
    let count = group.members.len();
    let members = if count == 1 { "1 member is".to_owned() } else { format!("{count} members are") };
    let named = group.members.iter().take(MEMBERS_NAMED).map(|member| {
        let name = member.instance_id.as_ref().unwrap_or(&member.client_id);
        format!("{name} at {}", member.host)
    });
    let mut names: Vec<String> = named.collect();
    if count > MEMBERS_NAMED {
        names.push(format!("{} more", count - MEMBERS_NAMED));
    }
    let who = if names.is_empty() { String::new() } else { format!(": {}", names.join(", ")) };
    let id = &group.id;
    let state = &group.state;
    let still = if waited.is_some() { "still " } else { "" };
    Failure {
        code: Some(ErrorCode::NON_EMPTY_GROUP.0),
        name: ErrorCode::NON_EMPTY_GROUP.name().to_owned(),
        message: format!("cannot {verb} group \"{id}\": it is {still}{state}, {members} active{who}"),
        target: id.clone(),
        hint: Some("stop its members first, or wait for them to leave with --wait-empty 5m".to_owned()),
        kind: if waited.is_some() { Kind::Condition } else { Kind::Refused },
        unknown: None,
        may_have_succeeded: false,
    }
}
