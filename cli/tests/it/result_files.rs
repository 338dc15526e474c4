//! Tests of the options that write a file: each replaces its own earlier result, and keeps any other file.

use std::fs;

use kr_test_support::fake::FakeCluster;
use tempfile::tempdir;

use super::migrate_sample::run_with;

/// Lines that end with the name of the file that they write.
const LINES: [&str; 10] = [
    "reassign plan rebalance --out plan.json",
    "apply topics.yaml --plan-out plan.json",
    "migrate export --zk-dump m/sample/zookeeper.json --out zk.json",
    "migrate export --zk-dump m/sample/zookeeper.json --out zk.json.gz",
    "migrate dry-run --sample --out records",
    "migrate dry-run --sample --report report.md",
    "migrate check --sample --report report.xml",
    "migrate plan m --report plan.md",
    "migrate plan m --report plan.sh",
    "migrate plan m --report plan.yml",
];

#[test]
fn option_replaces_only_an_empty_file_or_an_earlier_result() {
    let cluster = FakeCluster::start(2);
    cluster.state().add_topic("orders", 2);
    let servers = cluster.bootstrap().join(",");
    for line in LINES {
        let home = tempdir().unwrap();
        let topics = "kind: kr.cluster/v1\ntopics:\n  - name: new\n    partitions: 1\n";
        fs::write(home.path().join("topics.yaml"), topics).unwrap();
        let variables = [("KR_BOOTSTRAP_SERVERS", servers.as_str())];
        let run = || run_with(home.path(), if line.starts_with("migrate") { &[] } else { &variables }, line);
        run_with(home.path(), &[], "migrate prepare m --sample");
        let file = home.path().join(line.rsplit(' ').next().unwrap());

        fs::write(&file, "").unwrap();
        let first = run();
        assert!(!fs::read(&file).unwrap().is_empty(), "{line}: {}", first.page());
        let second = run();
        assert_eq!(second.code, first.code, "{line}: {}", second.page());
        assert!(!second.stderr.contains("did not replace"), "{line}: {}", second.page());

        let rollback = "#!/bin/sh\n# Back to ZooKeeper. Run one step at a time: sh FILE STEP\n";
        for other in
            [rollback, "# Notes\n\nRun `kr migrate plan`, then kr.plan/v1.\n", "{\"partitions\": 3}", topics]
        {
            fs::write(&file, other).unwrap();
            let ran = run();
            assert_eq!(fs::read_to_string(&file).unwrap(), other, "{line}");
            assert!(ran.code == 2 && ran.stderr.contains("did not replace"), "{line}: {}", ran.page());
        }
    }
}

#[cfg(unix)]
#[test]
fn records_of_a_dry_run_are_private() {
    use std::os::unix::fs::PermissionsExt;

    let home = tempdir().unwrap();
    run_with(home.path(), &[], "migrate dry-run --sample --out records");
    assert_eq!(home.path().join("records").metadata().unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn report_keeps_the_scripts_of_a_migration_folder() {
    let home = tempdir().unwrap();
    run_with(home.path(), &[], "migrate prepare m --sample");
    let script = home.path().join("m/plan.sh");
    let edited = fs::read_to_string(&script).unwrap() + "# edit\n";
    fs::write(&script, &edited).unwrap();

    let ran = run_with(home.path(), &[], "migrate plan m --report m/plan.sh");
    assert!(ran.code == 2 && ran.stderr.contains("belongs to a migration folder"), "{}", ran.page());
    assert_eq!(fs::read_to_string(&script).unwrap(), edited);
    run_with(home.path(), &[], "migrate plan m --report m/other.sh");
    assert!(home.path().join("m/other.sh").exists());
}
