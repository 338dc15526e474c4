//! Usual view of `kr doctor`: turns its causes and findings into an answer.

use kr_health::Checked;
use kr_health::checks::Finding;
use kr_ops::facts::Reading;
use kr_text::list::comma_separated;

use super::{Diagnosis, DoctorArgs, explains};
use crate::commands::prelude::*;
use crate::context::alarm_exit::{ExitCondition, FailOn};
use crate::context::warnings::has_incomplete_data;
use crate::output::answer::{Answer, sentence};
use crate::output::diagnosis::{DiagnosisAnswer, DiagnosisDetail, DiagnosisEntry, Examined};

impl Diagnosis {
    /// Returns the answer. It calls the cluster healthy only if all checks have run with all their data.
    pub(super) fn answer(
        &self,
        args: &DoctorArgs,
        reading: &Reading,
        client: &Client,
        context: &mut Context,
    ) -> Answer {
        let is_selection = !args.only.is_empty();
        let is_of_quorum = client.options().controllers && !is_selection;
        let mut examined = Examined::from_reading(reading);
        if is_selection
            || is_of_quorum
            || (examined.checked == Checked::Cluster && has_incomplete_data(context))
        {
            examined.checked = Checked::Part;
        }
        let shows_all = args.all || is_selection || context.wants_details();
        let object = if is_selection {
            "the selected checks"
        } else if is_of_quorum {
            "the quorum"
        } else {
            "the cluster"
        };

        let result = DiagnosisAnswer {
            object: object.to_owned(),
            examined,
            causes: &self.causes,
            entries: self.entries(args.fail_on, shows_all),
            detail: if shows_all { DiagnosisDetail::Full } else { DiagnosisDetail::WithoutNotes("--all") },
            needs: &self.needs,
            gaps: &reading.gaps,
            excused: &reading.excused,
            ignored: self.ignored.as_deref(),
        };
        let needs_attention = result.needs_attention();
        let mut answer = result.into_answer();

        if let ExitCondition::Met(reason) = self.exit_condition(args.fail_on)
            && !self.has_failing_entry(args.fail_on)
        {
            answer.remarks.insert(0, sentence(&reason));
        }
        if is_of_quorum {
            answer.not_checked.push("brokers, topics and groups (connect to a broker with -b)".to_owned());
        }
        if context.wants_details() && !self.skipped.is_empty() {
            answer.remarks.push(format!("Skipped or incomplete checks: {}", comma_separated(&self.skipped)));
        }

        let only = if is_selection { format!(" --only {}", args.only.join(",")) } else { String::new() };
        if needs_attention {
            answer.next = Some(format!("follow the advice above, then run `kr doctor{only}` again."));
        } else if !reading.gaps.failures(&self.needs).is_empty() {
            answer.next = Some(format!("resolve the read errors, then run `kr doctor{only}` again."));
        }
        answer
    }

    /// Returns true if the severity of an entry shows why the command fails. A cause can be milder than its findings.
    fn has_failing_entry(&self, fail_on: FailOn) -> bool {
        self.causes.iter().any(|cause| fail_on.rejects(cause.severity))
            || self.unexplained().iter().any(|finding| fail_on.rejects(finding.severity()))
    }

    fn unexplained(&self) -> Vec<&Finding> {
        self.findings
            .iter()
            .filter(|finding| !self.causes.iter().any(|cause| explains(cause, finding)))
            .collect()
    }

    /// Returns the causes, and then the other findings by check. A note that makes the command fail needs attention.
    fn entries(&self, fail_on: FailOn, lists_findings: bool) -> Vec<DiagnosisEntry> {
        let mut entries = Vec::new();
        for cause in &self.causes {
            let mut entry = DiagnosisEntry::from_cause(cause);
            entry.needs_attention |= fail_on.rejects(cause.severity);
            for finding in self.findings.iter().filter(|finding| explains(cause, finding)) {
                entry.needs_attention |= fail_on.rejects(finding.severity());
                if lists_findings {
                    let Finding { check, symptom, .. } = finding;
                    // The findings about a group repeat the evidence of their cause.
                    let seen = if cause.kind.is_of_group() {
                        String::new()
                    } else {
                        format!(" ({})", symptom.evidence)
                    };
                    entry
                        .evidence
                        .push(format!("{}: {}{seen}  [{}]", symptom.subject, check.title, check.id));
                }
            }
            entries.push(entry);
        }

        let unexplained = self.unexplained();
        for alike in unexplained
            .chunk_by(|one, other| one.check.id == other.check.id && one.severity() == other.severity())
        {
            let mut entry = DiagnosisEntry::from_findings(alike);
            entry.needs_attention |= fail_on.rejects(alike[0].severity());
            entries.push(entry);
        }
        entries
    }
}
