//! Generated scripts in a shell, with programs that only record how they were called.

use std::fs;
use std::process::Command;

use super::*;
use crate::source::dump::Dump;

const SECURED: &str = "advertised.listeners=IN://north:9092,OUT://outside:9094\ninter.broker.listener.name=IN\n\
    listener.security.protocol.map=IN:SSL,OUT:SASL_SSL\npassword.encoder.secret=hidden\n";

/// Replacements that write each call of a program to the file `calls`.
const RECORDERS: &str = r#"
    kr() { echo "kr $*" >>calls; case $1 in quorum) echo 3001 ;; esac; }
    ssh() { :; }
    put() { echo "$2:$(settings "$1")" >>installed; }
"#;

/// Result of a step.
pub(super) struct StepRun {
    pub(super) code: Option<i32>,
    pub(super) output: String,
    calls: Vec<String>,
    /// Host and path of each file that was installed.
    pub(super) installed: Vec<String>,
}

/// Runs a step in a new directory with these files. `functions` are defined after those of the script.
pub(super) fn run_step(runbook: &Runbook, step: &str, functions: &str, files: &[(&str, &str)]) -> StepRun {
    let directory = tempfile::tempdir().expect("a temporary directory");
    // A function cannot have this name, and a file that was just written may be busy, so a link to `sh` stands in for the
    // program. It runs the file that is named like its first argument, the address of ZooKeeper.
    std::os::unix::fs::symlink("/bin/sh", directory.path().join("zookeeper-shell.sh")).expect("a link");
    let shell =
        r#"echo "zk $* ${KAFKA_OPTS:-}" >>calls; [ "${1:-}" != -zk-tls-config-file ] || cat "$2"; cat"#;
    fs::create_dir(directory.path().join("zk:2181")).expect("a directory");
    let script = format!(
        "exec 2>&1\n{}",
        text::script(runbook).replace("case ${1:-} in", &format!("{RECORDERS}{functions}\ncase $1 in"))
    );
    for (name, text) in [("zk:2181/kafka", shell), ("calls", ""), ("installed", "")].iter().chain(files) {
        fs::write(directory.path().join(name), text).expect("it is writable");
    }
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &script, "sh", step]).current_dir(&directory).env_clear();
    let path = format!(".:{}", std::env::var("PATH").unwrap_or_default());
    let ran = shell.env("PATH", path).output().expect("there is a shell");
    let lines = |name: &str| {
        let text = fs::read_to_string(directory.path().join(name)).expect("it was written above");
        text.lines().map(str::to_owned).collect()
    };
    StepRun {
        code: ran.status.code(),
        output: String::from_utf8_lossy(&ran.stdout).into_owned(),
        calls: lines("calls"),
        installed: lines("installed"),
    }
}

fn some(text: &str) -> Option<String> {
    Some(text.to_owned())
}

fn credentials() -> Access {
    Access {
        brokers: BrokerAccess {
            context: some("my prod"),
            command_config: some("admin.properties"),
            options: vec!["-X".to_owned(), "sasl.password=env:PASSWORD".to_owned()],
            bootstrap: vec!["outside:9094".to_owned()],
            protocol: some("SASL_SSL"),
        },
        zookeeper: ZooKeeperAccess { jaas: some("zk.jaas"), ..ZooKeeperAccess::default() },
        encoder_secret: some("env:ENCODER"),
        waivers: some("waivers.toml"),
        check_options: vec!["--release=3.9.2".to_owned()],
        controller_config: None,
        folder: None,
        cluster_id: None,
        machines: Machines::default(),
        compose: None,
    }
}

