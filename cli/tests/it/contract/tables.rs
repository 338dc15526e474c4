//! Rules that keep CSV and `--columns` in line with the table that a user has seen.

use super::rows::{Effect, Row};
use super::{TestRun, all, check_rule, expect_exit_code, has_json_output, has_option};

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
            "group lag" => &[&[], &["--per-partition"]],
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

/// Returns the columns of the first table in a page, each with its heading first.
fn columns(page: &str) -> Vec<Vec<&str>> {
    let mut lines = page.lines().skip_while(|line| headings(line).is_none());
    let head = lines.next().and_then(headings).unwrap_or_default();
    let mut columns: Vec<Vec<&str>> = head.into_iter().map(|heading| vec![heading]).collect();
    for line in lines.take_while(|line| !line.is_empty()) {
        let cells: Vec<&str> = line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect();
        // The cells after an empty one cannot be assigned to their columns.
        if cells.len() == columns.len() {
            columns.iter_mut().zip(cells).for_each(|(column, cell)| column.push(cell));
        }
    }
    columns
}

/// Columns that only `-o wide` has, and that only happen to equal another column in the fixture.
const COINCIDENCES: &[&str] = &[
    "AFTER",
    "COMPACTED",
    "END",
    "LAG AT LEAST",
    "LAST CAUGHT UP AGE MS",
    "LAST CAUGHT UP MS",
    "LAST FETCH AGE MS",
    "METADATA LAG",
    "OFFLINE",
    "OWN AFTER",
    "OWN BEFORE",
    "READ AGAIN",
    "READ ONLY",
    "REASSIGNING",
    "RECORDS",
    "SKIPPED",
    "START",
];

#[test]
fn wide_table_repeats_no_column() {
    check_rule(all().filter(|row| has_json_output(row.leaf)), |row| {
        let dry_run: &[&str] = if has_option(row.leaf, "dry_run") { &["--dry-run"] } else { &[] };
        let page = |format| TestRun::new().run(row.leaf, row.args, &[dry_run, &["-o", format]].concat());
        let narrow = page("table").stdout;
        let wide = page("wide").stdout;

        let usual: Vec<&str> = columns(&narrow).iter().map(|column| column[0]).collect();
        let columns = columns(&wide);
        let mut repeated = Vec::new();
        for (index, added) in columns.iter().enumerate() {
            let is_expected = usual.contains(&added[0]) || COINCIDENCES.contains(&added[0]);
            let has_values = added[1..].iter().any(|cell| *cell != "-");
            let is_same = |earlier: &&Vec<&str>| {
                earlier[0] == added[0] || (!is_expected && has_values && earlier[1..] == added[1..])
            };
            repeated.extend(columns[..index].iter().find(is_same).map(|earlier| (earlier[0], added[0])));
        }
        if repeated.is_empty() { Ok(()) } else { Err(format!("{repeated:?}\n{wide}")) }
    });
}

#[test]
fn column_is_selected_by_its_heading_or_by_its_field() {
    let page = |columns| TestRun::new().run("partition list", "payments", &["--columns", columns]).stdout;
    assert!(page("epoch,end").starts_with("EPOCH  END\n"));
    assert!(page("leader_epoch,end_offset").starts_with("LEADER EPOCH  END OFFSET\n"));
}

#[test]
fn lag_in_csv_has_a_number_or_nothing_in_each_cell() {
    let columns = ["-o", "csv", "--columns", "GROUP,TOPIC,PARTITION,COMMITTED,END,LAG,BEHIND"];
    insta::assert_snapshot!(TestRun::new().run("group lag", "billing --per-partition", &columns).stdout, @"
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
