//! Tasks of a member in a Kafka Streams group (KIP-1071).

use kr_client::admin::{StreamsMemberTasks, TaskId, Tasks};

use super::Description;
use crate::commands::prelude::*;

/// Tasks of a Kafka Streams member.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct MemberTasks {
    /// Identity of its process, which may have several members.
    process_id: String,
    /// Address for interactive queries (`application.server`).
    endpoint: Option<String>,
    /// Epoch of the topology it runs.
    topology_epoch: i32,
    current: TaskSet,
    target: TaskSet,
}

/// Tasks by role, each as SUBTOPOLOGY_PARTITION.
#[derive(Debug, Serialize, JsonSchema)]
struct TaskSet {
    /// Processed.
    active: Vec<String>,
    /// Tasks for which the member keeps a copy of the state.
    standby: Vec<String>,
    /// Tasks whose state the member restores in order to run them later.
    warmup: Vec<String>,
}

impl MemberTasks {
    pub(super) fn of(tasks: StreamsMemberTasks) -> Self {
        Self {
            process_id: tasks.process_id,
            endpoint: tasks.endpoint,
            topology_epoch: tasks.topology_epoch,
            current: TaskSet::of(&tasks.current),
            target: TaskSet::of(&tasks.target),
        }
    }
}

impl TaskSet {
    fn of(tasks: &Tasks) -> Self {
        let names = |ids: &[TaskId]| ids.iter().map(TaskId::to_string).collect();
        Self { active: names(&tasks.active), standby: names(&tasks.standby), warmup: names(&tasks.warmup) }
    }
}

/// Returns a table with the tasks of all members.
pub(super) fn table(group: &Description) -> Table {
    let rows = group.members.iter().filter_map(|member| Some((member, member.tasks.as_ref()?)));
    Table::of_items(
        &rows.collect::<Vec<_>>(),
        &[
            ("MEMBER", |(member, _)| Cell::text(&member.member_id)),
            ("CLIENT ID", |(member, _)| Cell::text(&member.client_id)),
            ("PROCESS", |(_, tasks)| Cell::text(&tasks.process_id)),
            ("EPOCH", |(member, _)| Cell::maybe(member.epoch)),
            ("ACTIVE", |(_, tasks)| Cell::list(&tasks.current.active)),
            ("STANDBY", |(_, tasks)| Cell::list(&tasks.current.standby)),
            ("WARM-UP", |(_, tasks)| Cell::list(&tasks.current.warmup)),
            ("TARGET ACTIVE", |(_, tasks)| Cell::list(&tasks.target.active)),
        ],
    )
}