#[test]
fn every_command_of_every_step_gets_the_credentials() {
    let (files, access) = (made(SECURED), credentials());
    let cluster = Cluster { access: &access, ..cluster_of(&files, None) };
    for runbook in [plan(&cluster), rollback(&cluster, Stage::Kraft).expect("there is a way back")] {
        assert!(!text::script(&runbook).contains("hidden") && !playbook(&runbook).contains("hidden"));
        for step in &runbook.steps {
            let ran = run_step(&runbook, &step.name, "", &[]);
            assert!(ran.code == Some(0) && !ran.calls.is_empty(), "{}: {}", step.name, ran.output);
            for call in &ran.calls {
                let mut wanted = match call.starts_with("zk ") {
                    true => vec!["-Djava.security.auth.login.config=zk.jaas"],
                    false => vec![
                        "-b outside:9094 --context my prod --command-config admin.properties",
                        "-X sasl.password=env:PASSWORD",
                    ],
                };
                wanted.extend(call.contains("--zookeeper").then_some("--zk-jaas zk.jaas"));
                let controller = "--controller-config m/B-controllers/controller-3001.properties";
                wanted.extend(call.contains("--controllers").then_some(controller));
                wanted.iter().for_each(|part| assert!(call.contains(part), "{part} in {call}"));
            }
        }
    }
}

#[test]
fn checks_and_gates_get_the_files_the_secret_and_the_waivers() {
    let (files, access) = (made(SECURED), credentials());
    let runbook = plan(&Cluster { access: &access, ..cluster_of(&files, None) });
    for (step, command, brokers) in [
        ("zookeeper", "check", "C-brokers"),
        ("zookeeper", "dry-run", "C-brokers"),
        ("controllers", "gate controllers --node controller-3001@north:9093", "C-brokers"),
        ("brokers", "gate brokers --node broker-1", "C-brokers"),
        ("dual-write", "gate dual-write --node broker-1", "F-dual-write"),
        ("final", "gate finalize --node controller-3001@north:9093", "F-dual-write"),
    ] {
        let wanted = format!(
            "kr migrate {command} --properties m/B-controllers/*.properties m/{brokers}/*.properties \
             --waivers waivers.toml --release=3.9.2 --password-encoder-secret env:ENCODER "
        );
        let calls = run_step(&runbook, step, "", &[]).calls;
        assert!(calls.iter().any(|call| call.starts_with(&wanted)), "{wanted} in {calls:#?}");
    }
}

#[test]
fn brokers_are_reached_on_the_listener_of_the_credentials() {
    let files = made(SECURED);
    let chosen = |bootstrap: &[&str], protocol: Option<&str>| {
        let bootstrap = bootstrap.iter().map(|address| (*address).to_owned()).collect();
        let brokers =
            BrokerAccess { bootstrap, protocol: protocol.and_then(some), ..BrokerAccess::default() };
        let access = Access { brokers, ..Access::default() };
        let runbook = plan(&Cluster { access: &access, ..cluster_of(&files, None) });
        (runbook.variables.brokers, runbook.cautions.iter().any(|note| note.contains("no credentials")))
    };
    assert_eq!(chosen(&[], Some("sasl_ssl")), ("outside:9094".to_owned(), false));
    assert_eq!(chosen(&["balancer:443"], Some("SASL_SSL")), ("balancer:443".to_owned(), false));
    assert_eq!(chosen(&["outside:9094", "other:1"], None), ("outside:9094".to_owned(), true));
    assert_eq!(chosen(&[], None), ("north:9092".to_owned(), true));
}

#[test]
fn zookeeper_shell_gets_its_secrets_through_pipes() {
    let zookeeper = ZooKeeperAccess {
        config: some("server.properties"),
        auth: some("digest:file:login"),
        ..ZooKeeperAccess::default()
    };
    let (files, access) = (made(""), Access { zookeeper, ..Access::default() });
    let config = "zookeeper.ssl.client.enable=true\nzookeeper.ssl.keystore.password=${file:secrets:store}\n\
        zookeeper.ssl.truststore.password = ${directory:.:trust}";
    let secrets = [
        ("server.properties", config),
        ("secrets", "store=a\\=b\n"),
        ("trust", "c\\d"),
        ("login", "super:e f\n"),
    ];
    let ran =
        run_step(&plan(&Cluster { access: &access, ..cluster_of(&files, None) }), "clean-up", "", &secrets);
    let read = "zookeeper.ssl.keystore.password=a=b\nzookeeper.ssl.truststore.password=c\\\\d\n\
        addauth digest \"super:e f\"\ndelete /migration\n";
    assert!(ran.output.contains(read), "{}", ran.output);
    let calls: Vec<&String> = ran.calls.iter().filter(|call| call.starts_with("zk ")).collect();
    assert_eq!(calls, ["zk -zk-tls-config-file /dev/fd/3 "; 5]);
}

