//! Options that select the source of the ZooKeeper metadata.

use std::convert::Infallible;
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use kr_kafka::release::Release;
use kr_migrate::convert::Settings;
use kr_migrate::source::dump::Dump;
use kr_migrate::source::zk_files::{Followed, Members, ZkFiles};
use kr_migrate::source::zookeeper::{PhaseNodes, ZooKeeper};
use kr_migrate::tree::Tree;
use kr_text::list::first_few;

use super::sample;
use super::zookeeper::{self, ZooKeeperArgs};
use crate::commands::prelude::*;

/// Heading of these options.
pub const HEADING: &str = "Input";

/// Default of `--metadata-version`.
const DEFAULT_TARGET: &str = "3.9";

/// Maximum number of paths in a warning.
const SHOWN: usize = 5;

/// ZooKeeper data to read.
#[derive(Debug, Args)]
pub struct SourceArgs {
    #[command(flatten)]
    pub(super) zookeeper: ZooKeeperArgs,
    /// Data directory of a ZooKeeper server or a copy of it, and its log directory if that is separate. Of several
    /// servers, the newest data is used and compared with the others
    #[arg(long = "zk-data", value_name = "DIR", help_heading = HEADING)]
    zk_data: Vec<PathBuf>,
    /// JSON document of `kr migrate export`, or any {path: {data, stat, acl}}
    #[arg(long = "zk-dump", value_name = "FILE", conflicts_with = "zk_data", help_heading = HEADING)]
    zk_dump: Option<PathBuf>,
    /// Chroot of the cluster in these files: the path after the hosts in zookeeper.connect
    #[arg(long, value_name = "PATH", default_value = "/", conflicts_with_all = ["zookeeper", "zk_config"])]
    #[arg(help_heading = HEADING)]
    chroot: String,
}

/// Planned setup of the controllers.
#[derive(Debug, Args)]
pub struct TargetArgs {
    /// Release or metadata.version to format the controllers with, such as 3.9 or 3.9-IV0
    #[arg(long = "metadata-version", value_name = "VERSION", default_value = DEFAULT_TARGET, value_parser = without_patch_version)]
    #[arg(help_heading = HEADING)]
    #[arg(add = Names::MetadataVersions)]
    target: String,
    /// Reference to the controllers' password.encoder.secret, env:NAME or file:PATH; without it, passwords stay
    /// encrypted
    #[arg(long = "password-encoder-secret", value_name = "REFERENCE", help_heading = HEADING)]
    #[arg(add = Names::FreeText)]
    pub(super) password_secret: Option<String>,
}

/// Cached data from the previous check.
#[derive(Default)]
pub enum CachedSource {
    /// No data.
    #[default]
    Nothing,
    /// Session with a live ensemble.
    Session(Box<ZooKeeper>),
    /// Files of a server and the position up to which they were read.
    Files(Followed),
    /// Complete tree.
    Tree(Tree),
}

impl CachedSource {
    /// Closes the session, if there is one.
    pub async fn close(self) {
        if let Self::Session(session) = self {
            session.close().await;
        }
    }
}

impl SourceArgs {
    /// Returns true if a source was specified.
    pub fn has_tree(&self) -> bool {
        self.zookeeper.is_given() || self.zk_dump.is_some() || !self.zk_data.is_empty()
    }

    /// The chroot that was given for files; `/` otherwise.
    pub fn chroot(&self) -> &str {
        &self.chroot
    }

    /// Returns true if it is a live ensemble.
    pub fn is_live(&self) -> bool {
        self.zookeeper.is_given()
    }

