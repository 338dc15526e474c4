//! Warning that brokers throttle a command because of a quota. It is printed once, while the command still waits.

use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_client::tap::{Exchange, Tap};
use kr_text::duration::show_duration;

use crate::output::escape::escape;
use crate::output::hint::Target;
use crate::process::io::Io;

/// Sum of throttle times from which the delay is noticeable.
const NOTICEABLE: Duration = Duration::from_secs(1);

/// Standard error, shared between a command and the listener of its requests.
#[derive(Clone)]
struct SharedStderr(Arc<Mutex<Box<dyn Write + Send>>>);

impl Write for SharedStderr {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        locked(&self.0).write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        locked(&self.0).flush()
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns a listener for requests that prints the warning to the standard error of `io`.
pub(super) fn listener(io: &mut Io, target: Target) -> Tap {
    let stderr = SharedStderr(Arc::new(Mutex::new(std::mem::replace(&mut io.stderr, Box::new(io::sink())))));
    io.stderr = Box::new(stderr.clone());
    let sum = Mutex::new(Duration::ZERO);
    Tap::new(move |exchange| {
        let Some(time) = exchange.throttle else { return };
        let mut sum = locked(&sum);
        let was_noticeable = *sum >= NOTICEABLE;
        *sum = sum.saturating_add(time);
        if !was_noticeable && *sum >= NOTICEABLE {
            // There is nowhere left to report a failure of this stream.
            let _ = stderr.clone().write_all(target.in_text(&warning(&exchange, time)).as_bytes());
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