#[test]
fn rollback_raises_the_epoch_between_the_last_controller_and_the_next() {
    const FUNCTIONS: &str = r#"
        kr() { case "$*" in *'rollback epoch'*) echo 9 ;; esac; }
        stop() { echo "stop $1" >>calls; }
        zk() { [ "$1" = get ] || echo "$*" >>calls; }
    "#;
    let runbook = rollback(&cluster_of(&made(""), None), Stage::Migrate).expect("there is a way back");
    let calls = run_step(&runbook, "1", FUNCTIONS, &[]).calls;
    assert_eq!(
        calls[2..],
        ["stop controller-3003", "set /controller_epoch 9", "delete /controller", "delete /migration"]
    );
}

#[test]
fn no_step_changes_anything_if_kr_fails() {
    const CHANGES: &str = r#"ssh() { echo ssh >>calls; }; put() { echo put >>calls; }; zk() { [ "$1" = get ] || echo zk >>calls; }"#;
    let files = made("");
    let cluster = cluster_of(&files, None);
    for runbook in [plan(&cluster), rollback(&cluster, Stage::Kraft).expect("there is a way back")] {
        for step in &runbook.steps {
            let ran = run_step(
                &runbook,
                &step.name,
                &format!(
                    "{CHANGES}; fetch() {{ :; }}; probe() {{ :; }}; unit_of() {{ :; }}; kr() {{ return 4; }}"
                ),
                &[],
            );
            assert_eq!((ran.code, ran.calls), (Some(4), vec![]), "{}: {}", step.name, ran.output);
        }
    }
}

#[test]
fn gate_is_asked_again_while_its_conditions_may_soon_hold() {
    const FUNCTIONS: &str = r#"
        gate() { echo gate >>calls; [ -e slept ] || { echo 'NO-GO for now: T08'; return 3; }; }
        sleep() { : >slept; }
    "#;
    let ran = run_step(&plan(&cluster_of(&made(""), None)), "brokers", FUNCTIONS, &[]);
    assert_eq!(ran.code, Some(0), "{}", ran.output);
    assert_eq!(ran.calls.iter().filter(|call| call.contains("gate")).count(), 2);
}

#[test]
fn storage_of_another_cluster_is_not_moved_away() {
    const FUNCTIONS: &str =
        "format() { echo 'Invalid cluster.id in: meta.properties'; return 1; }; archive() { echo moved; }";
    let ran = run_step(&plan(&cluster_of(&made(""), None)), "controllers", FUNCTIONS, &[]);
    assert!(ran.code == Some(1) && !ran.output.contains("moved"), "{}", ran.output);
}

/// Runs the step `brokers` while `kr` behaves as the branches of a `case` say.
fn wait_with(branches: &str) -> StepRun {
    let kr = format!("WAIT_MINUTES=1\nkr() {{ echo \"$*\" >>calls; case \"$*\" in {branches} esac; }}");
    run_step(&plan(&cluster_of(&made(""), None)), "brokers", &kr, &[])
}

#[test]
fn wait_repeats_what_is_missing_shows_alarms_and_ends_with_advice() {
    let ran = wait_with(
        r"wait*) echo 'isr-full: 6 of 8 partitions are under-replicated' >&2; return 3 ;;
          'migrate status'*) printf 'phase  E\nALARM M04: no dual write\n  check ZooKeeper\nSeen\n'; return 3 ;;",
    );
    assert_eq!(ran.code, Some(3), "{}", ran.output);
    for part in [
        "waiting until all replicas are in sync, for up to 1 min\n",
        "after 20 s until all replicas are in sync\n  isr-full: 6 of 8 partitions are under-replicated\n\
         ALARM M04: no dual write\n  check ZooKeeper\nstill waiting after 40 s",
        "error: stopped waiting until all replicas are in sync\nhint: do not restart another broker",
    ] {
        assert!(ran.output.contains(part), "{part} in {}", ran.output);
    }
    assert_eq!(ran.calls.iter().filter(|call| call.starts_with("wait")).count(), 3);
}

