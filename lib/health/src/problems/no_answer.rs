//! No broker answers, or the login fails.

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;

pub(super) const PROBLEM: Problem = Problem::of_cluster(10, &[]);

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    let why = facts.no_answer.clone()?;
    let cause = if facts.is_login_failed {
        Cause::new(CauseKind::LoginFailed, "cluster", "cannot authenticate")
    } else {
        Cause::new(CauseKind::NoAnswer, "cluster", "no broker answers")
    };
    Some(cause.error().because([why]).then("test the connection: `kr context doctor`"))
}
