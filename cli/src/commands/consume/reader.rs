//! The three ways in which `kr consume` gets its records, and the options that select one.

use std::time::Duration;

use jiff::Timestamp;
use kr_client::StartAt;
use kr_client::produce::partitioner::Partitioner;
use kr_ops::topic::partition_set::PartitionSet;
use kr_records::filter::Filter;
use kr_records::rate::Rate;
use kr_wire::fetch::IsolationLevel;

use super::args::{Ack, ConsumeArgs};
use super::console::ConsoleSettings;
use crate::commands::prelude::*;
use crate::inputs::record_options::filter;
use crate::inputs::record_options::window::{self, Window};

/// Number of records that `kr tail` prints first.
const TAIL: usize = 10;

/// Command, which decides the defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Consume,
    Tail,
}

/// Way in which the run gets its records.
#[derive(Debug)]
pub enum Reader {
    Plain(PlainReader),
    Group(GroupReader),
    Share(ShareReader),
}

/// Choice among the records, which a share group does not allow.
#[derive(Debug)]
pub struct Search {
    pub key: Option<String>,
    pub filter: Option<Filter>,
    pub rate: Option<Rate>,
    pub isolation: IsolationLevel,
}

/// Reader without a group.
#[derive(Debug)]
pub struct PlainReader {
    pub search: Search,
    pub partitions: PartitionScope,
    pub window: Window,
    /// True if the start is a bare number, which may be meant as a time.
    pub may_be_time: bool,
    pub extent: Extent,
    /// Maximum number of records of each partition.
    pub partition_limit: Option<u64>,
}

/// Partitions that a reader without a group reads.
#[derive(Debug)]
pub enum PartitionScope {
    All,
    Listed(Vec<PartitionSet>),
    /// That of the key by this partitioner.
    OfKey(Partitioner),
}

/// Part of the window that is printed.
#[derive(Clone, Copy, Debug)]
pub enum Extent {
    All,
    /// This number of the newest records.
    Tail(usize),
    LatestPerKey {
        keeps_tombstones: bool,
    },
}

/// Member of a consumer group.
#[derive(Debug)]
pub struct GroupReader {
    pub search: Search,
    pub group: String,
    /// Start in partitions without a committed offset.
    pub start: StartAt,
    /// Value of `-o`, if an option names the start.
    pub named_start: Option<String>,
    pub commit: Commit,
    pub instance_id: Option<String>,
    pub session_timeout: Option<Duration>,
    pub rebalance_timeout: Option<Duration>,
}

/// Treatment of the offsets that a group member has read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Commit {
    Never,
    /// They are committed, after a confirmation if that skips records.
    Ask,
    /// They are committed, and `--yes` has accepted the skipped records.
    Confirmed,
}

/// Member of a share group.
#[derive(Debug)]
pub struct ShareReader {
    pub group: String,
    pub ack: Ack,
}

impl Reader {
    pub fn search(&self) -> Option<&Search> {
        match self {
            Self::Plain(PlainReader { search, .. }) | Self::Group(GroupReader { search, .. }) => Some(search),
            Self::Share(_) => None,
        }
    }

    /// Returns true if printed records are committed or acknowledged.
    pub fn commits(&self) -> bool {
        match self {
            Self::Plain(_) => false,
            Self::Group(reader) => reader.commit != Commit::Never,
            Self::Share(_) => true,
        }
    }

    /// Returns the operations of a group member.
    pub fn operations(&self) -> &'static [Operation] {
        match self {
            Self::Plain(_) => &[],
            Self::Share(_) => &[Operation::GROUP_JOIN],
            Self::Group(_) if !self.commits() => &[Operation::GROUP_JOIN, Operation::GROUP_MEMBER_REMOVE],
            Self::Group(_) => {
                &[Operation::GROUP_JOIN, Operation::GROUP_MEMBER_REMOVE, Operation::GROUP_OFFSETS_SET]
            }
        }
    }
}

/// Everything that selects the [`Reader`].
///
/// Clap rejects most conflicts. But it drops a `requires` if the required option conflicts with another one, as `-g` does in
/// `-p 0 --commit`, and it cannot tell the two meanings of `-o` apart.
pub struct ReaderOptions<'a> {
    pub args: &'a ConsumeArgs,
    pub settings: &'a ConsoleSettings,
    /// Value of `-o` that is no format.
    pub position: Option<&'a str>,
    pub verb: Verb,
    pub follows: bool,
    pub launch: Timestamp,
}