#[test]
fn wait_ends_at_once_if_brokers_serve_no_metadata() {
    let waits_during = |problem: &str| {
        let ran = wait_with(&format!("wait*) return 3 ;; 'migrate status'*) echo '{problem}'; return 3 ;;"));
        assert_eq!(ran.code, Some(3), "{}", ran.output);
        let has_advice = ran.output.contains("hint: waiting does not end an outage");
        (ran.calls.iter().filter(|call| call.starts_with("wait")).count(), has_advice)
    };
    assert_eq!(waits_during("ALARM M14: brokers 1 serve no metadata"), (1, true));
    assert_eq!(waits_during("NOTICE M14: brokers 1 have received no metadata yet"), (3, false));
}

#[test]
fn long_wait_gives_its_advice_before_it_ends() {
    const FUNCTIONS: &str = r#"WAIT_MINUTES=3; kr() { [ "$1" != wait ] || return 3; }"#;
    let ran = run_step(&plan(&cluster_of(&made(""), None)), "brokers", FUNCTIONS, &[]);
    assert!(ran.output.contains("a thread that has died\nstill waiting after 140 s"), "{}", ran.output);
}

#[test]
fn wait_ends_early_on_a_lasting_alarm_or_a_refused_login() {
    let waits = |ran: &StepRun| ran.calls.iter().filter(|call| call.contains("--timeout")).count();
    let alarm = wait_with("*--wait*) echo 'ALARM M01: stop every controller'; return 3 ;;");
    // The first wait is for the replicas.
    assert_eq!((alarm.code, waits(&alarm)), (Some(3), 3), "{}", alarm.output);
    assert!(alarm.output.contains("ALARM M01"), "{}", alarm.output);
    let refused = wait_with("wait*) echo 'error: cannot authenticate' >&2; return 5 ;;");
    assert_eq!((refused.code, waits(&refused)), (Some(5), 1), "{}", refused.output);
    assert!(refused.output.contains("cannot authenticate") && refused.output.contains("credentials"));
}

#[test]
fn rollback_renames_only_the_storage_of_the_right_controller() {
    // The directory of controller 3003 also has the data of ZooKeeper.
    let storage = tempfile::tempdir().expect("a temporary directory");
    for (name, id) in [("it's-3001", 3001), ("it's-3002", 1), ("it's-3003", 3003)] {
        let inner = if id == 3003 { "version-2" } else { "__cluster_metadata-0" };
        fs::create_dir_all(storage.path().join(name).join(inner)).expect("a directory");
        fs::write(storage.path().join(name).join("meta.properties"), format!("node.id={id}\n"))
            .expect("a file");
    }
    let mut files = made("");
    for file in files.files.iter_mut().filter(|file| file.is_controller) {
        let text = format!("log.dirs={}/it's-{}\n", storage.path().display(), file.id);
        file.properties = Properties::parse("controller", text.as_bytes());
    }
    let runbook = rollback(&cluster_of(&files, None), Stage::Kraft).expect("there is a way back");
    let ran = run_step(
        &runbook,
        "3",
        r#"probe() { :; }; fetch() { :; }; restart() { :; }; ssh() { shift 2; sh -c "$*"; }; SERVICE_USER=$(id -un)"#,
        &[],
    );
    assert_eq!(ran.code, Some(0), "{}", ran.output);
    assert!(!storage.path().join("it's-3001").exists() && storage.path().join("it's-3002").exists());
    assert_eq!(fs::read_dir(&storage).expect("it exists").count(), 3);
    assert!(storage.path().join("it's-3003/version-2").exists());
    assert!(ran.output.contains("version-2 in it does not belong to controller-3003"), "{}", ran.output);
    assert!(ran.output.contains("delete the storage of controller-3002"), "{}", ran.output);
}

