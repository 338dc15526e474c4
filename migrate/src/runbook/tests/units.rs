//! Generated scripts with systemd units in the shapes that public installations have.

use kr_test_support::sample::sample;

use super::script::{StepRun, run_step};
use super::*;

/// A machine whose broker has the unit in the file `unit`. Installations of files are recorded in `installed`.
const MACHINE: &str = r#"
    put() { settings_in_use "$1" "$2" >>installed; }
    ssh() {
      case "$*" in
        *'systemctl cat kafka') cat unit ;;
        *'systemctl cat'*) echo "${CONTROLLER_UNIT:-}" ;;
        *'show -p ExecStop kafka') echo "${LOADED:-}" ;;
        *'show -p TimeoutStopUSec kafka') echo "${STOP_LIMIT:-}" ;;
        *' -ef '*) return 1 ;;
        *'ps -ww'*) printf "${PROCESSES:-}" ;;
        *grep*/stop-all) echo '$HOME/bin/kafka-server-stop.sh' ;;
      esac
    }
"#;
const USUAL_STOP: &str = "ExecStop=/opt/kafka/bin/kafka-server-stop.sh";

fn run_with_unit(step: &str, unit: &str, variables: &str) -> StepRun {
    let runbook = plan(&cluster_of(&made(""), None));
    run_step(&runbook, step, &format!("{MACHINE}{variables}"), &[("unit", unit)])
}

#[test]
fn stop_of_other_nodes_is_refused_until_the_printed_drop_in_exists() {
    let units = [
        USUAL_STOP,
        "  ExecStop = -/usr/bin/kafka-server-stop /etc/kafka/server.properties\r",
        "ExecStop=/bin/sh -c \\\n# comment\n  '/opt/kafka/bin/kafka-server-stop.sh >/dev/null'",
        "ExecStop=\nExecStop=/bin/kafka-server-stop.sh --process-role broker",
        "ExecStop=/usr/bin/pkill -f kafka.Kafka",
        "ExecStop=/bin/sh -c \"ps ax | grep -i 'kafka\\.Kafka' | cut -c1-7 | xargs kill\"",
        "ExecStop=/bin/bash /usr/local/bin/stop-all",
        "ExecStopPost=/usr/bin/killall java",
        "ExecStartPre=-/usr/bin/pkill -u kafka",
    ];
    for unit in sample("stops of other nodes", 2, units) {
        let refused = run_with_unit("brokers", unit, "");
        assert!(refused.code == Some(1) && refused.installed.is_empty(), "{unit}: {}", refused.output);

        let drop_in = refused.output.split("END").nth(1).expect("a drop-in is printed");
        let repaired = run_with_unit("brokers", &format!("{unit}\n{}", drop_in.trim_start_matches('\'')), "");
        assert_eq!(repaired.code, Some(0), "{unit}: {}", repaired.output);
    }
}

#[test]
fn stray_backslash_hides_no_stop_command() {
    for unit in [
        "ExecStop=/bin/kafka-server-stop.sh \\",
        "Description=Kafka \\ \nExecStop=/bin/kafka-server-stop.sh",
        "Description=Kafka\\\\\nExecStop=/bin/kafka-server-stop.sh",
    ] {
        let refused = run_with_unit("brokers", unit, "");
        assert!(refused.code == Some(1) && refused.output.contains("KillMode"), "{unit}: {}", refused.output);
    }
}

#[test]
fn stop_of_one_node_is_accepted() {
    let units = [
        "#ExecStop=/bin/kafka-server-stop.sh",
        "ExecStop=/bin/kafka-server-stop.sh \\\n  --node-id=1",
        "ExecStop=/bin/kafka-server-stop.sh --process-role=broker",
        "ExecStop=/bin/kill -TERM $MAINPID",
        "ExecStop=/usr/bin/pkill -F /run/kafka.pid",
        "ExecStop=/usr/bin/pkill -f /etc/kafka/server.properties",
        "ExecStop=/usr/bin/docker stop kafka",
    ];
    for unit in sample("stops of one node", 2, units) {
        let ran = run_with_unit("brokers", unit, "");
        assert!(ran.code == Some(0) && !ran.output.contains("stops only"), "{unit}: {}", ran.output);
    }
}

