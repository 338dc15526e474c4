//! Tests of the cluster that a command acts on: with global options, and after `kr dev up`.

use super::{User, lasting_port, text, words};

/// Starts a cluster with one node and returns its address.
fn up(user: &User, name: &str) -> String {
    let ready = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--name", name]);
    ready["bootstrap_servers"].as_str().expect("the value is a string").to_owned()
}

#[test]
fn global_options_select_a_local_cluster_or_are_refused() {
    let user = User::new();
    up(&user, "dev");
    let other = up(&user, "other");
    user.done(&["context", "add", "prod", "-b", &other]);
    assert_eq!(user.item(&["-b", &other, "dev", "status"])["name"], "other");
    assert_eq!(user.item(&["-c", "other", "dev", "up", "-d"])["name"], "other");
    let by_variable = user.command(&["dev", "status", "-o", "name"]).env("KR_BOOTSTRAP", &other).output();
    assert_eq!(text(&by_variable.expect("kr runs").stdout), "other\n");
    for (line, reason) in [
        ("dev pause 1 -b 127.0.0.1:1", "no cluster of `kr dev` has the address"),
        (&format!("dev pause 1 --name dev -b {other}"), "but -b selects \"other\""),
        ("dev pause 1 --name dev -c other", "but -c selects \"other\""),
        ("dev pause 1 --name dev -c prod", "does not belong to a cluster"),
        ("dev up -d -c prod", "does not belong to a cluster"),
        ("dev pause 1 --dry-run", "--dry-run"),
    ] {
        let (code, message) = user.fails(&line.split(' ').collect::<Vec<_>>());
        assert!(code == 2 && message.contains(reason), "{line}: {code} {message}");
    }
    user.done(&["-b", &other, "dev", "pause", "1"]);
    let state = |name| user.item(&["dev", "status", "--name", name])["nodes"][0]["state"].clone();
    assert_eq!([state("dev"), state("other")], ["running", "paused"]);
}

#[test]
fn deletion_needs_a_name_if_the_current_and_the_default_cluster_differ() {
    let user = User::new();
    up(&user, "shop");
    up(&user, "dev");

    for line in
        ["down --delete --yes", "snapshot restore saved --yes", "node remove 1", "node replace-disk 1 --yes"]
    {
        let (code, message) = user.fails(&super::words(&format!("dev {line}")));
        assert!(code == 2 && message.contains("--name dev or --name shop"), "{line}: {message}");
    }
    assert_eq!(user.item(&["dev", "down"])["name"], "shop");

    let (_, message) = user.fails(&["context", "remove", "dev"]);
    assert!(message.contains("`kr dev down --delete -c dev`"), "{message}");
    assert_eq!(user.item(&super::words("dev down --delete --yes -c dev"))["name"], "dev");
    assert_eq!(user.item(&super::words("dev down --delete --yes"))["name"], "shop");
}

#[test]
fn global_option_without_an_effect_gets_a_warning() {
    let user = User::new();
    up(&user, "dev");
    for line in [
        "-X client.id=x dev status",
        "--command-config /dev/null dev status",
        "-c dev dev run -n 1 -- true",
        "-c dev dev list",
        "--timeout 30s dev env",
        "-c dev dev down --all",
    ] {
        let words = super::words(line);
        let output = user.kr(&words);
        let warning = format!("warning: {} has no effect here", words[0]);
        assert!(output.status.success() && text(&output.stderr).contains(&warning), "{line}: {output:?}");
    }
}

#[test]
fn up_names_the_command_that_switches_if_other_commands_go_elsewhere() {
    let user = User::new();
    let first = up(&user, "first");
    up(&user, "second");
    let warning = |name: &str, variables: &[(&str, &str)]| {
        let mut command = user.command(&["dev", "up", "-d", "--name", name]);
        text(
            &command
                .envs(variables.iter().copied())
                .current_dir(user.home.path())
                .output()
                .expect("kr runs")
                .stderr,
        )
    };
    assert_eq!(warning("first", &[]), "");
    assert_eq!(
        warning("second", &[]),
        "note: other commands do not use cluster \"second\": the current context is \"first\"\n\
         hint: switch to it with `kr context use second`\n"
    );
    assert_eq!(warning("second", &[("KR_CONTEXT", "second")]), "");
    assert!(warning("first", &[("KR_CONTEXT", "second")]).contains("`export KR_CONTEXT=first`"));
    assert!(
        warning("second", &[("KR_BOOTSTRAP", &first)]).contains("`eval \"$(kr dev env --name second)\"`")
    );

    std::fs::write(user.home.path().join(".kr.toml"), "current = \"second\"\n")
        .expect("the file can be written");
    let trusted = user.command(&["context", "trust", "--yes"]).current_dir(user.home.path()).output();
    assert!(trusted.expect("kr runs").status.success());
    assert!(warning("first", &[]).contains("`export KR_CONTEXT=first`"));
}

#[test]
fn up_warns_if_the_current_context_has_its_address_but_not_its_login() {
    for (options, is_warned) in [("--secure scram", true), ("", false)] {
        let (user, port) = (User::new(), lasting_port());
        user.done(&["context", "add", "prod", "--use", "-b", &format!("127.0.0.1:{port}")]);
        let output = user.kr(&super::words(&format!("dev up -d -n 1 --port {port} {options}")));
        let has_hint = text(&output.stderr).contains("`kr context use dev`");
        assert!(output.status.success() && has_hint == is_warned, "{output:?}");
    }
}

#[test]
fn stopped_cluster_is_not_confused_with_another_on_its_port() {
    let user = User::new();
    let up = format!("dev up -d -n 1 --port {} --topic o:1 --name", super::lasting_port());
    let one = user.item(&words(&format!("{up} one")));
    user.done(&words("dev down --name one"));
    user.done(&words(&format!("{up} two")));
    user.produce_with(&words("o -c two"), 0..2);

    let (code, message) = user.fails(&words("-c one topic trim o --to end -y"));
    assert!(code == 4 && message.contains("dev cluster \"one\" has the id"), "{message}");
    let mut in_shell = user.command(&words("topic trim o --to end -y"));
    in_shell.env("KR_DEV_NAME", "one").env("KR_BOOTSTRAP", one["bootstrap_servers"].as_str().unwrap());
    assert_eq!(in_shell.output().unwrap().status.code(), Some(4));
    assert_eq!(user.done(&words("consume o -c two")), "0\n1\n");

    user.done(&words("dev down --name two"));
    user.done(&words(&format!("{up} one --fresh")));
    user.produce_with(&words("o -c one"), 0..2);
}