#[test]
fn rollback_stops_no_controller_without_a_working_zookeeper_shell() {
    let runbook = rollback(&cluster_of(&made(""), None), Stage::Kraft).expect("there is a way back");
    for (shell, stops) in
        [("return 127", 0), ("echo 'Insufficient permission : /config/brokers'", 0), ("echo null", 3)]
    {
        let ran =
            run_step(&runbook, "2", &format!("zk() {{ {shell}; }}; stop() {{ echo stop >>calls; }}"), &[]);
        assert_eq!(ran.calls.iter().filter(|call| *call == "stop").count(), stops, "{}", ran.output);
        assert_eq!(ran.code == Some(0), stops > 0, "{}", ran.output);
    }
}

#[test]
fn zookeeper_shell_is_also_found_under_its_name_in_confluent_platform() {
    let rename = "mv zookeeper-shell.sh zookeeper-shell";
    let ran = run_step(&plan(&cluster_of(&made(""), None)), "clean-up", rename, &[]);
    assert!(ran.calls.contains(&"zk delete /migration ".to_owned()), "{}", ran.output);
}

#[test]
fn step_changes_no_node_without_access_to_the_last_one() {
    const FUNCTIONS: &str = r#"
        ssh() { case "$*" in *'systemctl cat '*3003*) return 1 ;; *'root systemctl'*) echo change >>calls ;; esac; }
        put() { echo change >>calls; }
        gate() { case "$WITHOUT $*" in controller-3003*3003*) echo DONE ;; esac; }
    "#;
    let files = made("");
    let forward = plan(&cluster_of(&files, None));
    let back = rollback(&cluster_of(&files, None), Stage::Kraft).expect("there is a way back");
    for (runbook, step) in [(&forward, "controllers"), (&forward, "final"), (&back, "2")] {
        let ran = run_step(runbook, step, FUNCTIONS, &[]);
        assert!(ran.code == Some(1) && !ran.calls.contains(&"change".to_owned()), "{}", ran.output);
        assert!(ran.output.contains("missing on north: the service kafka-controller-3003"), "{}", ran.output);
    }
    let ran = run_step(&back, "2", &format!("{FUNCTIONS}WITHOUT=controller-3003"), &[]);
    assert_eq!(ran.code, Some(0), "{}", ran.output);
}

#[test]
fn controllers_on_one_host_get_separate_files_and_services() {
    let mut files = made("");
    files.files[2].properties.set("advertised.listeners", "CONTROLLER://south:9093", None);
    let cluster = cluster_of(&files, None);
    let ran = run_step(&plan(&cluster), "controllers", "", &[]);
    let expected = [("north", "-3001"), ("north", "-3002"), ("south", "")];
    let services = controller_services(&cluster);
    assert_eq!(services.len(), expected.len());
    for ((name, service), (host, suffix)) in services.into_iter().zip(expected) {
        let path = format!("/etc/kafka/controller{suffix}.properties");
        assert!(
            ran.installed.contains(&format!("{host}:{path}")) && service.contains(&path),
            "{:?}",
            ran.installed
        );
        assert_eq!(name, format!("kafka-controller{suffix}.service"));
    }
}

