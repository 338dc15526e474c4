//! Plants a file under each name that `kr` uses, and runs all commands that write or delete files of a cluster.
//!
//! The file must stay as it is. A command may fail only if it names the file, and nothing else may remain at the end.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use kr_devcluster::{State, file_names};

use super::foreign_files::files;
use crate::{User, text, words};

const START: &str = "dev up -d -n 1 --port 0 --name dev";
const DELETE: &str = "dev down --delete --yes --name dev";
const ADDED_USER: &str = "bob";
const CONTENT: &str = "mine";

/// Options of clusters that together have all files.
const SHAPES: [&str; 4] =
    ["--schema-registry --log-dirs 2", "--secure scram", "--secure oauth", "--secure mtls"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Moment {
    BeforeCluster,
    AfterCluster,
}

fn cluster_dir(user: &User) -> PathBuf {
    user.home.path().join(".local/share/kr/clusters/dev")
}

/// Returns the commands that give a cluster all files of a shape. It runs afterwards.
fn growth(shape: &str) -> Vec<String> {
    let more = if shape.contains("--secure") {
        vec![format!("dev add-user {ADDED_USER} --name dev")]
    } else {
        ["dev env --name dev", "dev node add --name dev", "dev node replace-disk 2 --yes --name dev"]
            .map(str::to_owned)
            .into()
    };
    [vec![format!("{START} --fresh {shape}")], more].concat()
}

/// Returns each name with the first shape that uses it. Checks that the clusters have no other files, and that their
/// deletion leaves nothing.
fn names() -> BTreeMap<PathBuf, &'static str> {
    let mut shapes = BTreeMap::new();
    for shape in SHAPES {
        let user = User::new();
        let dir = cluster_dir(&user);
        for line in growth(shape) {
            user.done(&words(&line));
        }
        let names = file_names(&State::read(&dir).unwrap().unwrap(), &[ADDED_USER.to_owned()]);
        user.done(&words("dev down"));
        for file in files(&dir) {
            assert!(
                names.iter().any(|name| file.starts_with(dir.join(name))),
                "{} is not listed",
                file.display()
            );
        }
        user.done(&words(DELETE));
        assert!(!dir.exists(), "{shape}");

        // Their directories are names too.
        for name in names.iter().flat_map(|name| name.ancestors()).filter(|name| *name != Path::new("")) {
            shapes.entry(name.to_owned()).or_insert(shape);
        }
    }
    shapes
}

fn check(name: &Path, shape: &str, moment: Moment, is_linked: bool) {
    let user = User::new();
    let mut dir = cluster_dir(&user);
    fs::create_dir_all(dir.parent().unwrap()).unwrap();
    if is_linked {
        let disk = user.home.path().join("disk");
        fs::create_dir(&disk).and_then(|()| symlink(&disk, &dir)).unwrap();
        dir = disk;
    }
    if moment == Moment::AfterCluster {
        user.done(&words(START));
        user.done(&words("dev down"));
    }

    let mut planted = dir.join(name);
    if planted.exists() {
        return;
    }
    // A directory that `kr` deletes as a whole could be mistaken for another directory.
    if name.extension().is_some_and(|extension| extension == "tmp") || name.starts_with("node-2") {
        planted.push("notes");
    }
    fs::create_dir_all(planted.parent().unwrap()).unwrap();
    fs::write(&planted, CONTENT).unwrap();

    let case = format!("{} {moment:?} linked={is_linked}", name.display());
    let run = |line: &str| {
        let output = user.kr(&words(line));
        assert_eq!(fs::read_to_string(&planted).ok().as_deref(), Some(CONTENT), "{case}: {line}");
        let message = text(&output.stderr);
        // Behind a link, the message may name only the directory of the file.
        let named = if is_linked { Path::new(name.iter().next().unwrap()) } else { name };
        assert!(
            output.status.success() || message.contains(named.to_str().unwrap()),
            "{case}: {line}: {message}"
        );
        output.status.success()
    };
    if growth(shape).iter().all(|line| run(line)) {
        run("dev snapshot save base --name dev");
        run("dev snapshot restore base --name dev --yes");
        run("dev snapshot delete base --yes");
    }
    if dir.join("cluster.json").exists() {
        run(DELETE);
    }

    assert_eq!(files(&dir), [planted].into(), "{case}");
}

fn check_all(moment: Moment) {
    for (index, (name, shape)) in names().into_iter().enumerate() {
        // The short run tries each name behind a link at one of the two moments.
        let is_linked = (index % 2 == 0) == (moment == Moment::BeforeCluster);
        check(&name, shape, moment, is_linked);
        if option_env!("KR_TEST_LONG").is_some() {
            check(&name, shape, moment, !is_linked);
        }
    }
}

#[test]
fn file_planted_before_the_cluster_exists_is_kept() {
    check_all(Moment::BeforeCluster);
}

#[test]
fn file_planted_beside_a_cluster_is_kept() {
    check_all(Moment::AfterCluster);
}
