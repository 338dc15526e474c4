//! Closes connections once per second that are idle, do not authenticate, or send a frame too slowly.

use std::rc::Rc;
use std::time::Duration;

use kr_node::Event;
use tokio::time::{MissedTickBehavior, interval};

use crate::limits::Limits;
use crate::net::channel::Channel;
use crate::net::hub::Hub;

/// Runs until the node ends. Time in which the node is paused does not count.
pub(crate) async fn run(hub: Rc<Hub>) {
    let mut second = interval(Duration::from_secs(1));
    second.set_missed_tick_behavior(MissedTickBehavior::Delay);
    second.tick().await;
    loop {
        second.tick().await;
        hub.seconds.set(hub.seconds.get() + 1);
        sweep(&hub);
    }
}

fn sweep(hub: &Hub) {
    let now = hub.seconds.get();
    let mut ended = Vec::new();
    for (conn, channel) in hub.conns.borrow().iter() {
        let allowed = hub.limits.login.as_secs();
        if channel.login.get().is_some_and(|login| now.saturating_sub(login.since) > allowed) {
            let cause = format!("the client did not authenticate within {allowed} s");
            hub.push(Event::LoginFailed { conn: *conn, cause });
            ended.push((*conn, channel.clone()));
        } else if channel.is_at_own_limit(hub) {
            // The node does not read from this connection, so a frame that makes no progress is not the sender's fault.
            channel.partial.set(channel.partial.get().map(|(_, bytes)| (now, bytes)));
            // A throttle time can last for days, and the client may have gone.
            if channel.is_muted() && is_overdue(channel, now, &hub.limits) {
                ended.push((*conn, channel.clone()));
            }
        } else if is_overdue(channel, now, &hub.limits) {
            ended.push((*conn, channel.clone()));
        }
    }
    for (conn, channel) in ended {
        hub.conns.borrow_mut().remove(&conn);
        channel.give_up();
        hub.push(Event::Closed { conn });
    }
}

fn is_overdue(channel: &Channel, now: u64, limits: &Limits) -> bool {
    let quiet = now.saturating_sub(channel.last_traffic.get());
    if !channel.may_idle && quiet >= limits.idle.as_secs().max(1) {
        return true;
    }
    channel.partial.get().is_some_and(|(since, bytes)| {
        let age = now.saturating_sub(since);
        age > limits.frame_grace.as_secs() && (bytes as u64) < age * Limits::FRAME_MIN_BYTES_PER_SECOND
    })
}