#[test]
fn replaced_file_is_kept_beside_earlier_copies() {
    const FUNCTIONS: &str = "mkdir -p m/replaced; echo first >m/replaced/broker-1.1
        fetch() { echo second; }; put() { cat m/replaced/*; }";
    let runbook = plan(&cluster_of(&made(""), None));
    let ran = run_step(&runbook, "brokers", FUNCTIONS, &[]);
    assert!(ran.output.contains("first\nsecond\n"), "{}", ran.output);
    let ran = run_step(&runbook, "brokers", "fetch() { return 1; }", &[]);
    assert!(ran.code == Some(1) && !ran.output.contains("restarting"), "{}", ran.output);
}

#[test]
fn missing_copy_of_the_installed_file_gets_a_warning() {
    let runbook = plan(&cluster_of(&made(""), None));
    for (fetch, is_warned) in [("fetch() { :; }", true), ("fetch() { echo broker.id=1; }", false)] {
        let ran = run_step(&runbook, "brokers", fetch, &[]);
        assert_eq!(ran.output.contains("neither compared nor kept"), is_warned, "{}", ran.output);
    }
}

#[test]
fn own_put_keeps_the_comparison_of_files_over_ssh() {
    const FUNCTIONS: &str =
        r#"FUNCTIONS=./own.sh; ssh() { case "$*" in *'|| cat '*) echo super.users=User:new ;; esac; }"#;
    let ran =
        run_step(&plan(&cluster_of(&made(""), None)), "brokers", FUNCTIONS, &[("own.sh", "put() { :; }\n")]);
    assert!(ran.calls.iter().any(|call| call.contains("--installed=")), "{}", ran.output);
    assert!(ran.output.contains("its previous file is in m/replaced/broker-1.1"), "{}", ran.output);
}

#[test]
fn first_step_lists_what_every_machine_lacks() {
    const FUNCTIONS: &str =
        r#"ssh() { case "$*" in *'systemctl cat'* | *'sudo -n -l'* | *random-uuid) return 1 ;; esac; }"#;
    let ran = run_step(&plan(&cluster_of(&made(""), None)), "controllers", FUNCTIONS, &[]);
    assert!(ran.code == Some(1) && ran.installed.is_empty(), "{}", ran.output);
    for missing in [
        "the service kafka-controller-3001 (",
        "sudo without a password for systemctl start kafka-controller-3003",
        "kafka-storage.sh in /opt/kafka/bin",
        "the service kafka (--broker-service)",
    ] {
        assert!(ran.output.contains(&format!("missing on north: {missing}")), "{missing} in {}", ran.output);
    }
}

#[test]
fn wait_ends_with_the_log_only_if_the_service_has_ended() {
    const FUNCTIONS: &str = r#"WAIT_MINUTES=1
        kr() { [ "$1" != wait ] || return 3; }
        ssh() {
          case "$*" in
            *is-active*) echo "$STATE"; : >has-waited ;;
            *NRestarts*) if [ -e has-waited ]; then echo "NRestarts=$LATER"; else echo "NRestarts=$AT_START"; fi ;;
            *journalctl*) echo AccessDenied ;;
          esac
        }"#;
    let runbook = plan(&cluster_of(&made(""), None));
    for (variables, code) in [
        ("STATE=failed AT_START=0 LATER=0", 1),
        ("STATE=active AT_START=0 LATER=2", 1),
        ("STATE=active AT_START=0 LATER=0", 3),
        // systemd keeps the count of a service that is repaired while it waits for its next restart.
        ("STATE=active AT_START=9 LATER=9", 3),
        ("STATE=active AT_START=9 LATER=10", 1),
        ("STATE=active AT_START= LATER=9", 3),
    ] {
        let ran = run_step(&runbook, "brokers", &format!("{variables}; {FUNCTIONS}"), &[]);
        assert_eq!(
            (ran.code, ran.output.contains("  AccessDenied")),
            (Some(code), code == 1),
            "{}",
            ran.output
        );
    }
}

#[test]
fn chatter_of_the_zookeeper_shell_is_left_out() {
    const FUNCTIONS: &str =
        r"zk() { printf 'Connecting to zk\n\nWATCHER::\n\nWatchedEvent state:SyncConnected\nvalue\n'; }";
    let ran = run_step(&plan(&cluster_of(&made(""), None)), "clean-up", FUNCTIONS, &[]);
    assert!(ran.output.contains("ZooKeeper: get /migration\nvalue\n"), "{}", ran.output);
}

#[test]
fn playbook_starts_no_detached_job() {
    let text = playbook(&plan(&cluster_of(&made(""), None)));
    assert!(text.contains("step: \"final\"") && !text.contains("async:"), "{text}");
}

#[test]
fn playbook_of_a_folder_calls_the_matching_step_of_its_script() {
    let files = made("");
    let access = Access { folder: some("/my folder"), ..Access::default() };
    let cluster = Cluster { access: &access, ..cluster_of(&files, None) };

    let forward = playbook(&plan(&cluster));
    assert!(forward.contains("exec sh '/my folder/plan.sh'") && !forward.contains("BROKERS="), "{forward}");

    let back = playbook(&rollback(&cluster, Stage::Migrate).expect("there is a way back"));
    let steps: Vec<&str> = back.lines().filter_map(|line| line.trim().strip_prefix("step: ")).collect();
    assert!(back.contains("/rollback.sh") && steps == ["\"2\"", "\"3\""], "{back}");
}

#[test]
fn installed_file_with_other_settings_stops_the_restart() {
    const FUNCTIONS: &str = r#"fetch() { echo super.users=User:new; }
        kr() { case "$*" in *--installed=*/broker-1.properties*) return "$CODE" ;; esac; }"#;
    let files = made("");
    let forward = plan(&cluster_of(&files, None));
    let back = rollback(&cluster_of(&files, None), Stage::Kraft).expect("there is a way back");
    for (runbook, step, variables, continues) in [
        (&forward, "controllers", "CODE=3", false),
        (&forward, "brokers", "CODE=3 UNSAFE=1", false),
        (&forward, "brokers", "CODE=0", true),
        (&back, "1", "CODE=3", false),
        (&back, "1", "CODE=3 UNSAFE=1", true),
        (&back, "1", "CODE=1", true),
    ] {
        let ran = run_step(runbook, step, &format!("{variables}; {FUNCTIONS}"), &[]);
        assert_eq!([ran.code == Some(0), ran.output.contains("starting")], [continues; 2], "{}", ran.output);
    }
}

