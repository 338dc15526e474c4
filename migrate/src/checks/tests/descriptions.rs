//! Findings as sentences.

use super::*;

fn finding(id: &str, symptom: Symptom) -> Finding {
    Finding { check: all().find(|check| check.id == id).expect("the check exists"), symptom, waived: None }
}

fn description(id: &str, subject: &str, evidence: &str) -> Description {
    describe([&finding(id, Symptom::of(subject, evidence))]).remove(0)
}

#[test]
fn every_case_is_described_in_full_sentences() {
    for (id, _, world) in failing_cases() {
        for symptom in world.ask(id) {
            let finding = finding(id, symptom);
            let Description { problem, observations, fix, .. } = describe([&finding]).remove(0);

            assert!(
                finding.check.rule.phrases.iter().any(|phrase| phrase.matches(&finding.symptom)),
                "{finding}"
            );
            assert!(problem.len() <= 90, "{problem}");
            for text in [&problem, &observations[0], &fix] {
                let words: Vec<&str> = text.split(' ').collect();
                let is_lower_case =
                    words[0] != "kr" && words[0].bytes().all(|byte| byte.is_ascii_lowercase());
                assert!(!is_lower_case && words.len() > 1 && text.ends_with('.'), "{id}: {text}");

                let placeholders = ["{1}", "{2}", "{3}", "{id}", "{name}", "{znode}", "{evidence}"];
                assert!(!placeholders.iter().any(|placeholder| text.contains(placeholder)), "{id}: {text}");
            }
        }
    }
}

#[test]
fn equal_evidence_is_merged_and_blockers_come_first() {
    let mut findings = vec![finding("T05", Symptom::of("old", "in /admin/delete_topics"))];
    findings.extend(["a", "b", "c", "d", "e"].map(|topic| finding("T01", Symptom::of(topic, "no topic_id"))));

    let described = describe(&findings);

    assert_eq!(described.iter().map(|description| description.check).collect::<Vec<_>>(), ["T01", "T05"]);
    assert_eq!(described[0].observations, [r#"Topic "a" has no id. The same goes for "b", "c" and 2 more."#]);
}

#[test]
fn compose_service_is_named_without_its_file_and_variables() {
    let evidence = "advertises localhost:9092 between brokers, and needs A=b";
    assert_eq!(
        description("F10", "my project/compose.yml#kafka", evidence).observations,
        [r#"The service "kafka" advertises localhost:9092 between brokers."#]
    );
}

#[test]
fn acl_with_a_slash_is_explained_and_its_path_is_quoted() {
    let described = description("C16", "/kafka-acl/Group/a b/{1}", "");

    assert_eq!(described.observations, [r#"An ACL names the group "a b/{1}", with a slash."#]);
    assert!(described.fix.contains("deleteall '/kafka-acl/Group/a b/{1}'`"), "{}", described.fix);
}
