//! Tests of cluster directories that users have copied, renamed, created or damaged.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use super::{User, words};

impl User {
    fn cluster_path(&self, name: &str) -> PathBuf {
        self.home.path().join(".local/share/kr/clusters").join(name)
    }

    fn copy_cluster(&self, from: &str, to: &std::path::Path) {
        assert!(
            Command::new("cp").arg("-R").arg(self.cluster_path(from)).arg(to).status().unwrap().success()
        );
    }
}

#[test]
#[cfg(unix)]
fn copy_runs_beside_its_original_and_never_leads_to_it() {
    let user = User::new();
    let run = |line: &str| user.done(&words(line));
    let port = super::lasting_port();
    run(&format!(
        "dev up -d -n 1 --port {port} --name shop --topic orders:1 --schema-registry={}",
        super::lasting_port()
    ));
    run("dev down --name shop");
    user.copy_cluster("shop", &user.cluster_path("trial"));
    run("dev up -d --name shop");

    assert_eq!(run("dev list -o name"), "shop\ntrial\n");
    assert!(user.fails(&words("dev env --name trial")).1.contains("lead to the cluster in"));
    run("dev up -d --name trial --topic experiment:1");
    assert_eq!(run("-c shop topic list -o name"), "_schemas\norders\n");
    assert_eq!(run("-c trial topic list -o name"), "_schemas\nexperiment\norders\n");

    // Both have the same cluster id, and now take turns on one port.
    run("dev down --all");
    run(&format!("dev up -d --name trial --port {port}"));
    for line in ["-c shop topic delete orders --yes", "-c shop schema list"] {
        assert!(user.fails(&words(line)).1.contains("lead to the cluster in"), "{line}");
    }
    assert_eq!(run("-c trial topic list -o name"), "_schemas\nexperiment\norders\n");
}

#[test]
#[cfg(unix)]
fn stopped_copy_in_another_data_directory_does_not_lead_to_its_original() {
    let user = User::new();
    user.done(&words(&format!("dev up -d -n 1 --port {} --topic orders:1", super::lasting_port())));
    let other_root = user.home.path().join("other");
    fs::create_dir_all(other_root.join("clusters")).unwrap();
    user.copy_cluster("dev", &other_root.join("clusters/dev"));

    for line in ["topic delete orders --yes", "dev env"] {
        let output = user.command(&words(line)).env("KR_DATA_DIR", &other_root).output().unwrap();
        assert!(!output.status.success(), "{line}");
    }
    assert_eq!(user.done(&words("topic list -o name")), "orders\n");
}

#[test]
#[cfg(unix)]
fn copy_of_an_ephemeral_cluster_is_no_leftover() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --name run-1 --ephemeral"));
    let other_root = user.home.path().join("other");
    fs::create_dir_all(other_root.join("clusters")).unwrap();
    let copies = [user.cluster_path("evidence"), other_root.join("clusters/run-1")];
    for copy in &copies {
        user.copy_cluster("run-1", copy);
    }

    let start = ["dev", "run", "-n", "1", "--", "true"];
    assert!(user.command(&start).env("KR_DATA_DIR", &other_root).status().unwrap().success());
    assert!(user.command(&start).status().unwrap().success());

    assert!(copies.iter().all(|copy| copy.join("cluster.json").exists()));
    assert_eq!(user.item(&words("dev status --name run-1"))["state"], "ready");
}

#[test]
fn cluster_starts_wherever_its_list_of_files_is_cut() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --secure scram --topic orders:1"));
    user.produce("orders", 0..5);
    user.done(&words("dev down"));
    let directory = user.cluster_path("dev");
    let list = directory.join("kr-files.jsonl");
    let whole = fs::read_to_string(&list).unwrap();
    fs::write(directory.join("notes.txt"), "mine").unwrap();

    let line_ends = whole.match_indices('\n').map(|(position, _)| position + 1);
    for length in line_ends.chain([5, whole.len() / 2]).rev() {
        fs::write(&list, &whole[..length]).unwrap();
        user.done(&words("dev up -d --port 0"));
        assert_eq!(user.consume("orders").len(), 5, "{}", &whole[..length]);
        user.done(&words("dev down"));
    }

    fs::write(&list, &whole[..whole.len() / 3]).unwrap();
    fs::write(directory.join("logs/node-1.log.1"), "mine").unwrap();
    user.done(&words("dev down --delete --yes"));
    assert_eq!(fs::read_dir(&directory).unwrap().count(), 2);
    assert!(["notes.txt", "logs/node-1.log.1"].iter().all(|name| directory.join(name).exists()));
}

#[test]
#[cfg(unix)]
fn log_directories_are_private_in_a_public_directory() {
    use std::os::unix::fs::PermissionsExt;

    let user = User::new();
    let directory = user.cluster_path("dev");
    let log_dirs = ["node-1", "node-1-dir-2"].map(|name| directory.join(name));
    let modes = || log_dirs.each_ref().map(|dir| dir.metadata().unwrap().permissions().mode() & 0o777);
    fs::create_dir_all(&directory).unwrap();
    user.done(&words("dev up -d -n 1 --port 0 --log-dirs 2"));
    assert_eq!(modes(), [0o700; 2]);

    // Earlier releases left them open.
    user.done(&words("dev down"));
    for dir in &log_dirs {
        fs::set_permissions(dir, PermissionsExt::from_mode(0o755)).unwrap();
    }
    user.done(&words("dev up -d --port 0"));
    assert_eq!(modes(), [0o700; 2]);
}

#[test]
fn local_proxy_is_advertised_to_clients_but_not_used_by_nodes_or_the_context() {
    let user = User::new();
    // Nothing listens at the addresses of the proxy.
    let port: u16 = super::lasting_port().parse().unwrap();
    let up = format!("dev up -d -n 2 --port 0 --topic orders:2:2 --advertise localhost:{port}");
    let ready = user.item(&words(&up));

    assert_eq!(ready["advertised_servers"], format!("localhost:{port},localhost:{}", port + 1));
    let brokers = user.done(&words("broker list"));
    assert!(brokers.contains("localhost") && brokers.contains(&(port + 1).to_string()), "{brokers}");
    user.produce("orders", 0..5);
    assert_eq!(user.consume("orders").len(), 5);

    let second = format!("dev up -d -n 1 --port 0 --name second --advertise localhost:{port}");
    assert!(user.fails(&words(&second)).1.contains("already advertises"));
    user.done(&words("dev down"));
    user.done(&words(&second));
}