#[test]
fn unknown_stop_script_gets_a_warning_and_stays_in_the_drop_in() {
    let ran = run_with_unit("brokers", "ExecStop=/srv/drain", "");
    assert!(ran.code == Some(0) && ran.output.contains("make sure that /srv/drain"), "{}", ran.output);

    let ran = run_with_unit("controllers", &format!("ExecStop=/srv/drain\n{USUAL_STOP}"), "");
    assert!(ran.output.contains("\nExecStop=\nExecStop=/srv/drain\nKillMode"), "{}", ran.output);
    assert!(ran.installed.is_empty());
}

#[test]
fn broker_may_stop_all_nodes_only_if_it_is_alone() {
    for (count, code) in [(1, 0), (2, 1)] {
        let processes = "java kafka.Kafka file\n".repeat(count);
        let ran =
            run_with_unit("brokers", USUAL_STOP, &format!("CONTROLLERS=northeast:1 PROCESSES='{processes}'"));
        assert_eq!(ran.code, Some(code), "{}", ran.output);
    }
}

#[test]
fn drop_in_that_systemd_has_not_loaded_is_refused() {
    let loaded =
        "LOADED='ExecStop={ path=/k ; argv[]=/bin/kafka-server-stop.sh ; ignore_errors=no ; pid=0 }'";
    let ran = run_with_unit("brokers", &format!("{USUAL_STOP}\nExecStop="), loaded);
    assert!(ran.code == Some(1) && ran.output.contains("daemon-reload"), "{}", ran.output);
}

#[test]
fn broker_file_is_installed_where_its_unit_reads_it() {
    let units = [
        "ExecStart=/bin/kafka-server-start.sh -daemon /k/s.properties",
        "ExecStart=/bin/sh -c '/bin/kafka-server-start.sh /k/s.properties> /k/log 2>&1'",
        "ExecStart=/bin/kafka-server-start /old.properties\nExecStart=\nExecStart=/bin/kafka-server-start \\\n /k/s.properties",
        "ExecStart=/bin/java -Dlog4j.configuration=file:/k/log4j.properties kafka.Kafka /k/s.properties",
        "WorkingDirectory=/k\nExecStart=/bin/kafka-server-start.sh s.properties",
        "Environment=A=b \"DIR=/k\"\nExecStart=/bin/kafka-server-start.sh ${DIR}/s.properties",
    ];
    for unit in sample("paths in units", 2, units) {
        let ran = run_with_unit("brokers", unit, "");
        assert_eq!(ran.installed, ["/k/s.properties"], "{unit}: {}", ran.output);
    }
}

#[test]
fn unit_without_a_known_path_leads_to_the_default_and_its_option() {
    for unit in ["ExecStart=/k/start.sh", "ExecStart=/bin/kafka-server-start.sh $FILE"] {
        let ran = run_with_unit("brokers", unit, "");
        assert_eq!(ran.installed, ["/etc/kafka/server.properties"], "{unit}: {}", ran.output);
        assert!(
            ran.output.contains("--broker-file") && !ran.output.contains("define fetch"),
            "{}",
            ran.output
        );
    }
}

#[test]
fn unit_overrides_no_chosen_path_and_gives_no_controller_the_file_of_a_broker() {
    let unit = "ExecStart=/bin/kafka-server-start.sh /k/server.properties";
    for variables in ["BROKER_SETTINGS=/chosen.properties", "CONTROLLER_UNIT=$(cat unit)"] {
        let ran = run_with_unit("controllers", unit, variables);
        assert!(ran.installed.is_empty() && ran.output.contains("agreement on the file"), "{}", ran.output);
    }
}

#[test]
fn last_step_stops_while_a_unit_requires_zookeeper() {
    let refused = run_with_unit("clean-up", "Requires=zookeeper.service", "");
    assert!(
        refused.code == Some(1) && refused.output.contains("would also stop broker-1"),
        "{}",
        refused.output
    );
    assert_eq!(run_with_unit("clean-up", "Wants=zookeeper.service", "").code, Some(0));
}

