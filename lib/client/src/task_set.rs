//! Set of concurrent tasks that share one task type.
//!
//! Tokio compiles its task code for each type of future and each scheduler, about 10 KB per place that spawns. A
//! [`TaskSet`] boxes futures and their results, so that this code exists once.

use std::any::Any;
use std::marker::PhantomData;

use tokio::task::{JoinError, JoinSet};

use crate::BoxFuture;

type AnyResult = Box<dyn Any + Send>;

/// Tasks with results of type `T`, like a [`JoinSet`]. Dropping the set aborts them.
#[derive(Debug)]
pub(crate) struct TaskSet<T> {
    tasks: JoinSet<AnyResult>,
    result: PhantomData<fn() -> T>,
}

impl<T: Send + 'static> TaskSet<T> {
    /// Creates an empty set.
    pub(crate) fn new() -> Self {
        Self { tasks: JoinSet::new(), result: PhantomData }
    }

    /// Returns the number of tasks whose result has not been taken.
    pub(crate) fn len(&self) -> usize {
        self.tasks.len()
    }

    /// Starts a task.
    pub(crate) fn spawn(&mut self, task: impl Future<Output = T> + Send + 'static) {
        spawn_boxed(&mut self.tasks, Box::pin(async move { Box::new(task.await) as AnyResult }));
    }

    /// Waits for the next task to end. Returns `None` if the set is empty. Cancelling the call loses no result.
    pub(crate) async fn join_next(&mut self) -> Option<Result<T, JoinError>> {
        let joined = self.tasks.join_next().await?;
        Some(joined.map(|result| *result.downcast().expect("all tasks of the set return this type")))
    }
}

impl<T: Send + 'static, F: Future<Output = T> + Send + 'static> FromIterator<F> for TaskSet<T> {
    fn from_iter<I: IntoIterator<Item = F>>(tasks: I) -> Self {
        let mut set = Self::new();
        for task in tasks {
            set.spawn(task);
        }
        set
    }
}

/// Has no type parameters, so that other crates do not compile the task code again.
fn spawn_boxed(tasks: &mut JoinSet<AnyResult>, task: BoxFuture<'static, AnyResult>) {
    tasks.spawn(task);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn finished_task_is_returned_while_another_one_runs() {
        let mut tasks = TaskSet::new();
        tasks.spawn(std::future::pending());
        tasks.spawn(async { "done".to_owned() });
        assert_eq!(tasks.join_next().await.unwrap().unwrap(), "done");
        assert_eq!(tasks.len(), 1);
    }
}
