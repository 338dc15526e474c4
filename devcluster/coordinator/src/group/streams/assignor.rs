//! Sticky assignor of streams groups: balances tasks over processes and members, and keeps tasks where they are. Kafka:
//! `StickyTaskAssignor`.
//!
//! An active task stays with its member, or moves to a member that has a standby task for it, as long as the member has
//! fewer tasks than the average. All other tasks go to the process with the fewest tasks per member. Two tasks with the
//! same state never run in the same process.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::ids::PartitionId;

use super::tasks::{AssignedTasks, TaskId, Tasks};

/// Member that takes part in an assignment.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub(crate) id: Arc<str>,
    pub(crate) process: String,
    /// Tasks that the member has now.
    pub(crate) assigned: AssignedTasks,
    /// Sum of the changelog offsets that the member has on disk, by task.
    pub(crate) offsets: BTreeMap<TaskId, i64>,
}

/// Subtopology whose tasks are assigned.
#[derive(Clone, Debug)]
pub(crate) struct SubtopologyTasks {
    pub(crate) id: Arc<str>,
    pub(crate) count: i32,
    pub(crate) is_stateful: bool,
}

/// Assigns every task to one active member, and to as many standby members as there are processes for, up to
/// `standby_replicas`.
pub(crate) fn assign(
    members: &[Candidate],
    subtopologies: &[SubtopologyTasks],
    standby_replicas: usize,
) -> BTreeMap<Arc<str>, Tasks> {
    let mut balance = Balance::new(members);
    let active: Vec<TaskId> = subtopologies.iter().flat_map(tasks).collect();
    let stateful: Vec<TaskId> = subtopologies.iter().filter(|s| s.is_stateful).flat_map(tasks).collect();
    let total = active.len() + stateful.len() * standby_replicas;
    let mut quotas =
        Quotas { active: Quota::new(active.len(), members.len()), total: Quota::new(total, members.len()) };
    balance.assign_active(active, &mut quotas);
    balance.assign_standby(stateful, standby_replicas, &mut quotas);
    members.iter().zip(balance.assigned).map(|(member, tasks)| (member.id.clone(), tasks)).collect_map()
}

fn tasks(subtopology: &SubtopologyTasks) -> impl Iterator<Item = TaskId> + use<> {
    let id = subtopology.id.clone();
    (0..subtopology.count).map(move |at| TaskId { subtopology: id.clone(), partition: PartitionId(at) })
}

/// Number of tasks that each of the remaining members should get.
struct Quota {
    tasks: usize,
    members: usize,
    per_member: usize,
}

impl Quota {
    fn new(tasks: usize, members: usize) -> Self {
        Self { tasks, members, per_member: tasks.div_ceil(members.max(1)) }
    }

    /// Records that a member now has `count` tasks. If that fills its quota, recomputes the quota of the others.
    fn record_load(&mut self, count: usize) {
        if count == self.per_member && self.members > 0 {
            *self = Self::new(self.tasks.saturating_sub(count), self.members - 1);
            if self.members == 0 {
                self.per_member = 0;
            }
        }
    }
}

struct Quotas {
    active: Quota,
    total: Quota,
}

impl Quotas {
    fn record_load(&mut self, count: usize) {
        self.active.record_load(count);
        self.total.record_load(count);
    }
}

/// Process of an application, with its members and their tasks.
#[derive(Default)]
struct Process {
    members: Vec<usize>,
    tasks: BTreeSet<TaskId>,
}

impl Process {
    fn load(&self) -> f64 {
        self.tasks.len() as f64 / self.members.len() as f64
    }
}

/// Assignment under construction. Members are identified by their index.
struct Balance {
    assigned: Vec<Tasks>,
    process_of: Vec<usize>,
    processes: Vec<Process>,
    previous_active: BTreeMap<TaskId, usize>,
    /// Members that have state of a task: those with a standby task first, then by offset.
    previous_standby: BTreeMap<TaskId, Vec<usize>>,
}

