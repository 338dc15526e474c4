//! Findings as sentences.

use super::*;

fn finding(id: &str, symptom: Symptom) -> Finding {
    Finding { check: all().find(|check| check.id == id).expect("the check exists"), symptom, waived: None }
}

#[test]
fn every_case_is_described_in_full_sentences() {
    for (id, _, world) in failing_cases() {
        for symptom in world.ask(id) {
            let finding = finding(id, symptom);
            let Description { problem, observations, fix, .. } = describe([&finding]).remove(0);

            assert!(problem.len() <= 90, "{problem}");
            for text in [&problem, &observations[0], &fix] {
                let words: Vec<&str> = text.split(' ').collect();
                let is_lower_case =
                    words[0] != "kr" && words[0].bytes().all(|byte| byte.is_ascii_lowercase());
                assert!(!is_lower_case && words.len() > 1 && text.ends_with('.'), "{id}: {text}");

                let has_placeholder = text
                    .split('{')
                    .skip(1)
                    .filter_map(|rest| rest.split_once('}'))
                    .any(|(word, _)| word.bytes().all(|byte| byte.is_ascii_lowercase()));
                assert!(!has_placeholder, "{id}: {text}");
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
fn generated_file_in_a_value_is_replaced_by_its_compose_service() {
    let symptom =
        Symptom::of("/config/brokers/1", "").with_value("source", "out/1.env").with_value("keys", "k");
    let verdict = Verdict { findings: vec![finding("B13", symptom)], ..Verdict::default() };
    let origins = [("out/1.env".to_owned(), Some("compose.yml#kafka".to_owned()))].into();

    let text = &describe(&verdict.with_origins(&origins, &[]).findings)[0].observations[0];

    assert!(text.starts_with(r#"The secret from the service "kafka" cannot decrypt k"#), "{text}");
}

#[test]
fn outdated_generated_file_is_not_blamed_on_its_compose_service() {
    let symptom = Symptom::of("out/1.env", "listeners is A, but B on the running broker");
    let verdict = Verdict { findings: vec![finding("B35", symptom)], ..Verdict::default() };
    let origins = [("out/1.env".to_owned(), Some("compose.yml#kafka".to_owned()))].into();

    assert_eq!(verdict.with_origins(&origins, &[]).findings[0].symptom.subject, "out/1.env");
}

#[test]
fn compose_service_is_named_without_its_file_and_variables() {
    let (id, _, world) = failing_cases().find(|(id, ..)| *id == "F10").expect("the case exists");
    let symptom = Symptom { subject: "my project/compose.yml#kafka".to_owned(), ..world.ask(id).remove(0) };
    assert_eq!(
        describe([&finding(id, symptom)])[0].observations,
        [r#"The service "kafka" advertises localhost:9092 between brokers."#]
    );
}

#[test]
fn acl_with_a_slash_is_explained_and_its_path_is_quoted() {
    let world = World::with(|world| world.tree = tree(&[("/kafka-acl/Group/a b/{kind}", "")]));

    let described = describe([&finding("C16", world.ask("C16").remove(0))]).remove(0);

    assert_eq!(described.observations, [r#"An ACL names the group "a b/{kind}", with a slash."#]);
    assert!(described.fix.contains("deleteall '/kafka-acl/Group/a b/{kind}'`"), "{}", described.fix);
}