    /// Reads the tree. Prints warnings about damaged and unreadable data.
    ///
    /// # Errors
    /// No source was specified, it cannot be read, or it contains no Kafka cluster.
    pub async fn tree(&self, context: &mut Context) -> Result<Dump, CliError> {
        let (source, possible_chroots) = if self.zookeeper.is_given() {
            self.live(context).await?
        } else if let Some(path) = &self.zk_dump {
            (self.dump(path)?, Vec::new())
        } else if self.zk_data.is_empty() {
            return Err(not_specified());
        } else {
            (self.files(context)?, Vec::new())
        };

        if source.tree.get("/brokers").is_none() {
            let error = CliError::failed(format!("there is no Kafka cluster in {}", source.from));
            let hint = match &possible_chroots[..] {
                [] if !self.is_live() => {
                    "specify the chroot with --chroot: it is the part from the first / in zookeeper.connect"
                        .to_owned()
                }
                [] => "the chroot is missing or wrong: it is the part after the first / in zookeeper.connect"
                    .to_owned(),
                some => format!("the chroot is missing: it may be one of {}", some.join(", ")),
            };
            return Err(error.hint(hint));
        }

        let unreadable = source.tree.unreadable();
        if !unreadable.is_empty() {
            context.warning(format!(
                "this client has no permission to read {}, so the content is unknown: {}",
                counted(unreadable.len(), "node"),
                first_few(unreadable, SHOWN),
            ));
        }
        Ok(source)
    }

    /// Reads only the nodes that determine the phase of a migration. Continues with the data of the last call.
    ///
    /// # Errors
    /// Returns the same errors as [`SourceArgs::tree`].
    pub async fn phase_nodes(
        &self,
        at_most: PhaseNodes,
        kept: &mut CachedSource,
        context: &mut Context,
    ) -> Result<Tree, CliError> {
        let tree = match std::mem::take(kept) {
            CachedSource::Session(session) => self.ask(session, at_most, kept).await?,
            CachedSource::Nothing if self.is_live() => {
                self.ask(Box::new(self.zookeeper.reader(context)?), at_most, kept).await?
            }
            CachedSource::Files(followed) => self.follow(Some(followed), kept)?,
            // The files of a single server can be read incrementally.
            CachedSource::Nothing if self.zk_data.len() == 1 => self.follow(None, kept)?,
            CachedSource::Tree(tree) => {
                *kept = CachedSource::Tree(tree.clone());
                tree
            }
            CachedSource::Nothing => {
                let tree = self.tree(context).await?.tree;
                let tree = PhaseNodes::Topics.of(&tree, "/").expect("every tree has a root");
                if self.zk_dump.is_some() {
                    *kept = CachedSource::Tree(tree.clone());
                }
                tree
            }
        };
        // Reading the complete tree gives an error that lists the existing nodes.
        if tree.get("/brokers").is_none() { Ok(self.tree(context).await?.tree) } else { Ok(tree) }
    }

    async fn ask(
        &self,
        mut session: Box<ZooKeeper>,
        at_most: PhaseNodes,
        kept: &mut CachedSource,
    ) -> Result<Tree, CliError> {
        let tree = session.phase_nodes(at_most).await.map_err(zookeeper::failed)?;
        *kept = CachedSource::Session(session);
        Ok(tree)
    }

    fn follow(&self, mut followed: Option<Followed>, kept: &mut CachedSource) -> Result<Tree, CliError> {
        let directories: Vec<&Path> = self.zk_data.iter().map(PathBuf::as_path).collect();
        let failed = |error| CliError::failed("cannot read ZooKeeper's files").caused_by(error);
        let files = ZkFiles::open(&directories).map_err(failed)?;
        let goes_on = followed.as_mut().is_some_and(|followed| followed.advance(&files));
        let followed = match followed {
            Some(followed) if goes_on => followed,
            _ => Followed::begin(&files).map_err(failed)?,
        };
        let tree = PhaseNodes::Topics.of(followed.tree(), &self.chroot).ok_or_else(|| self.no_chroot())?;
        *kept = CachedSource::Files(followed);
        Ok(tree)
    }

