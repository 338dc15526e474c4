//! `kr migrate export`: writes all data that a cluster stores in ZooKeeper to a document.

use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;
use jiff::Timestamp;
use kr_migrate::source::dump::Dump;
use kr_os::private_file::write_named;

use super::source::SourceArgs;
use crate::commands::prelude::*;
use crate::error::{ignore_closed_pipe, stdout_error};
use crate::output::result_file::ResultKind;

declare!("migrate export", selects: Cluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate export --zookeeper zk1:2181,zk2:2181/kafka --out kafka.json.gz
  kr migrate export --zk-config /etc/kafka/server.properties --out before.json
  kr migrate export --zk-data /var/lib/zookeeper --chroot /kafka > kafka.json

The document contains the data, stat, ACL and SHA-256 of every node, including credentials: protect it like ZooKeeper
itself. `--zk-dump FILE` reads it. Exit code 1 means that some nodes could not be read; the document lists them.";

/// Arguments of `kr migrate export`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group = super::zookeeper::connection_options().arg("zk_jaas"))]
pub struct ExportArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// File to write, readable only by you; compressed if it ends with .gz [default: standard output]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// Runs `kr migrate export`.
pub async fn run(args: &ExportArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.out.is_none() && context.io.stdout_is_terminal {
        return Err(CliError::usage("the document contains credentials and is not printed to a terminal")
            .hint("write it to a file with --out FILE, or to a pipe"));
    }
    if let Some(path) = &args.out {
        ResultKind::Dump.check_replaceable(path)?;
    }
    let dump = Dump { taken_ms: Timestamp::now().as_millisecond(), ..args.source.tree(context).await? };
    match &args.out {
        None => ignore_closed_pipe(dump.write(&mut context.io.stdout).map_err(stdout_error))?,
        Some(path)
            if !dump.tree.unreadable().is_empty() && path.metadata().is_ok_and(|file| file.len() > 0) =>
        {
            return Err(CliError::failed(format!(
                "did not replace {}: the new export is incomplete",
                path.display()
            ))
            .hint("authenticate as the brokers do, or choose another file"));
        }
        Some(path) => {
            write(&dump, path)?;
            context.status(format!("{} written to {}", counted(dump.tree.len(), "node"), path.display()));
        }
    }
    Ok(if dump.tree.unreadable().is_empty() { Exit::DONE } else { Exit::FAILED })
}

/// Writes the document to a file that only its owner can read.
pub(super) fn write(dump: &Dump, path: &Path) -> Result<(), CliError> {
    let failed = |error| CliError::failed(format!("cannot write {}", path.display())).caused_by(error);
    write_whole(dump, path).map_err(failed)
}

/// Writes the document. A regular file is replaced at once, so that it is never incomplete.
fn write_whole(dump: &Dump, path: &Path) -> std::io::Result<()> {
    write_named(path, |file| {
        let out = BufWriter::with_capacity(1 << 20, file);
        let mut out = if path.extension().is_some_and(|extension| extension == "gz") {
            // Buffer the output, because the dump is written in small pieces and each write to the encoder is slow.
            let mut packed = BufWriter::with_capacity(1 << 16, GzEncoder::new(out, Compression::fast()));
            dump.write(&mut packed)?;
            packed.into_inner()?.finish()?
        } else {
            let mut out = out;
            dump.write(&mut out)?;
            out
        };
        out.flush()
    })
}
