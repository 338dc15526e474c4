//! Forbids import cycles between folders, and limits those between files. Modules that use each other can only be
//! understood together.
//!
//! Reads the paths in the sources, such as `crate::output::{Cell, page::list}`, without the help of the compiler.
//! `lib.rs` is not counted, because it uses all modules. Tests may use everything.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use crate::tree;

/// Maximum number of files in a cycle, for each crate that has more than [`LARGEST_CYCLE`]. Lower it when a cycle
/// shrinks.
const LARGER_CYCLES: [(&str, usize); 7] = [
    ("cli", 8),
    ("devcluster/coordinator", 5),
    ("devcluster/node", 10),
    ("devcluster/raft", 6),
    ("devcluster/traffic", 5),
    ("lib/client", 5),
    ("tests", 20),
];

/// Maximum number of files in a cycle in all other crates.
const LARGEST_CYCLE: usize = 3;

/// Names of a module and its parents: `["commands", "topic", "list"]`.
type Module = Vec<String>;

/// Paths in a module.
struct Paths<'a> {
    /// Paths that the code uses.
    used: Vec<Vec<&'a str>>,
    /// Paths of `pub use`, by the name that they end with.
    reexported: BTreeMap<&'a str, Vec<&'a str>>,
}

/// Modules that each module uses.
type Uses = BTreeMap<Module, BTreeSet<Module>>;

/// Imports of each crate, by its directory. The tests share them, because reading them takes seconds.
static CRATES: LazyLock<BTreeMap<String, Uses>> = LazyLock::new(|| {
    let names = crate_directories().into_iter();
    names.map(|name| (name.clone(), modules_used_by_each(&format!("{name}/src/")))).collect()
});

