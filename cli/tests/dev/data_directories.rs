//! Tests of clusters with one name in several data directories, which share a context.

use std::process::{Output, Stdio};

use super::{User, text, words};

/// Project with its own `KR_DATA_DIR`. Dropping it stops its clusters.
struct Project<'a> {
    user: &'a User,
    name: &'static str,
}

impl Project<'_> {
    fn kr(&self, line: &str) -> Output {
        let mut command = self.user.command(&words(line));
        command.env("KR_DATA_DIR", self.user.home.path().join(self.name));
        command.stdin(Stdio::null()).output().expect("kr runs")
    }

    fn done(&self, line: &str) -> String {
        let output = self.kr(line);
        assert!(output.status.success(), "{}: kr {line}: {output:?}", self.name);
        text(&output.stdout)
    }

    /// Starts a cluster with one topic, which has the name of the project.
    fn up(&self, options: &str) {
        self.done(&format!("dev up -d -n 1 --port 0 --topic {}:1 {options}", self.name));
    }

    fn topics(&self) -> String {
        self.done("topic list -o name")
    }
}

impl Drop for Project<'_> {
    fn drop(&mut self) {
        self.kr("dev down --all");
    }
}

#[test]
fn shared_context_leads_to_the_cluster_of_each_data_directory() {
    let user = &User::new();
    let [shop, blog] = ["shop", "blog"].map(|name| Project { user, name });
    shop.up("--secure scram");
    assert_eq!(user.done(&words("topic list -o name")), "shop\n", "the only cluster needs no variable");

    blog.up("");
    assert_eq!([shop.topics(), blog.topics()], ["shop\n", "blog\n"]);
    blog.done("topic create posts");
    assert_eq!(shop.done("journal -c dev -o name"), "", "the change of the other project is not listed");
    blog.done("topic delete posts --yes");
    let (code, message) = user.fails(&words("topic list"));
    assert!(code == 2 && message.contains("set KR_DATA_DIR"), "{message}");

    blog.done("dev down --delete --yes");
    assert_eq!(shop.topics(), "shop\n", "the context outlives the other cluster");
    for line in ["topic delete shop --yes", "-c dev topic delete shop --yes"] {
        assert_eq!(blog.kr(line).status.code(), Some(2), "{line}");
    }

    shop.done("dev down --delete --yes");
    assert_eq!(user.done(&words("context list -o name")), "");
}

#[test]
fn deleted_cluster_of_the_default_directory_is_not_replaced_by_another() {
    let user = &User::new();
    let shop = Project { user, name: "shop" };
    shop.up("");
    user.done(&words("dev up -d -n 1 --port 0"));
    user.done(&words("dev down --delete --yes"));
    shop.up("");

    assert_eq!(user.fails(&words("topic delete shop --yes")).0, 2);
    assert_eq!(shop.topics(), "shop\n");
}

#[test]
fn cluster_with_its_own_name_can_be_named_from_another_data_directory() {
    let user = &User::new();
    let [shop, blog] = ["shop", "blog"].map(|name| Project { user, name });
    shop.up("--name shop");

    assert_eq!(blog.done("-c shop topic list -o name"), "shop\n");
    assert_eq!(blog.kr("topic list").status.code(), Some(2), "the current context is no such choice");

    assert_eq!(blog.done("dev status -c shop -o jsonpath=$.items[0].state"), "ready\n");
    assert_eq!(blog.done("dev down -c shop"), "cluster \"shop\" was stopped\n");
    for line in ["topic list -c shop", "dev kill 1 -c shop"] {
        assert!(text(&blog.kr(line).stderr).contains("`kr dev up -c shop`"), "{line}");
    }
    user.done(&words("dev up -d -c shop"));
    blog.done("dev snapshot save first -c shop");
    assert_eq!(blog.done("dev snapshot list -o name"), "first\n");
    blog.done("dev snapshot restore first -c shop --yes");
    assert_eq!(shop.topics(), "shop\n");
}

#[test]
fn context_follows_its_cluster_to_other_ports_and_keeps_its_rules() {
    let user = &User::new();
    let shop = Project { user, name: "shop" };
    shop.up("");
    let file = user.home.path().join(".config/kr/config.toml");
    let before = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, format!("{before}read_only = true\n")).unwrap();

    shop.done("dev down");
    shop.up("--fresh");

    let servers = shop.done("dev status -o jsonpath=$.items[0].bootstrap");
    assert!(std::fs::read_to_string(&file).unwrap().contains(servers.trim()));
    assert_eq!(shop.kr("topic delete shop --yes").status.code(), Some(6));
}

#[test]
fn env_cancels_only_the_variables_that_select_other_servers() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0"));
    user.done(&words("context add prod -b 127.0.0.1:1"));
    let cancelled = |variables: &[(&str, &str)]| {
        let output = user.command(&words("dev env")).envs(variables.iter().copied()).output().unwrap();
        let printed = text(&output.stdout);
        let names = printed.lines().filter_map(|line| line.strip_prefix("export ")?.strip_suffix("=''"));
        names.collect::<Vec<_>>().join(" ")
    };

    let url = "http://127.0.0.1:1";
    let of_prod = [("KR_CONTEXT", "prod"), ("KR_SCHEMA_REGISTRY_URL", url), ("KR_CONNECT_URL", url)];
    assert_eq!(cancelled(&of_prod), "KR_CONNECT_URL KR_CONTEXT KR_SCHEMA_REGISTRY_URL");
    assert_eq!(cancelled(&[("KR_CONTEXT", "dev"), ("KR_CLIENT_ID", "mine")]), "");
}
