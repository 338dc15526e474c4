//! Declaration of a command. It is kept outside clap's tree, so that printing a hint does not have to build that tree.

use clap::ArgMatches;
use clap::parser::ValueSource;
use kr_client::options::Needs;

use super::right::Right;

/// Thing that the options of a command select. A hint that suggests the command adds these options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selects {
    /// A cluster, with `-c` or `-b`.
    Cluster,
    /// The folder of a migration, which is the first operand, or else a cluster.
    Migration,
    /// A local cluster, with `--name`.
    DevCluster,
    /// Only the configuration file, with `--config`.
    ConfigFile,
    /// Nothing that a hint must repeat.
    Nothing,
}

/// Reason to open connections and send requests early. Leaving one out only costs round trips.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// The command confirms that its broker is up to date with the controllers.
    Quorum,
    /// The command asks leaders or coordinators, or waits for all brokers.
    Brokers,
    /// The command usually fetches records. This includes [`Need::Brokers`].
    Records,
}

/// Right that a command needs always, or with certain options.
#[derive(Debug)]
pub struct NeededRight {
    pub right: Right,
    /// Ids of the options that must be given for the right to be needed.
    pub options: &'static [&'static str],
}

/// Facts about a command, as `declare!` registers them.
#[derive(Debug)]
pub struct Declaration {
    /// Commands that share these facts, as typed after `kr`.
    pub commands: &'static [&'static str],
    pub selects: Selects,
    pub needs: &'static [Need],
    /// Rights that a denial names together, in the order of the requests. A command that sends only one kind of request
    /// lists none. Rights that only make an answer complete are left to the warnings about it.
    pub rights: &'static [NeededRight],
}

inventory::collect!(Declaration);

/// Registers the [`Declaration`] of a command, or of several that are separated by `|`.
///
/// The values are variants of [`Selects`], [`Need`] and [`Right`]. `RIGHT if FIELD` applies only if that option is given.
macro_rules! declare {
    (
        $($command:literal)|+,
        selects: $selects:ident,
        needs: [$($need:ident),*],
        rights: [$($right:ident $(if $option:ident)?),*]
    ) => {
        ::inventory::submit! {
            $crate::declaration::Declaration {
                commands: &[$($command),+],
                selects: $crate::declaration::Selects::$selects,
                needs: &[$($crate::declaration::Need::$need),*],
                rights: &[$($crate::declaration::NeededRight {
                    right: $crate::declaration::Right::$right,
                    options: &[$(stringify!($option))?],
                }),*],
            }
        }
    };
}
pub(crate) use declare;

impl Declaration {
    /// Returns each command with its declaration, in no particular order.
    pub fn all() -> impl Iterator<Item = (&'static str, &'static Self)> {
        let declarations = inventory::iter::<Self>.into_iter();
        declarations.flat_map(|declaration| declaration.commands.iter().map(move |path| (*path, declaration)))
    }

    /// Returns the declaration of a command, such as `topic list`.
    pub fn find(command: &str) -> Option<&'static Self> {
        inventory::iter::<Self>.into_iter().find(|declaration| declaration.commands.contains(&command))
    }

    /// Returns the needs as the client takes them.
    pub fn client_needs(&self) -> Needs {
        let records = self.needs.contains(&Need::Records);
        Needs {
            quorum: self.needs.contains(&Need::Quorum),
            brokers: records || self.needs.contains(&Need::Brokers),
            records,
        }
    }

    /// Returns the rights for these arguments. A dry run has none, because it needs fewer than the change.
    pub fn rights_with(&self, arguments: &ArgMatches) -> Vec<Right> {
        if is_given(arguments, "dry_run") {
            return Vec::new();
        }

        let applies = |needed: &&NeededRight| needed.options.iter().all(|id| is_given(arguments, id));
        self.rights.iter().filter(applies).map(|needed| needed.right).collect()
    }
}

fn is_given(arguments: &ArgMatches, id: &str) -> bool {
    arguments.ids().any(|known| known == id) && arguments.value_source(id) == Some(ValueSource::CommandLine)
}