#[test]
fn cycles_between_files_are_small() {
    let mut faults = Vec::new();
    for (name, uses) in CRATES.iter() {
        let limit = LARGER_CYCLES.iter().find(|(listed, _)| *listed == name.as_str());
        let limit = limit.map_or(LARGEST_CYCLE, |(_, limit)| *limit);
        for cycle in cycles(uses) {
            if cycle.len() > limit {
                let files: Vec<String> = cycle.iter().map(|module| module.join("/")).collect();
                let (count, files) = (files.len(), files.join(", "));
                faults
                    .push(format!("{count} files of {name} form a cycle, and at most {limit} may: {files}"));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn folders_do_not_import_each_other() {
    let mut faults = Vec::new();
    for (name, uses) in CRATES.iter() {
        let cycles = folder_cycles(uses);
        faults.extend(cycles.iter().map(|cycle| format!("in {name}/src: {cycle}")));
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn no_command_imports_another() {
    let command = |module: &Module| match module.as_slice() {
        [commands, name, ..] if commands == "commands" && name != "prelude" => Some(name.clone()),
        _ => None,
    };
    let mut faults = Vec::new();
    for (module, used) in &CRATES["cli"] {
        let Some(own) = command(module) else { continue };
        let others = used.iter().filter(|used| command(used).is_some_and(|other| other != own));
        faults.extend(others.map(|used| format!("{} uses {}", module.join("/"), used.join("/"))));
    }
    assert!(faults.is_empty(), "move the shared code to lib/ops, or out of commands:\n{}", faults.join("\n"));
}

#[test]
fn cycle_between_folders_is_found_although_no_files_form_one() {
    let module = |path: &str| -> Module { path.split('/').map(str::to_owned).collect() };
    let uses = |edges: [(&str, &[&str]); 5]| -> Uses {
        edges.iter().map(|(from, to)| (module(from), to.iter().map(|path| module(path)).collect())).collect()
    };
    let circular = uses([
        ("x/a/1", &["x/b/1"]),
        ("x/a/2", &[]),
        ("x/b/1", &[]),
        ("x/b/2", &["x/c"]),
        ("x/c", &["x/a/2"]),
    ]);
    assert_eq!(folder_cycles(&circular).len(), 1);
    let layered =
        uses([("x/a/1", &["x/b/1"]), ("x/a/2", &[]), ("x/b/1", &[]), ("x/b/2", &["x/c"]), ("x/c", &[])]);
    assert_eq!(folder_cycles(&layered), [""; 0]);
}

#[test]
fn paths_in_groups_are_read() {
    let found = paths(&words("use crate::output::{Cell, page::{self, list}}; super::run::<u8>(x)"));
    let found: Vec<String> = found.iter().map(|path| path.join("::")).collect();
    let expected =
        ["crate::output::Cell", "crate::output::page::self", "crate::output::page::list", "super::run"];
    assert_eq!(found, expected);
}

/// Returns the directories of all crates.
fn crate_directories() -> Vec<String> {
    let manifests = tree::files("", &["Cargo.toml"]);
    manifests.iter().filter_map(|file| file.path.strip_suffix("/Cargo.toml").map(str::to_owned)).collect()
}

/// Describes each cycle among the entries of one directory that contains at least two folders.
fn folder_cycles(uses: &Uses) -> Vec<String> {
    let mut entries = Uses::new();
    let mut imports: BTreeMap<(Module, Module), Vec<String>> = BTreeMap::new();
    for (module, used) in uses.iter().flat_map(|(module, used)| used.iter().map(move |used| (module, used))) {
        // A module and one of its ancestors belong to the same folder.
        let Some(depth) = module.iter().zip(used).position(|(left, right)| left != right) else { continue };
        let (from, to) = (module[..=depth].to_vec(), used[..=depth].to_vec());
        entries.entry(from.clone()).or_default().insert(to.clone());
        entries.entry(to.clone()).or_default();
        imports.entry((from, to)).or_default().push(format!("{} -> {}", module.join("/"), used.join("/")));
    }
    let is_folder =
        |entry: &Module| uses.keys().any(|module| module.len() > entry.len() && module.starts_with(entry));
    let describe = |cycle: BTreeSet<&Module>| {
        let inner = imports.iter().filter(|((from, to), _)| cycle.contains(from) && cycle.contains(to));
        let lines = inner.map(|(_, imports)| format!("\n  {} of this kind: {}", imports.len(), imports[0]));
        let names: Vec<String> = cycle.iter().map(|entry| entry.join("/")).collect();
        format!("{} form a cycle{}", names.join(", "), lines.collect::<String>())
    };
    let has_two_folders =
        |cycle: &BTreeSet<&Module>| cycle.iter().filter(|entry| is_folder(entry)).count() > 1;
    cycles(&entries).into_iter().filter(has_two_folders).map(describe).collect()
}

/// Returns the sets of modules in which each one uses all others, directly or indirectly.
fn cycles(uses: &Uses) -> BTreeSet<BTreeSet<&Module>> {
    let reached: BTreeMap<&Module, BTreeSet<&Module>> =
        uses.keys().map(|module| (module, reachable(module, uses))).collect();
    let cycle_of = |module: &Module| -> BTreeSet<&Module> {
        reached[module].iter().copied().filter(|other| reached[other].contains(module)).collect()
    };
    uses.keys().map(cycle_of).filter(|cycle| !cycle.is_empty()).collect()
}

/// Returns the modules that a module uses, directly or through others.
fn reachable<'a>(from: &'a Module, uses: &'a Uses) -> BTreeSet<&'a Module> {
    let mut found = BTreeSet::new();
    let mut open = vec![from];
    while let Some(module) = open.pop() {
        open.extend(uses[module].iter().filter(|used| found.insert(*used)));
    }
    found
}

pub(crate) fn modules_used_by_each(sources: &str) -> Uses {
    let mut files = tree::files(sources, &[".rs"]);
    files.retain(|file| {
        !file.path[sources.len()..].trim_end_matches(".rs").split('/').any(|name| name == "tests")
    });
    let module = |path: &str| -> Module {
        let path = path.trim_start_matches(sources).trim_end_matches(".rs").trim_end_matches("/mod");
        path.split('/').map(str::to_owned).collect()
    };
    let modules: BTreeMap<Module, Paths<'_>> =
        files.iter().map(|file| (module(&file.path), paths_in(without_tests(&file.text)))).collect();
    let used_by = |module: &Module, paths: &Paths<'_>| -> BTreeSet<Module> {
        let found = paths.used.iter().filter_map(|path| defining_module(path, module, &modules));
        found.filter(|used| used != module && *used != ["lib"]).collect()
    };
    let inner = modules.iter().filter(|(module, _)| **module != ["lib"]);
    inner.map(|(module, paths)| (module.clone(), used_by(module, paths))).collect()
}

/// Separates re-exports from the other paths. A module that only re-exports an item does not depend on it.
fn paths_in(code: &str) -> Paths<'_> {
    let words = words(code);
    let mut paths = Paths { used: Vec::new(), reexported: BTreeMap::new() };
    for statement in words.split_inclusive(|word| *word == ";") {
        // `pub use` or `pub(crate) use`.
        let reexport = statement.windows(2).position(|pair| matches!(pair, ["pub" | ")", "use"]));
        let (code, reexport) = statement.split_at(reexport.unwrap_or(statement.len()));
        paths.used.extend(self::paths(code));
        paths.reexported.extend(self::paths(reexport).into_iter().map(|path| (path[path.len() - 1], path)));
    }
    paths
}

/// Returns the module that defines the item of a path in `module`, or `None` if it belongs to another crate.
fn defining_module(path: &[&str], module: &Module, modules: &BTreeMap<Module, Paths<'_>>) -> Option<Module> {
    let mut resolved = if path[0] == "crate" { Module::new() } else { module.clone() };
    for name in path {
        match *name {
            "crate" | "self" => {}
            "super" => drop(resolved.pop()),
            name => resolved.push(name.to_owned()),
        }
    }
    let is_own = matches!(path[0], "crate" | "self" | "super");
    let least = if is_own { 1 } else { module.len() + 1 };
    let mut item = None;
    while resolved.len() >= least {
        if let Some(paths) = modules.get(&resolved) {
            let original = item.and_then(|item: String| paths.reexported.get(item.as_str()));
            return original.and_then(|path| defining_module(path, &resolved, modules)).or(Some(resolved));
        }
        item = resolved.pop();
    }
    None
}

pub(crate) fn without_tests(text: &str) -> &str {
    text.split("#[cfg(test)]\nmod tests {").next().unwrap_or(text)
}

/// Splits code into names, `::` and other signs. Leaves out comments and the visibility `pub(in PATH)`.
pub(crate) fn words(code: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
        let mut rest =
            line.split_once("pub(in ").and_then(|(_, rest)| rest.split_once(')')).map_or(line, |r| r.1);
        while let Some(first) = rest.chars().next() {
            let name = rest.find(|c| !is_in_name(c)).unwrap_or(rest.len());
            let length = if rest.starts_with("::") { 2 } else { name.max(first.len_utf8()) };
            words.extend(Some(&rest[..length]).filter(|word| !word.trim().is_empty()));
            rest = &rest[length..];
        }
    }
    words
}

fn is_in_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Returns all paths of at least two names.
fn paths<'a>(words: &[&'a str]) -> Vec<Vec<&'a str>> {
    let mut found = Vec::new();
    let mut at = 0;
    while at < words.len() {
        let is_path = words[at].starts_with(is_in_name) && words.get(at + 1) == Some(&"::");
        at = if is_path { read_path(words, at, &[], &mut found) } else { at + 1 };
    }
    found
}

/// Reads the path that begins at `at` and returns the index after it. A group such as `{a, b::c}` ends several paths.
fn read_path<'a>(
    words: &[&'a str],
    mut at: usize,
    prefix: &[&'a str],
    found: &mut Vec<Vec<&'a str>>,
) -> usize {
    let mut path = prefix.to_vec();
    while words.get(at).is_some_and(|word| word.starts_with(is_in_name)) {
        path.push(words[at]);
        if words.get(at + 1) != Some(&"::") {
            at += 1;
            break;
        }
        at += 2;
        if words.get(at) == Some(&"{") {
            at += 1;
            while words.get(at).is_some_and(|word| *word != "}") {
                let is_name = words[at].starts_with(is_in_name);
                at = if is_name { read_path(words, at, &path, found) } else { at + 1 };
            }
            return at + 1;
        }
    }
    found.push(path);
    at
}