#[test]
fn no_step_runs_in_another_cluster_but_an_unknown_id_stops_none() {
    const FUNCTIONS: &str = r#"kr() { case "$*" in
        'migrate export'*) [ -s export ] && cat export ;; quorum*) echo 3001 ;; *) echo "$*" >>calls ;; esac; }"#;
    let export = |id: &str| {
        let data = format!(r#"{{"version":"1","id":"{id}"}}"#);
        let document = serde_json::json!({"/cluster/id": {"data": data}}).to_string();
        let mut written = Vec::new();
        Dump::read(document.as_bytes()).expect("a dump").write(&mut written).expect("it is in memory");
        String::from_utf8(written).expect("text")
    };
    let (files, access) = (made(""), Access { cluster_id: some("-own_id"), ..Access::default() });
    let cluster = Cluster { access: &access, ..cluster_of(&files, None) };
    let back = rollback(&cluster, Stage::Kraft).expect("there is a way back");

    for runbook in [&plan(&cluster), &back] {
        for step in &runbook.steps {
            let ran = run_step(runbook, &step.name, FUNCTIONS, &[("export", &export("other"))]);
            assert!(
                ran.code == Some(2) && ran.calls.is_empty() && ran.installed.is_empty(),
                "{}",
                ran.output
            );
        }
    }
    for answer in [export("-own_id"), String::new()] {
        let ran = run_step(&back, "1", FUNCTIONS, &[("export", &answer)]);
        assert!(ran.code == Some(0) && !ran.installed.is_empty(), "{}", ran.output);
    }
}

#[test]
fn further_argument_runs_no_step() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let script = text::script(&plan(&cluster_of(&made(""), None)))
        .replace("case ${1:-} in", "step_final() { echo step; }\ncase ${1:-} in");
    for (arguments, code, output) in
        [(&["final"][..], 0, "step\n"), (&["final", "--help"], 2, ""), (&[], 2, "")]
    {
        let mut shell = Command::new("sh");
        let ran = shell.args(["-c", &script, "sh"]).args(arguments).current_dir(&directory).output();
        let ran = ran.expect("there is a shell");
        assert_eq!((ran.status.code(), ran.stdout.as_slice()), (Some(code), output.as_bytes()));
    }
}

#[test]
fn folder_is_marked_before_the_first_controller_is_set_up() {
    let (files, access) = (made(""), Access { folder: some("."), ..Access::default() });
    let runbook = plan(&Cluster { access: &access, ..cluster_of(&files, None) });
    let functions = format!("trap '[ ! -e {} ] || echo marked' EXIT", crate::prepared::STARTED);
    for (step, is_marked) in [("zookeeper", false), ("controllers", true)] {
        let ran = run_step(&runbook, step, &functions, &[]);
        assert_eq!(ran.output.ends_with("marked\n"), is_marked, "{}", ran.output);
    }
}