impl ReaderOptions<'_> {
    /// Returns a usage error for options that exclude each other.
    pub fn reader(&self, context: &mut Context) -> Result<Reader, CliError> {
        let args = self.args;
        let group = args.group.as_ref().or(self.settings.group.as_ref());
        let conflicts = [
            (
                group.is_none() && (args.commit || args.instance_id.is_some()),
                "--commit and --instance-id need -g",
            ),
            (args.yes && !args.commit && !self.settings.commits, "--yes needs -g and --commit"),
            (
                args.partitioner.is_some()
                    && (!args.partitions.is_empty() || group.is_some() || args.share.is_some()),
                "--partitioner does not work with -p or a group, which selects the partitions",
            ),
            (
                self.position.is_some()
                    && (args.tail.is_some() || args.share.is_some() || args.habits.from_beginning),
                "a position in -o does not work with --tail, --share or --from-beginning",
            ),
        ];
        if let Some((_, message)) = conflicts.into_iter().find(|(is_conflict, _)| *is_conflict) {
            return Err(CliError::usage(message));
        }
        if args.ack != Ack::Accept && args.share.is_none() {
            return Err(CliError::usage("--ack works only with --share")
                .hint("to let a consumer group read the records again, leave out --commit and --ack"));
        }

        match (&args.share, group) {
            (Some(group), _) => self.share_reader(group).map(Reader::Share),
            (None, Some(group)) => self.group_reader(group, context).map(Reader::Group),
            (None, None) => self.plain_reader(context).map(Reader::Plain),
        }
    }

    fn share_reader(&self, group: &str) -> Result<ShareReader, CliError> {
        if self.follows && self.args.ack == Ack::Release {
            let message =
                "--ack release cannot be used with -F: records are released only when the command ends";
            return Err(CliError::usage(message).hint("leave out -F, or limit the number of records with -n"));
        }
        Ok(ShareReader { group: group.to_owned(), ack: self.args.ack })
    }

    fn group_reader(&self, group: &str, context: &mut Context) -> Result<GroupReader, CliError> {
        let Self { args, settings, .. } = *self;
        let window = self.window(context)?;
        if window.until.is_some() {
            return Err(CliError::usage("--until and an end in -o do not work with -g")
                .hint("use -n to limit the number of records, or read without -g"));
        }

        let commit = match (args.commit || settings.commits, args.yes) {
            (false, _) => Commit::Never,
            (true, false) => Commit::Ask,
            (true, true) => Commit::Confirmed,
        };
        Ok(GroupReader {
            search: self.search()?,
            group: group.to_owned(),
            start: window.start,
            named_start: self.named_start().map(str::to_owned),
            commit,
            instance_id: args.instance_id.clone().or_else(|| settings.instance_id.clone()),
            session_timeout: settings.session_timeout,
            rebalance_timeout: settings.rebalance_timeout,
        })
    }

    fn plain_reader(&self, context: &mut Context) -> Result<PlainReader, CliError> {
        let args = self.args;
        let window = self.window(context)?;
        if self.named_start().is_none() && window.start == StartAt::Latest && !self.follows {
            context.warning("auto.offset.reset=latest skips all existing records; -F waits for new ones");
        }

        let partitions = if !args.partitions.is_empty() {
            PartitionScope::Listed(args.partitions.clone())
        } else if args.key.is_some()
            && let Some(partitioner) = args.partitioner
        {
            PartitionScope::OfKey(partitioner.into())
        } else {
            PartitionScope::All
        };
        let extent = if args.latest_per_key {
            Extent::LatestPerKey { keeps_tombstones: args.shows_null }
        } else if let Some(count) = args.tail {
            Extent::Tail(count)
        } else if self.verb == Verb::Tail && self.start().is_none() {
            Extent::Tail(args.count.and_then(|count| usize::try_from(count).ok()).unwrap_or(TAIL))
        } else {
            Extent::All
        };

        Ok(PlainReader {
            search: self.search()?,
            partitions,
            window,
            may_be_time: self.position.is_some_and(|text| !text.starts_with("offset:")),
            extent,
            partition_limit: args.per_partition,
        })
    }

    fn search(&self) -> Result<Search, CliError> {
        let args = self.args;
        let is_uncommitted = args.uncommitted || self.settings.is_uncommitted;
        Ok(Search {
            key: args.key.clone(),
            filter: filter::parse(args.condition.as_deref(), self.launch)?,
            rate: args.rate,
            isolation: if is_uncommitted {
                IsolationLevel::ReadUncommitted
            } else {
                IsolationLevel::ReadCommitted
            },
        })
    }

    /// Returns the start that an option names. `auto.offset.reset` is none, because it only replaces a missing offset.
    fn named_start(&self) -> Option<&str> {
        self.position.or(self.args.habits.from_beginning.then_some("start"))
    }

    /// Returns the start as a value of `-o`.
    fn start(&self) -> Option<&str> {
        self.named_start().or(self.settings.offset_reset.filter(|_| self.args.tail.is_none()))
    }

    /// Parses the range to read, and points out a start that may be meant in another way.
    fn window(&self, context: &mut Context) -> Result<Window, CliError> {
        let window = window::of_options(self.start(), self.args.until.as_deref(), self.launch)?.checked()?;
        if let Some(warning) = window::clock_warning(self.position) {
            context.warning(warning);
        }

        let is_in_future =
            matches!(window.start, StartAt::Timestamp(ms) if ms > self.launch.as_millisecond());
        let is_time_of_day = self.position.is_some_and(|text| text.starts_with('@') && text.contains(':'));
        if is_in_future && is_time_of_day {
            context.status(
                "the time in -o is in the future; for an earlier day, add the date, such as 2026-01-31T23:00",
            );
        }
        Ok(window)
    }
}
