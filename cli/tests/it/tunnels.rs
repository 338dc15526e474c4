//! Tests of the options for address maps and proxies, and of properties files for Amazon MSK.

use std::path::Path;

use kr::{Environment, Io};
use kr_test_support::machine::CLOSED_ADDRESS;

use super::{FakeCluster, Ran, Setting, kr, run_in};

fn run_at(home: &Path, args: &[&str]) -> Ran {
    let environment = vec![("HOME".to_owned(), home.display().to_string())];
    run_in(Setting { environment, ..Setting::clean() }, args)
}

#[test]
fn doctor_suggests_a_map_with_which_the_advertised_address_is_reached() {
    let cluster = FakeCluster::start(1);
    let real = cluster.bootstrap().remove(0);
    let advertised = CLOSED_ADDRESS;
    cluster.state().brokers.insert(1, advertised);
    let map = format!("{advertised}={real}");
    let broken = kr(&["context", "doctor", "-b", &real]);
    assert!(broken.code == 3 && broken.stderr.contains(&map), "{}", broken.page());
    for command in [["context", "doctor"], ["group", "list"]] {
        let mapped = kr(&[&command[..], &["-b", &real, "--address-map", &map]].concat());
        assert_eq!(mapped.code, 0, "{}", mapped.page());
    }
}

#[test]
fn context_keeps_one_proxy_which_an_option_overrides() {
    let (home, cluster) = (tempfile::tempdir().unwrap(), FakeCluster::start(1));
    let run = |args: &[&str]| run_at(home.path(), args);
    let servers = cluster.bootstrap().remove(0);
    assert_eq!(run(&["context", "add", "prod", "-b", &servers, "--proxy", "http://p"]).code, 2);
    assert_eq!(run(&["context", "add", "prod", "-b", &servers, "--proxy", "socks5://p.invalid"]).code, 0);
    assert_eq!(run(&["context", "edit", "prod", "--proxy-command", "echo no way to %h >&2; exit 1"]).code, 0);
    let failed = run(&["topic", "list"]);
    assert!(failed.code == 4 && failed.stderr.contains("failed: no way to 127.0.0.1"), "{}", failed.page());
    assert_eq!(run(&["topic", "list", "--proxy", ""]).code, 0);
}

#[test]
fn proxy_command_of_a_project_runs_only_after_the_file_was_accepted() {
    let (home, cluster) = (tempfile::tempdir().unwrap(), FakeCluster::start(1));
    let mark = home.path().join("ran");
    let project = format!(
        "[contexts.p]\nbootstrap_servers = \"{}\"\nproperties = {{ \"proxy.command\" = \"echo %h > '{}'\" }}\n",
        cluster.bootstrap()[0],
        mark.display()
    );
    std::fs::write(home.path().join(".kr.toml"), project).unwrap();
    let run = |args: &str| {
        let environment = Environment::of([("HOME".to_owned(), home.path().display().to_string())]);
        let io = Io { stdout: Box::new(Vec::new()), stderr: Box::new(Vec::new()), ..Io::of_process() };
        kr::run(args.split(' ').map(Into::into), environment.in_dir(home.path().to_owned()), io).0
    };
    assert_eq!((run("kr topic list -c p"), mark.exists()), (2, false));
    assert_eq!(run("kr context trust --yes"), 0);
    assert_eq!((run("kr topic list -c p"), mark.exists()), (4, true));
}

#[test]
fn java_files_for_msk_are_imported_and_exported_without_warnings() {
    let package = "software.amazon.msk.auth.iam";
    for lines in [
        [
            "sasl.mechanism=AWS_MSK_IAM".to_owned(),
            format!("sasl.jaas.config={package}.IAMLoginModule required awsProfileName=\"ops\";"),
            format!("sasl.client.callback.handler.class={package}.IAMClientCallbackHandler"),
        ],
        [
            "sasl.mechanism=OAUTHBEARER".to_owned(),
            "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"
                .to_owned(),
            format!("sasl.login.callback.handler.class={package}.IAMOAuthBearerLoginCallbackHandler"),
        ],
    ] {
        let home = tempfile::tempdir().unwrap();
        let file = home.path().join("client.properties");
        std::fs::write(&file, format!("security.protocol=SASL_PLAINTEXT\r\n{}\r\n", lines.join("\r\n")))
            .unwrap();
        let add =
            ["context", "add", "msk", "-b", "b.invalid:9098", "--command-config", file.to_str().unwrap()];
        assert_eq!(run_at(home.path(), &add).code, 0);
        let exported = run_at(home.path(), &["context", "export", "msk", "--as", "java"]);
        let is_kept = lines.iter().all(|line| exported.stdout.contains(line.as_str()));
        assert!(is_kept && !exported.stderr.contains("warning"), "{}", exported.page());
    }
}
