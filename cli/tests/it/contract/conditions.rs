//! Rules for `--where`: every list has it, and applies it to the items of its JSON.

use kr::parse::tree;
use serde_json::Value;

use super::rows::ROWS;
use super::{TestRun, check_rule};
use crate::vocabulary::find;

fn has_condition(path: &str) -> bool {
    let root = tree::full();
    let command = find(&root, path);
    command.get_arguments().any(|arg| arg.get_id() == "where")
}

#[test]
fn every_list_takes_a_condition() {
    let root = tree::full();
    let lists = tree::leaves(&root).into_iter().filter(|leaf| leaf.path.ends_with(" list"));
    let without = lists.filter(|leaf| leaf.command.get_arguments().all(|arg| arg.get_id() != "where"));
    assert_eq!(Vec::from_iter(without.map(|leaf| leaf.path)), [""; 0]);
}

#[test]
fn condition_and_its_negation_divide_the_items() {
    check_rule(ROWS.iter().filter(|row| has_condition(row.leaf)), |row| {
        let test = TestRun::new();
        test.run("topic create", "for-the-journal", &[]);
        let items = |more: &[&str]| -> Vec<Value> {
            let ran = test.run(row.leaf, row.args, &[more, &["-o", "json"]].concat());
            let document: Value =
                serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{}", ran.page()));
            document["items"].as_array().unwrap().clone()
        };

        let all = items(&[]);
        let mut fields = all.iter().take(1).flat_map(|item| item.as_object().unwrap());
        let Some((field, value)) = fields.find(|(_, value)| value.is_string() || value.is_number()) else {
            return Err("it lists nothing".to_owned());
        };
        let equal = all.iter().filter(|item| item[field] == *value).count();

        let counts = ["==", "!="].map(|sign| items(&["--where", &format!("{field} {sign} {value}")]).len());
        let misspelled = test.run(row.leaf, row.args, &["--where", "no_such_field == 1"]);
        if counts == [equal, all.len() - equal] && misspelled.code == 2 {
            Ok(())
        } else {
            Err(format!("{field} == {value} divides {} items into {counts:?}", all.len()))
        }
    });
}