#[test]
fn only_a_binding_dependency_on_zookeeper_gets_a_warning() {
    let units = [
        ("Requires=network.target zookeeper.service", true),
        ("BindsTo=confluent-zookeeper.service\nBindsTo=", true),
        ("Requires=network.target\nAfter=zookeeper.service", false),
        ("ExecStartPre=/bin/sh -c 'until nc -z localhost 2181; do sleep 1; done'", true),
        ("ExecStartPre=/bin/wait-for-zookeeper\nExecStartPre=", false),
        ("ExecStartPre=/bin/nc -z vault 21810", false),
    ];
    for (unit, is_warned) in sample("dependencies of units", 2, units) {
        let ran = run_with_unit("brokers", unit, "");
        assert_eq!(
            (ran.code, ran.output.contains("edit --full kafka")),
            (Some(0), is_warned),
            "{}",
            ran.output
        );
    }
}

#[test]
fn last_step_of_a_rollback_needs_no_drop_in_and_advises_to_disable_the_controllers() {
    let runbook = rollback(&cluster_of(&made(""), None), Stage::Kraft).expect("there is a way back");
    let ran = run_step(&runbook, "3", MACHINE, &[("unit", USUAL_STOP)]);
    assert!(ran.output.contains("sudo systemctl disable kafka-controller-3003"), "{}", ran.output);
}

#[test]
fn override_is_refused_only_if_the_migration_changes_its_key() {
    for (option, code, is_named) in [
        ("--override zookeeper.connect=s3cret", 1, true),
        ("--override='authorizer.class.name=s3cret'", 1, true),
        ("--override log.dirs=/s3cret", 0, true),
        ("--override num.io.threads=4", 0, false),
    ] {
        let ran = run_with_unit(
            "brokers",
            &format!("ExecStart=/bin/kafka-server-start.sh /k/s.properties {option}"),
            "",
        );
        assert_eq!(
            (ran.code, ran.output.contains("--override for")),
            (Some(code), is_named),
            "{}",
            ran.output
        );
        assert!(!ran.output.contains("s3cret"), "{}", ran.output);
    }
}

#[test]
fn override_in_a_variable_is_refused_only_if_the_command_uses_it() {
    for (argument, code) in [("$EXTRA", 1), ("", 0)] {
        let unit = format!(
            "Environment=\"EXTRA=--override zookeeper.connect=zk\" OTHER=1\n\
            ExecStart=/bin/kafka-server-start.sh /k/s.properties {argument}"
        );
        let ran = run_with_unit("brokers", &unit, "");
        assert_eq!(ran.code, Some(code), "{unit}: {}", ran.output);
    }
}

#[test]
fn quoted_path_keeps_its_blank() {
    let units = [
        "ExecStart=/bin/kafka-server-start.sh \"/my kafka/s.properties\"",
        "ExecStart=\"/my kafka/kafka-server-start.sh\" '/my kafka/s.properties'",
        "ExecStart=/bin/sh -c '/bin/kafka-server-start.sh \"/my kafka/s.properties\" >/log'",
        "Environment=\"DIR=/my kafka\"\nExecStart=/bin/kafka-server-start.sh ${DIR}/s.properties",
    ];
    for unit in sample("quoted paths", 1, units) {
        let ran = run_with_unit("brokers", unit, "");
        assert_eq!(ran.installed, ["/my kafka/s.properties"], "{unit}: {}", ran.output);
    }
}

#[test]
fn program_is_found_after_every_prefix() {
    for prefix in ["", "-", "@", ":", "+", "!!", "-@:"] {
        let unit = format!("[Service]\rExecStart={prefix}/k/start.sh name\r");
        let ran = run_with_unit("brokers", &unit, "unit_program \"$(cat unit)\"; exit");
        assert_eq!(ran.output, "/k/start.sh\n", "{unit}");
    }
}

#[test]
fn only_a_stop_timeout_below_a_minute_gets_a_warning() {
    for (limit, is_warned) in [("10s", true), ("1min 30s", false), ("infinity", false)] {
        let ran = run_with_unit("brokers", "Type=simple", &format!("STOP_LIMIT='TimeoutStopUSec={limit}'"));
        assert_eq!(
            (ran.code, ran.output.contains("TimeoutStopSec=")),
            (Some(0), is_warned),
            "{}",
            ran.output
        );
    }
}
