//! The sample cluster of `--sample`, whose files are in `migrate/sample`.
//!
//! `kr migrate prepare` copies them into its folder, where they are ordinary inputs. The other commands parse the
//! embedded text. The sample is never combined with the files or the nodes of a real cluster.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use kr_kafka::properties::Properties;
use kr_migrate::prepared::Input;
use kr_migrate::source::dump::Dump;
use kr_text::shell::operand;

use crate::commands::prelude::*;

/// Folder of `kr migrate prepare --sample`, unless the user names one.
pub(super) const DEFAULT_FOLDER: &str = "sample-migration";
/// Hint for a command that got no input.
pub(super) const HINT: &str = "to try a sample cluster, run `kr migrate dry-run --sample`";
/// Directory of the sample's files in the folder of a migration.
const DIRECTORY: &str = "sample";
/// Options of a folder that neither select a cluster nor describe one.
const ALLOWED_OPTIONS: [&str; 5] = ["config", "controller-dir", "metadata-version", "voters", "waivers"];

/// File that is embedded in the program.
struct SampleFile {
    name: &'static str,
    content: &'static [u8],
}

macro_rules! embed {
    ($name:literal) => {
        SampleFile { name: $name, content: include_bytes!(concat!("../../../../migrate/sample/", $name)) }
    };
}

const README: SampleFile = embed!("README.txt");
const ZOOKEEPER: SampleFile = embed!("zookeeper.json");
const BROKERS: [SampleFile; 3] =
    [embed!("broker-1.properties"), embed!("broker-2.properties"), embed!("broker-3.properties")];

/// Returns the content of the sample's ZooKeeper.
pub(super) fn dump() -> Dump {
    Dump::read(ZOOKEEPER.content).expect("the embedded dump is valid")
}

/// Returns the settings of the sample's brokers.
pub(super) fn brokers() -> Vec<Properties> {
    BROKERS.iter().map(|file| Properties::parse(format!("{DIRECTORY}/{}", file.name), file.content)).collect()
}

/// Tells the user that the command works on the sample.
///
/// Returns a usage error if a typed option belongs to a real cluster.
pub(super) fn select<'a>(
    mut typed: impl Iterator<Item = &'a str>,
    context: &mut Context,
) -> Result<(), CliError> {
    if let Some(name) = typed.find(|name| !ALLOWED_OPTIONS.contains(name)) {
        let error = CliError::usage(format!("--{name} cannot be used with the sample cluster"));
        return Err(error.hint("for your own cluster, use neither --sample nor the folder of the sample"));
    }
    deselect_context(context);
    context.note("this is a sample cluster, not yours");
    Ok(())
}

/// Keeps the name of the user's current context out of hints and JSON documents.
pub(super) fn deselect_context(context: &mut Context) {
    context.config.context = None;
}

/// Writes the files of the sample into a folder. Files of an earlier copy stay as they are.
pub(super) fn write_missing_files(folder: &Path) -> io::Result<()> {
    let directory = folder.join(DIRECTORY);
    fs::create_dir_all(&directory)?;
    for file in [README, ZOOKEEPER].into_iter().chain(BROKERS) {
        match File::create_new(directory.join(file.name)) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            created => created?.write_all(file.content)?,
        }
    }
    Ok(())
}

/// Returns the options that select the copy in a folder.
pub(super) fn inputs_in(folder: &Path) -> [(Input, PathBuf); 2] {
    let directory = folder.join(DIRECTORY);
    [(Input::ZkDump, directory.join(ZOOKEEPER.name)), (Input::Properties, directory)]
}

/// Returns the next step in the repair of the sample: of its copy in a folder, or else of the embedded one.
pub(super) fn repair_advice(folder: Option<&Path>) -> String {
    match folder {
        Some(folder) => format!(
            "edit the sample as {} describes, then run `kr migrate prepare {}`",
            folder.join(DIRECTORY).join(README.name).display(),
            operand(&folder.display().to_string()),
        ),
        None => "`kr migrate prepare --sample` writes a copy of the sample that you can repair.".to_owned(),
    }
}