impl Balance {
    fn new(members: &[Candidate]) -> Self {
        let names: BTreeSet<&str> = members.iter().map(|member| member.process.as_str()).collect();
        let names: Vec<&str> = names.into_iter().collect();
        let mut processes: Vec<Process> = names.iter().map(|_| Process::default()).collect();
        let mut process_of = Vec::new();
        let mut previous_active = BTreeMap::new();
        let mut with_state = BTreeMap::<TaskId, Vec<(bool, Reverse<i64>, usize)>>::new();
        for (index, member) in members.iter().enumerate() {
            let process = names.partition_point(|name| *name < member.process.as_str());
            processes[process].members.push(index);
            process_of.push(process);
            previous_active.extend(member.assigned.active.keys().map(|task| (task.clone(), index)));
            for task in &member.assigned.standby {
                let offset = member.offsets.get(task).copied().unwrap_or(0);
                with_state.entry(task.clone()).or_default().push((false, Reverse(offset), index));
            }
            for (task, offset) in &member.offsets {
                if !member.assigned.standby.contains(task) {
                    with_state.entry(task.clone()).or_default().push((true, Reverse(*offset), index));
                }
            }
        }
        let ranked = |(task, mut members): (TaskId, Vec<(bool, Reverse<i64>, usize)>)| {
            members.sort();
            (task, members.into_iter().map(|(_, _, index)| index).collect())
        };
        let previous_standby = with_state.into_iter().map(ranked).collect_map();
        let assigned = members.iter().map(|_| Tasks::default()).collect();
        Self { assigned, process_of, processes, previous_active, previous_standby }
    }

    fn count(&self, member: usize) -> usize {
        self.assigned[member].active.len() + self.assigned[member].standby.len()
    }

    fn has_task(&self, member: usize, task: &TaskId) -> bool {
        self.processes[self.process_of[member]].tasks.contains(task)
    }

    fn assign(&mut self, member: usize, task: &TaskId, is_active: bool, quotas: &mut Quotas) {
        self.processes[self.process_of[member]].tasks.insert(task.clone());
        let tasks = &mut self.assigned[member];
        let tasks = if is_active { &mut tasks.active } else { &mut tasks.standby };
        tasks.insert(task.clone());
        quotas.record_load(self.count(member));
    }

    fn assign_active(&mut self, mut tasks: Vec<TaskId>, quotas: &mut Quotas) {
        tasks.sort_by(|a, b| (a.partition, &a.subtopology).cmp(&(b.partition, &b.subtopology)));
        let has_room =
            |balance: &Self, member: usize, quotas: &Quotas| balance.count(member) < quotas.active.per_member;
        tasks.retain(|task| {
            let member = self.previous_active.get(task).copied();
            let Some(member) = member.filter(|member| has_room(self, *member, quotas)) else { return true };
            self.assign(member, task, true, quotas);
            false
        });
        tasks.retain(|task| {
            let member = self.least_loaded_with_state(task, false);
            let Some(member) = member.filter(|member| has_room(self, *member, quotas)) else { return true };
            self.assign(member, task, true, quotas);
            false
        });
        tasks.sort();
        for task in &tasks {
            if let Some(member) = self.least_loaded_member(task) {
                self.assign(member, task, true, quotas);
            }
        }
    }

    fn assign_standby(&mut self, mut tasks: Vec<TaskId>, replicas: usize, quotas: &mut Quotas) {
        tasks.sort_by(|a, b| (b.partition, &b.subtopology).cmp(&(a.partition, &a.subtopology)));
        let mut rest = Vec::new();
        for task in tasks {
            let mut placed = 0;
            while placed < replicas {
                let has_room = |member: &usize| self.count(*member) < quotas.total.per_member;
                let before = self.previous_active.get(&task).copied();
                let before = before.filter(|member| !self.has_task(*member, &task) && has_room(member));
                let with_state = || self.least_loaded_with_state(&task, true).filter(has_room);
                let Some(member) = before.or_else(with_state) else { break };
                self.assign(member, &task, false, quotas);
                placed += 1;
            }
            rest.push((task, replicas - placed));
        }
        rest.sort();
        for (task, missing) in rest.iter().rev() {
            for _ in 0..*missing {
                let Some(member) = self.least_loaded_member(task) else { break };
                self.assign(member, task, false, quotas);
            }
        }
    }

    /// Returns the first member with state of a task, unless another one has both a lower member load and a lower
    /// process load.
    fn least_loaded_with_state(&self, task: &TaskId, in_other_process: bool) -> Option<usize> {
        let mut best: Option<(usize, f64, usize)> = None;
        for &member in self.previous_standby.get(task)? {
            if in_other_process && self.has_task(member, task) {
                continue;
            }
            let load = self.processes[self.process_of[member]].load();
            let count = self.count(member);
            if best.is_none_or(|(_, best_load, best_count)| load < best_load && count < best_count) {
                best = Some((member, load, count));
            }
        }
        best.map(|(member, ..)| member)
    }

    /// The member with the fewest tasks, in the process with the lowest load among those without the task.
    fn least_loaded_member(&self, task: &TaskId) -> Option<usize> {
        let without = self.processes.iter().filter(|process| !process.tasks.contains(task));
        let process = without.min_by(|a, b| a.load().total_cmp(&b.load()))?;
        process.members.iter().copied().min_by_key(|member| self.count(*member))
    }
}
