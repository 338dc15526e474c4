//! Reports each fact once, and makes findings about generated files name the input files, which the operator edits.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::Severity;

use super::drift::{DIFFERS_FROM_CLUSTER, PHASES_DIFFER};
use super::{Finding, MISSING_LOGIN, Verdict, Waiver};
use crate::config::principal::NO_LOGIN;

/// Checks whose findings are solved in the generated files, or by an option. The running broker is compared with the input file
/// first, so a generated file is named only for a difference that the input file does not have.
const OF_GENERATED_FILES: [&str; 4] = [PHASES_DIFFER, DIFFERS_FROM_CLUSTER, "O13", "O14"];

impl Verdict {
    /// Removes the findings that only follow from another open one, which closes the same gates.
    pub(super) fn without_consequences(mut self) -> Self {
        let worst = |id| self.open().filter(|finding| finding.check.id == id).map(Finding::severity).max();
        let login = worst(MISSING_LOGIN);
        let version = worst("V02");
        self.findings.retain(|finding| match finding.check.id {
            "S01" | "S02" => !finding.symptom.evidence.contains(NO_LOGIN) || login < Some(finding.severity()),
            // The upgrade that V02 demands solves these.
            "B21" => finding.severity() < Severity::Blocker || version < Some(Severity::Blocker),
            "V05" => version < Some(Severity::Blocker),
            _ => true,
        });
        self
    }

    /// Renames files in the findings, and removes the repetitions. Waivers can name either file.
    ///
    /// `origins` has the generated files without edits, each with the input file of its node. A controller that was derived
    /// from a broker has none.
    pub fn with_origins(mut self, origins: &BTreeMap<String, Option<String>>, waivers: &[Waiver]) -> Self {
        let inputs = || origins.iter().filter_map(|(generated, input)| Some((generated, input.as_ref()?)));
        for finding in
            self.findings.iter_mut().filter(|finding| !OF_GENERATED_FILES.contains(&finding.check.id))
        {
            let values = finding.symptom.values.iter_mut().map(|(_, value)| value);
            for text in values.chain([&mut finding.symptom.subject, &mut finding.symptom.evidence]) {
                let named: Vec<_> = inputs().filter(|(generated, _)| text.contains(*generated)).collect();
                named.into_iter().for_each(|(generated, input)| *text = text.replace(generated, input));
            }
            let waiver = waivers.iter().find(|waiver| waiver.accepts(finding.check.id, &finding.symptom));
            finding.waived = finding.waived.take().or(waiver.map(|waiver| waiver.reason.clone()));
        }

        let fact =
            |finding: &Finding| (finding.check.id, finding.severity(), finding.symptom.evidence.clone());
        let of_inputs = self
            .findings
            .iter()
            .filter(|finding| inputs().any(|(_, input)| *input == finding.symptom.subject));
        let of_inputs: BTreeSet<_> = of_inputs.map(fact).collect();

        let mut seen = BTreeSet::new();
        self.findings.retain(|finding| {
            let is_inherited =
                origins.get(&finding.symptom.subject) == Some(&None) && of_inputs.contains(&fact(finding));
            !is_inherited
                && seen.insert((fact(finding), finding.symptom.subject.clone(), finding.waived.is_some()))
        });
        self
    }
}
