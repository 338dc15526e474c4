//! Warning that brokers throttle a command because of a quota. It is printed once, while the command still waits.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use kr_client::tap::{Exchange, Tap};
use kr_text::duration::show_duration;

use super::shared_stderr::SharedStderr;
use crate::output::escape::escape;
use crate::output::hint::Target;

/// Sum of throttle times from which the delay is noticeable.
const NOTICEABLE: Duration = Duration::from_secs(1);

/// Returns a listener for requests that prints the warning.
pub(super) fn listener(stderr: SharedStderr, target: Target) -> Tap {
    let sum = Mutex::new(Duration::ZERO);
    Tap::new(move |exchange| {
        let Some(time) = exchange.throttle else { return };
        let mut sum = sum.lock().unwrap_or_else(PoisonError::into_inner);
        let was_noticeable = *sum >= NOTICEABLE;
        *sum = sum.saturating_add(time);
        if !was_noticeable && *sum >= NOTICEABLE {
            stderr.print(&target.in_text(&warning(&exchange, time)));
        }
    })
}

fn warning(exchange: &Exchange, time: Duration) -> String {
    let quota = match exchange.name {
        "Produce" => "producer_byte_rate or request_percentage",
        "Fetch" | "ShareFetch" => "consumer_byte_rate or request_percentage",
        "CreateTopics" | "CreatePartitions" | "DeleteTopics" => {
            "controller_mutation_rate or request_percentage"
        }
        _ => "request_percentage",
    };
    format!(
        "warning: this client exceeds a quota, so {} throttles it for {}; waiting\n\
        hint: see {quota} in `kr quota list`\n",
        escape(&exchange.address.to_string()),
        show_duration(time),
    )
}
