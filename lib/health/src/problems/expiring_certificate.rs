//! The certificate of a broker is about to expire. Open connections outlive it, so clients fail one by one.

use kr_kafka::finding::Severity;
use kr_text::duration::{millis, show_seconds};

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::nodes::Certificate;
use crate::symptoms::check::{Check, Rule, Symptom};
use crate::target::Target;

pub(super) const PROBLEM: Problem = Problem::of_cluster(185, &[CHECK.id]);

pub(crate) const CHECK: Check = Check {
    id: CheckId::ExpiringCertificate,
    severity: Severity::Warning,
    title: "certificate is about to expire",
    fix: "renew it, and let the broker load it; `kr context doctor` shows the whole chain",
    rule: Rule { needs: &[Data::Certificates], judge: symptoms },
};

const HOUR_MS: i64 = 3_600_000;
/// Time before the end from which a long-lived certificate is reported.
const NOTICE_MS: i64 = 14 * 24 * HOUR_MS;
/// Tools that issue short-lived certificates renew them while a third or half of their life remains. So these are
/// reported in the last fifth.
const LAST_PART: i64 = 5;

impl Certificate {
    /// Returns true if the certificate should have been renewed by this time.
    pub fn is_expiring(&self, now_ms: i64) -> bool {
        let notice_ms = ((self.until_ms - self.from_ms) / LAST_PART).clamp(HOUR_MS / 3, NOTICE_MS);
        self.until_ms - now_ms < notice_ms
    }

    fn describe(&self, now_ms: i64) -> String {
        if self.until_ms <= now_ms {
            return format!("\"{}\" has expired", self.subject);
        }
        let left = show_seconds(millis(self.until_ms - now_ms));
        format!("\"{}\" expires in {left}", self.subject)
    }
}

fn symptoms(facts: &Facts) -> Vec<Symptom> {
    let expiring = facts.nodes.certificates.iter().filter(|(_, found)| found.is_expiring(facts.now_ms));
    expiring.map(|(id, found)| Symptom::about(Target::Broker(*id), found.describe(facts.now_ms))).collect()
}

pub(crate) fn find(facts: &Facts) -> Vec<Cause> {
    let mut causes = Vec::new();
    for (&id, certificate) in &facts.nodes.certificates {
        if !certificate.is_expiring(facts.now_ms) {
            continue;
        }

        let name = format!("broker {id}");
        let has_expired = certificate.until_ms <= facts.now_ms;
        let state = if has_expired { "has expired" } else { "is about to expire" };
        let cause =
            Cause::new(CauseKind::ExpiringCertificate, &name, format!("the certificate of {name} {state}"))
                .because([certificate.describe(facts.now_ms)])
                .then("renew it, let the broker load it, then `kr context doctor`")
                .on([id]);
        causes.push(if has_expired { cause.error() } else { cause });
    }
    causes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_that_is_renewed_in_time_is_never_expiring() {
        for (life_hours, left_hours, is_expiring) in
            [(8_760, 337, false), (8_760, 335, true), (24, 8, false), (24, 4, true), (24, -1, true)]
        {
            let certificate =
                Certificate { subject: String::new(), from_ms: 0, until_ms: life_hours * HOUR_MS };
            let now_ms = (life_hours - left_hours) * HOUR_MS;
            assert_eq!(certificate.is_expiring(now_ms), is_expiring, "{left_hours} of {life_hours}");
        }
    }
}
