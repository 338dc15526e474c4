//! Steps that repair a failed connector, for the commands and the diagnosis.

use kr_text::shell::{operand, operand_with};

use crate::connector::Summary;

/// Default of `max.poll.records`. A sink converts all records of a poll before it delivers the first.
const POLL_RECORDS: usize = 500;

impl Summary {
    /// Returns the steps that repair the failure, with commands in backticks.
    pub fn remedy(&self) -> Vec<String> {
        self.steps(format!("solve the cause; `kr connect describe {}` shows the trace", operand(&self.name)))
    }

    /// Like [`Summary::remedy`], for a reader who already sees the trace.
    pub fn remedy_below_trace(&self) -> Vec<String> {
        self.steps("solve the cause that the trace shows".to_owned())
    }

    fn steps(&self, solve_cause: String) -> Vec<String> {
        let name = operand(&self.name);
        let Some(group) = self.group.as_ref().filter(|_| self.has_unreadable_record) else {
            return vec![
                solve_cause,
                format!("run `kr connect restart {name}`, because Connect restarts no failed task"),
            ];
        };

        let topic = self.topics.first().map_or("TOPIC", String::as_str);
        vec![
            format!(
                "find the record that the converter cannot read: `kr group peek {}`, \
                 or before the first commit `kr consume {}`",
                operand_with(group, &format!("-B 0 -A {POLL_RECORDS}")),
                operand_with(topic, &format!("-n {POLL_RECORDS} -J"))
            ),
            "do not skip it by resetting offsets: the good records before it have not been delivered"
                .to_owned(),
            "if the records are valid, correct key.converter or value.converter in the connector's file"
                .to_owned(),
            format!(
                "otherwise send bad records to a dead-letter topic, by adding {}",
                self.dead_letter_settings()
            ),
            format!(
                "run `kr connect apply FILE`, then `kr connect restart {name}`; `kr connect describe -o json {name}` prints such a file"
            ),
        ]
    }

    fn dead_letter_settings(&self) -> String {
        let suffix = self.name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        // Connect asks for three replicas, which a small cluster lacks. -1 is the default of the brokers.
        format!(
            "errors.tolerance=all, errors.deadletterqueue.topic.name=dlq-{suffix}, \
             errors.deadletterqueue.topic.replication.factor=-1 and errors.deadletterqueue.context.headers.enable=true"
        )
    }
}
