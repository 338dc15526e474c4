//! `kr feature`: manages feature levels, and shows the requirements of releases and levels. One file per subcommand.

mod change;
mod check;
mod list;
mod tables;

use kr_kafka::features;
use kr_ops::cluster::feature::{format_level, level_name};

use crate::commands::prelude::*;

/// Verbs of `kr feature`.
#[derive(Debug, Subcommand)]
pub enum FeatureCommand {
    /// List features with their current and supported levels
    ///
    /// The supported range is the one that all responding nodes have in common. Raise a level with
    /// `kr feature upgrade`.
    #[command(aliases = ["ls", "describe", "get"])]
    #[command(after_help = "Examples:\n  kr feature list\n  kr feature list --node 1")]
    List(list::ListArgs),
    /// Raise feature levels to those of a release, or one by one
    ///
    /// Some upgrades cannot be reverted, so run `kr feature check` first. With --dry-run, the cluster
    /// validates the change without making it. --release leaves kraft.version unchanged; raise that feature
    /// by name.
    Upgrade(change::UpgradeArgs),
    /// Lower feature levels
    ///
    /// Level 0 disables a feature. The cluster can refuse a downgrade, for example if metadata would be
    /// lost; test it with --dry-run. --unsafe without an id asks it to accept that loss. `kr feature list`
    /// shows the current levels.
    Downgrade(change::DowngradeArgs),
    /// Show the feature levels of a release
    ///
    /// Prints the default levels from a built-in table, without connecting to a cluster. For the levels of
    /// your cluster, use `kr feature list`.
    #[command(alias = "version-mapping")]
    #[command(after_help = "Examples:\n  kr feature mapping 4.1")]
    Mapping(tables::MappingArgs),
    /// Show what a feature level depends on
    ///
    /// Prints the levels of other features that `kr feature upgrade` requires for this one. It uses a
    /// built-in table and needs no cluster.
    #[command(alias = "feature-dependencies")]
    #[command(after_help = "Examples:\n  kr feature deps eligible.leader.replicas.version=1")]
    Deps(tables::DepsArgs),
    /// Check whether all nodes support a release; exit code 3 if not
    ///
    /// Compares the metadata.version of the release with the range that each node supports. Nodes that do
    /// not respond and controllers that are registered but gone also fail the check. Run it before
    /// `kr feature upgrade`.
    #[command(after_help = "Examples:\n  kr feature check --to 4.1")]
    Check(check::CheckArgs),
}

/// Runs a subcommand of `kr feature`.
pub async fn run(command: FeatureCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        FeatureCommand::List(args) => list::run(&args, context).await,
        FeatureCommand::Upgrade(args) => change::upgrade(&args, context).await,
        FeatureCommand::Downgrade(args) => change::downgrade(&args, context).await,
        FeatureCommand::Mapping(args) => tables::mapping(&args, context),
        FeatureCommand::Deps(args) => tables::deps(&args, context),
        FeatureCommand::Check(args) => check::run(&args, context).await,
    }
}

/// Parses `NAME=LEVEL`. The level of `metadata.version` may also be a release or a version name such as `4.1-IV1`.
fn feature_level(text: &str) -> Result<(String, i16), String> {
    let (name, level) = features::split_name_and_level(text)?;
    let number = features::parse_level(name, level);
    let number = number.ok_or_else(|| format!("`{level}` is not a level of {name}"))?;
    Ok((name.to_owned(), number))
}

/// Returns the level of `metadata.version` for a release.
fn release(text: &str) -> Result<i16, String> {
    features::version_level(text).ok_or_else(|| {
        let known: Vec<&str> = features::releases().map(|(name, _)| name).collect();
        format!("`{text}` is not a known release; use one of {}", known.join(", "))
    })
}

#[cfg(test)]
mod tests {
    use kr_kafka::features::METADATA_VERSION;

    use super::*;

    #[test]
    fn levels_are_numbers_and_metadata_versions_may_be_releases() {
        assert_eq!(feature_level("metadata.version=4.1"), Ok((METADATA_VERSION.to_owned(), 27)));
        assert_eq!(feature_level("metadata.version=4.0-IV1"), Ok((METADATA_VERSION.to_owned(), 23)));
        assert_eq!(feature_level("group.version=1"), Ok(("group.version".to_owned(), 1)));
        for text in ["group.version", "group.version=4.1", "group.version=-1", "metadata.version=9.9"] {
            assert!(feature_level(text).is_err(), "{text}");
        }
    }
}
