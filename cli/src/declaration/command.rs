//! Declaration of a command. It is kept outside clap's tree, so that printing a hint does not have to build that tree.

use kr_client::options::Needs;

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

/// Part of the cluster that a command is about. It decides how stderr reports data that needs a right on the whole cluster.
/// Documents always list such gaps, and `-v` always warns of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Coverage {
    /// All of it. Each gap is a warning.
    #[default]
    Cluster,
    /// The part that the user can see. One note lists the gaps.
    Visible,
    /// The named objects. The result does not depend on such data, so nothing is printed.
    Named,
}

/// Facts about a command, as `declare!` registers them.
#[derive(Debug)]
pub struct Declaration {
    /// Commands that share these facts, as typed after `kr`.
    pub commands: &'static [&'static str],
    pub selects: Selects,
    pub needs: &'static [Need],
    pub covers: Coverage,
}

inventory::collect!(Declaration);

/// Registers the [`Declaration`] of a command, or of several that are separated by `|`.
///
/// The values are variants of [`Selects`], [`Need`] and [`Coverage`]. The default of `covers` is `Cluster`.
macro_rules! declare {
    ($($command:literal)|+, selects: $selects:ident, needs: [$($need:ident),*]) => {
        $crate::declaration::declare!($($command)|+, selects: $selects, needs: [$($need),*], covers: Cluster);
    };
    (
        $($command:literal)|+,
        selects: $selects:ident,
        needs: [$($need:ident),*],
        covers: $covers:ident
    ) => {
        ::inventory::submit! {
            $crate::declaration::Declaration {
                commands: &[$($command),+],
                selects: $crate::declaration::Selects::$selects,
                needs: &[$($crate::declaration::Need::$need),*],
                covers: $crate::declaration::Coverage::$covers,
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
}
