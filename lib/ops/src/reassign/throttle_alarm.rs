//! Warns a user who waits for a reassignment that its throttle is too low. The rule is that of the diagnosis.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_collect::{NodeRequest, ThrottleWatch};
use kr_health::ThrottleShortfall;
use tokio::time::{Instant, timeout};

use crate::observer::{Event, Observer};

/// Time after which the warning is repeated.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// State between the checks of a running reassignment.
#[derive(Debug, Default)]
pub struct ThrottleAlarm {
    watch: ThrottleWatch,
    last_check: Option<Instant>,
    last_warning: Option<Instant>,
    shortfall: Option<ThrottleShortfall>,
}

impl ThrottleAlarm {
    /// Measures the throttles of these partitions if that is due, and returns the current verdict. The first call sends no
    /// request, so a short move costs nothing.
    pub async fn check(
        &mut self,
        client: &Client,
        partitions: impl Iterator<Item = &TopicPartition>,
    ) -> Option<&ThrottleShortfall> {
        if self.last_check.get_or_insert_with(Instant::now).elapsed() < ThrottleWatch::INTERVAL {
            return self.shortfall.as_ref();
        }

        let topics: BTreeSet<String> = partitions.map(|name| name.topic.to_string()).collect();
        let request = NodeRequest {
            configs_of: client.view().brokers().map(|broker| broker.id).collect(),
            lagging_topics: topics.into_iter().collect(),
            throttles: Some(self.watch.clone()),
            ..NodeRequest::default()
        };
        let answer = timeout(client.patience(ThrottleWatch::INTERVAL), Box::pin(request.send(client))).await;

        self.last_check = Some(Instant::now());
        self.shortfall = answer.ok().and_then(|(nodes, _)| nodes.throttle_shortfall);
        self.shortfall.as_ref()
    }

    /// Ends the progress, whose remaining time would be wrong, and warns of the shortfall once a minute.
    pub(crate) fn warn(&mut self, observer: &mut dyn Observer) {
        let Some(shortfall) = &self.shortfall else { return };
        observer.notify(Event::ProgressEnded);
        if self.last_warning.is_some_and(|time| time.elapsed() < WARNING_INTERVAL) {
            return;
        }

        self.last_warning = Some(Instant::now());
        observer.warn(format!("{}; {}", shortfall.title(), shortfall.evidence()));
        for step in shortfall.advice() {
            observer.notify(Event::Hint(step));
        }
    }
}
