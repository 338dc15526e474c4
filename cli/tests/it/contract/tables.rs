//! Rules that keep CSV and `--columns` in line with the table that a user has seen.

use super::rows::{Effect, Row};
use super::{TestRun, all, check_rule, expect_exit_code, has_json_output};

fn reading_commands() -> impl Iterator<Item = &'static Row> {
    all().filter(|row| row.effect == Effect::Reads && has_json_output(row.leaf))
}

/// Returns the headings in a line, or `None` if it is not the head of a table.
fn headings(line: &str) -> Option<Vec<&str>> {
    let is_head = line.contains("  ") && line.chars().all(|c| c.is_ascii_uppercase() || " -".contains(c));
    is_head.then(|| line.split("  ").map(str::trim).filter(|heading| !heading.is_empty()).collect())
}

#[test]
fn csv_has_the_rows_of_a_single_table() {
    check_rule(reading_commands(), |row| {
        let test = TestRun::new();
        let variants: &[&[&str]] = match row.leaf {
            "group lag" => &[&[], &["--partitions"]],
            _ => &[&[]],
        };
        for variant in variants {
            let table = test.run(row.leaf, row.args, variant).stdout;
            if table.lines().next().and_then(headings).is_none() || table.contains("\n\n") {
                continue;
            }
            let csv = test.run(row.leaf, row.args, &[variant, &["-o", "csv"][..]].concat()).stdout;
            if csv.lines().count() != table.lines().count() {
                return Err(format!("{variant:?}\n{table}{csv}"));
            }
        }
        Ok(())
    });
}

#[test]
fn csv_accepts_the_headings_of_every_table_as_columns() {
    check_rule(reading_commands(), |row| {
        let test = TestRun::new();
        let page = test.run(row.leaf, row.args, &[]).stdout;
        for columns in page.lines().filter_map(headings).map(|headings| headings.join(",")) {
            let ran = test.run(row.leaf, row.args, &["-o", "csv", "--columns", &columns]);
            expect_exit_code(&ran, 0).map_err(|why| format!("{columns}: {why}"))?;
        }
        Ok(())
    });
}

#[test]
fn lag_in_csv_has_a_number_or_nothing_in_each_cell() {
    let columns = ["-o", "csv", "--columns", "GROUP,TOPIC,PARTITION,COMMITTED,END,LAG,BEHIND"];
    insta::assert_snapshot!(TestRun::new().run("group lag", "billing --partitions", &columns).stdout, @"
    group,topic,partition,committed,end,lag,behind_ms
    billing,orders,0,2,2,0,0
    billing,orders,1,,2,,
    billing,orders,2,,2,,
    ");
}

#[test]
fn new_csv_columns_come_last() {
    let released = include_str!("../../data/csv-columns.txt");
    check_rule(reading_commands(), |row| {
        let csv = TestRun::new().run(row.leaf, row.args, &["-o", "csv"]).stdout;
        let header = csv.lines().next().unwrap_or_default();
        let columns = released.lines().find_map(|line| line.strip_prefix(row.leaf)?.strip_prefix(": "));
        match columns {
            Some(columns) if format!("{header},").starts_with(&format!("{columns},")) => Ok(()),
            Some(columns) => Err(format!("the columns {columns} have become {header}")),
            // The command has not been released yet.
            None => Ok(()),
        }
    });
}
