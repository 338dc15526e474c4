//! Checks every JSON document printed in a test against the published schema of its kind.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use jsonschema::Validator;
use kr::output::schemas;
use kr::parse::tree;
use serde_json::Value;

use super::kr;

/// Panics if `stdout` is a document that does not match its schema. Any other output is accepted.
///
/// `run_in` calls this for every command of every test.
pub(crate) fn assert_matches_schema(stdout: &str, args: &[&str]) {
    static VALIDATORS: OnceLock<BTreeMap<&str, Validator>> = OnceLock::new();
    let Ok(document) = serde_json::from_str::<Value>(stdout) else { return };
    let Some(kind) = document.get("kind").and_then(Value::as_str) else { return };
    let validators = VALIDATORS.get_or_init(|| {
        let validator = |published: &&schemas::PublishedItem| {
            let schema = published.schema();
            let validator = jsonschema::validator_for(&schema);
            (published.kind, validator.unwrap_or_else(|error| panic!("{}: {error}", published.kind)))
        };
        schemas::all().iter().map(validator).collect()
    });
    // `every_command_with_json_output_publishes_its_schema` reports missing schemas.
    let Some(validator) = validators.get(kind) else { return };
    let wrong: Vec<String> =
        validator.iter_errors(&document).map(|error| format!("{}: {error}", error.instance_path())).collect();
    assert!(
        wrong.is_empty(),
        "{args:?} prints a document that does not match the schema of {kind}: {wrong:?}"
    );
}

#[test]
fn every_command_with_json_output_publishes_its_schema() {
    let root = tree::full();
    let leaves = tree::leaves(&root);
    let has_form = |leaf: &&tree::Leaf<'_>| {
        !leaf.is_hidden && leaf.command.get_arguments().any(|arg| arg.get_id() == "output_schema")
    };
    let published = schemas::all();
    let is_silent = |path: &&String| !published.iter().any(|published| published.covers(path));
    let silent: Vec<&String> =
        leaves.iter().filter(has_form).map(|leaf| &leaf.path).filter(is_silent).collect();
    assert!(silent.is_empty(), "no published!(Item, \"{{command}}\") for: {silent:?}");
    let idle = published.iter().filter(|published| !leaves.iter().any(|leaf| published.covers(&leaf.path)));
    let idle: Vec<&str> = idle.map(|published| published.kind).collect();
    assert!(idle.is_empty(), "schemas are published for missing commands: {idle:?}");
}

#[test]
fn every_kind_has_one_schema() {
    let all = schemas::all();
    let twice: Vec<&str> =
        all.windows(2).filter(|pair| pair[0].kind == pair[1].kind).map(|pair| pair[0].kind).collect();
    assert!(twice.is_empty(), "several items have the kinds {twice:?}");
}

#[test]
fn schema_is_printed_without_cluster_and_required_arguments() {
    let ran = kr(&["-b", "nowhere:1", "topic", "create", "--output-schema"]);
    assert_eq!((ran.code, ran.stderr.as_str()), (0, ""));
    let schema: Value = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!(schema["title"], "kr.topic.create/v1");
    let ran = kr(&["completion", "bash", "--output-schema"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (2, ""));
}