    /// Reads a live ensemble. Also returns the nodes besides Kafka's, which may be chroots.
    async fn live(&self, context: &mut Context) -> Result<(Dump, Vec<String>), CliError> {
        let reading = zookeeper::read(&self.zookeeper, context).await?;
        if !reading.is_consistent {
            context.warning(format!(
                "ZooKeeper changed from zxid 0x{:x} to 0x{:x} during the read, so the result may be inconsistent",
                reading.first_zxid, reading.zxid,
            ));
        }
        let source = Dump {
            tree: reading.tree,
            zxid: reading.zxid,
            from: format!("ZooKeeper at {}", reading.server),
            is_consistent: reading.is_consistent,
            ..Dump::default()
        };
        Ok((source, reading.left_out))
    }

    fn dump(&self, path: &Path) -> Result<Dump, CliError> {
        let failed = || CliError::failed(format!("cannot read {}", path.display()));
        let file = File::open(path).map_err(|error| failed().caused_by(error))?;
        let dump = Dump::read(BufReader::with_capacity(1 << 20, file));
        let dump = dump.map_err(|error| failed().caused_by(error))?;
        Ok(Dump { tree: self.below(dump.tree)?, from: path.display().to_string(), ..dump })
    }

    /// Returns the part of a tree below the chroot.
    fn below(&self, tree: Tree) -> Result<Tree, CliError> {
        tree.below(&self.chroot).ok_or_else(|| self.no_chroot())
    }

    fn no_chroot(&self) -> CliError {
        CliError::failed(format!("there is no node {:?} in ZooKeeper", self.chroot))
            .hint("the chroot is the part after the first / in zookeeper.connect")
    }

    fn files(&self, context: &mut Context) -> Result<Dump, CliError> {
        let directories: Vec<&Path> = self.zk_data.iter().map(PathBuf::as_path).collect();
        let failed = || CliError::failed("cannot read ZooKeeper's files");
        let members = Members::open(&directories).map_err(|error| failed().caused_by(error))?;
        let (from, loaded) = members.load().map_err(|error| failed().caused_by(error))?;
        for note in &loaded.notes {
            context.warning(note);
        }
        let tree = self.below(loaded.tree)?;
        let from = from.display().to_string();
        Ok(Dump { tree, zxid: loaded.zxid, from, is_consistent: true, ..Dump::default() })
    }
}

/// Returns the error for a command that needs the ZooKeeper data and got none.
pub(super) fn not_specified() -> CliError {
    CliError::usage("specify the ZooKeeper data").hint(
        "use --zookeeper HOST:PORT for a running ensemble, --zk-data DIR for the files of a server, or --zk-dump FILE",
    ).hint(sample::HINT)
}

/// Shortens `3.9.2` to `3.9`, the spelling of `inter.broker.protocol.version` in the generated files.
fn without_patch_version(text: &str) -> Result<String, Infallible> {
    let line = |release: Release| format!("{}.{}", release.major, release.minor);
    Ok(text.parse().map_or_else(|_| text.to_owned(), line))
}

impl TargetArgs {
    /// Returns the release or metadata.version.
    pub fn name(&self) -> &str {
        &self.target
    }

    /// Returns `--metadata-version` as a word of a command line, unless it has its default.
    pub(super) fn words(&self) -> Option<String> {
        (self.target != DEFAULT_TARGET).then(|| format!("--metadata-version={}", self.target))
    }

    /// Planned setup of the migration.
    ///
    /// # Errors
    /// An unsupported version, or a secret that cannot be read.
    pub fn settings(&self, source: &SourceArgs, context: &mut Context) -> Result<Settings, CliError> {
        let settings = Settings::for_version(&self.target).ok_or_else(|| {
            CliError::usage(format!(
                "{:?} is not a metadata.version that supports the migration",
                self.target
            ))
            .hint("use the brokers' inter.broker.protocol.version, 3.4 to 3.9")
        })?;
        let password_secret = match &self.password_secret {
            Some(reference) => Some(zookeeper::secret("--password-encoder-secret", reference, context)?),
            None => source.zookeeper.password_secret()?,
        };
        Ok(Settings { password_secret, ..settings })
    }
}
