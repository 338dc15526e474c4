//! Table of commands: name, title, keys, availability and risk. The help, the command palette and the key hints are
//! generated from it, and keys are looked up in it.

mod actions;
pub mod key_names;
pub mod palette;

pub use actions::{CommandAction, InspectAction, RecordAction, ScenarioAction};
pub use key_names::parse_key;
use kr_monitor::event::scope::Scope;
use kr_monitor::lab::Fault;
use kr_monitor::lab::scenario::ScenarioId;
use kr_monitor::recording::input::Key;

use crate::model::scenario::ScenarioRun;
use crate::model::{Model, Page, Screen};
use crate::tables::Entity;

kr_text::named_enum! {
    /// Risk of a command.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum CommandRisk {
        /// Changes nothing (L0).
        Looks = "changes nothing",
        /// Injects or undoes a fault in a development cluster, without confirmation.
        Lab = "without confirmation",
        /// Can be undone; asks once (L1).
        Reversible = "asks first; can be undone",
        /// Opens a choice of changes, each with its own confirmation (L1 to L3).
        Asks = "each asks first",
    }

    /// Describes the risk for the help.
    pub fn words;
}

/// Command of the terminal UI.
pub struct Command {
    /// Action.
    pub what: CommandAction,
    /// Name in the command palette.
    pub name: &'static str,
    /// Description for the help.
    pub title: &'static str,
    /// Keys in the notation of [`parse_key`].
    pub keys: &'static [&'static str],
    /// Returns true if the command is available now.
    pub is_possible: fn(&Model) -> bool,
    /// Risk.
    pub danger: CommandRisk,
    /// Label in the key hints; absent if the command is not listed there.
    pub hint: Option<&'static str>,
    /// Heading in the help.
    pub group: &'static str,
}

const fn command(
    what: CommandAction,
    name: &'static str,
    keys: &'static [&'static str],
    group: &'static str,
    title: &'static str,
) -> Command {
    Command { what, name, title, keys, is_possible: |_| true, danger: CommandRisk::Looks, hint: None, group }
}

/// Creates the command that opens a screen.
const fn open_screen(
    screen: Screen,
    name: &'static str,
    keys: &'static [&'static str],
    title: &'static str,
) -> Command {
    command(CommandAction::Go(screen), name, keys, OPEN, title)
}

/// Creates a command that opens the form for a change.
const fn open_form(
    what: CommandAction,
    name: &'static str,
    keys: &'static [&'static str],
    title: &'static str,
) -> Command {
    Command { danger: CommandRisk::Asks, ..command(what, name, keys, CHANGE, title) }
}

/// Creates a command of the Lab that injects or undoes a fault.
const fn inject_fault(
    fault: Fault,
    name: &'static str,
    keys: &'static [&'static str],
    hint: &'static str,
    title: &'static str,
) -> Command {
    of_lab(CommandAction::InjectFault(fault), name, keys, hint, title)
}

/// Creates a command of the Lab.
const fn of_lab(
    what: CommandAction,
    name: &'static str,
    keys: &'static [&'static str],
    hint: &'static str,
    title: &'static str,
) -> Command {
    let command = command(what, name, keys, LAB, title);
    Command { danger: CommandRisk::Lab, hint: Some(hint), is_possible: can_inject_faults, ..command }
}

/// Creates the command that starts a scenario. The Lab lists it above the nodes, and not among the key hints.
const fn play_scenario(
    id: ScenarioId,
    name: &'static str,
    keys: &'static [&'static str],
    title: &'static str,
) -> Command {
    Command {
        hint: None,
        is_possible: can_play,
        ..of_lab(CommandAction::PlayScenario(id), name, keys, "", title)
    }
}

/// Creates a command of the scenario that is playing.
const fn in_scenario(
    action: ScenarioAction,
    name: &'static str,
    keys: &'static [&'static str],
    title: &'static str,
) -> Command {
    command(CommandAction::Scenario(action), name, keys, LAB, title)
        .when(|model| model.shown_scenario().is_some())
}

/// Creates a command of the list of records.
const fn of_records(
    action: RecordAction,
    name: &'static str,
    keys: &'static [&'static str],
    title: &'static str,
) -> Command {
    command(CommandAction::Browse(action), name, keys, RECORDS, title).when(Model::lists_records)
}

/// Creates a command of the open record.
const fn in_record(
    action: InspectAction,
    name: &'static str,
    keys: &'static [&'static str],
    title: &'static str,
) -> Command {
    command(CommandAction::Inspect(action), name, keys, RECORDS, title).when(Model::shows_one_record)
}

impl Command {
    const fn hint(self, hint: &'static str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    const fn when(self, is_possible: fn(&Model) -> bool) -> Self {
        Self { is_possible, ..self }
    }

    /// Returns true if the command acts on the current page or its selected row.
    pub fn is_of_page(&self, model: &Model) -> bool {
        let is_everywhere = match self.what {
            CommandAction::Go(_)
            | CommandAction::Previous
            | CommandAction::Refresh
            | CommandAction::Calls => true,
            CommandAction::NextPane | CommandAction::Zoom | CommandAction::Moment => false,
            CommandAction::CreateTopic => model.screen() != Screen::Topics,
            _ if model.screen() == Screen::Lab => self.group != LAB,
            _ => [MOVE, TIME, PROGRAM].contains(&self.group),
        };
        !is_everywhere && (self.is_possible)(model)
    }

    /// Returns true if the command starts, advances or ends a scenario.
    pub fn is_of_scenario(&self) -> bool {
        matches!(self.what, CommandAction::PlayScenario(_) | CommandAction::Scenario(_))
    }

    /// Returns the keys, without those that another command takes on a page that has both.
    pub fn keys_on(&self, model: &Model) -> impl Iterator<Item = &'static str> {
        let earlier = || COMMANDS.iter().take_while(|other| other.what != self.what);
        let is_taken =
            move |key: &&str| earlier().any(|other| other.keys.contains(key) && (other.is_possible)(model));
        self.keys.iter().copied().filter(move |key| !is_taken(key) || !(self.is_possible)(model))
    }

    /// Returns true if the key runs this command.
    pub fn has_key(&self, key: Key) -> bool {
        self.keys.iter().any(|text| parse_key(text) == Some(key))
    }
}

const MOVE: &str = "Move";
const OPEN: &str = "Pages";
const TIME: &str = "Time travel";
const RECORDS: &str = "Records";
const LIST: &str = "Lists";
const VIEW: &str = "View";
const CHANGE: &str = "Actions";
const LAB: &str = "Lab (development clusters)";
const PROGRAM: &str = "General";

/// All commands, in the order of the help and the key hints.
pub static COMMANDS: &[Command] = &[
    command(
        CommandAction::Open,
        "open",
        &["enter", "right", "l"],
        OPEN,
        "open the selected row, expand events, or go from an event to its resource",
    )
    .hint("open")
    .when(can_open),
    command(CommandAction::Back, "back", &["esc", "left", "backspace"], OPEN, "go back").hint("back").when(
        |model| {
            model.path.len() > 1
                || !model.list().filter.is_empty()
                || model.in_detail
                || model.has_sorted_map()
        },
    ),
    open_screen(
        Screen::Pulse,
        "pulse",
        &["1"],
        "overview: health, brokers, controller, topics, groups, events",
    ),
    open_screen(Screen::Quorum, "quorum", &["2"], "the metadata quorum: active controller, epoch, voters"),
    open_screen(Screen::Brokers, "brokers", &["3"], "brokers: state, leaders, replicas"),
    open_screen(Screen::Topics, "topics", &["4"], "topics"),
    open_screen(Screen::Partitions, "partitions", &["5"], "partitions: leader, epoch, ISR, lag"),
    open_screen(
        Screen::Groups,
        "groups",
        &["6"],
        "groups: status, lag in records and time; enter shows the owner of each partition",
    ),
    open_screen(
        Screen::Events,
        "events",
        &["7"],
        "events: changes of leaders, ISRs, brokers, controllers, topics, configs",
    ),
    open_screen(
        Screen::Lab,
        "lab",
        &["8"],
        "the lab: play scenarios on a temporary cluster, or inject faults into a dev cluster",
    ),
    open_screen(Screen::Transactions, "transactions", &["9"], "transactions (txn): open, hanging, abort"),
    open_screen(Screen::Acls, "acls", &["0"], "ACLs: the permissions of each principal"),
    command(
        CommandAction::DescribeTopic,
        "describe-topic",
        &["d"],
        OPEN,
        "the topic's throughput, groups and configs",
    )
    .hint("topic")
    .when(|model| model.subject_topic().is_some() && !matches!(model.page(), Page::Detail(Entity::Topic(_)))),
    command(CommandAction::Previous, "previous", &["-"], OPEN, "previous page")
        .when(|m| m.previous.is_some()),
    command(
        CommandAction::Column(-1),
        "earlier",
        &["["],
        TIME,
        "go back by one column of the timeline (pauses)",
    ),
    command(CommandAction::Column(1), "later", &["]"], TIME, "go forward by one column of the timeline")
        .when(is_held),
    command(
        CommandAction::EventBefore,
        "event-before",
        &["{"],
        TIME,
        "go to the previous event or bookmark (pauses)",
    ),
    command(CommandAction::NextEvent, "next-event", &["}"], TIME, "go to the next event or bookmark")
        .when(is_held),
    // This entry must precede the command for the last row, which has the same key while the screen is live.
    command(
        CommandAction::Live,
        "live",
        &["end"],
        TIME,
        "return to the present, or go to the end of a recording",
    )
    .when(is_held),
    command(
        CommandAction::Moment,
        "moment",
        &["t"],
        TIME,
        "show the cluster at the moment of the event (pauses)",
    )
    .when(|model| matches!(model.subject(), Some(Entity::Event(_)))),
    command(CommandAction::Bookmark, "bookmark", &["b"], TIME, "set or remove a bookmark at this moment"),
    command(
        CommandAction::Recording,
        "recording",
        &["w"],
        TIME,
        "show, start or stop the recording of this session",
    )
    .when(|model| !model.is_temporary()),
    command(CommandAction::Move(1), "down", &["down", "j"], MOVE, "next row"),
    command(CommandAction::Move(-1), "up", &["up", "k"], MOVE, "previous row"),
    command(CommandAction::MovePage(1), "page-down", &["pagedown", "ctrl-d"], MOVE, "next page"),
    command(CommandAction::MovePage(-1), "page-up", &["pageup", "ctrl-u"], MOVE, "previous page of rows"),
    command(
        CommandAction::First,
        "first",
        &["g", "home"],
        MOVE,
        "first row; the selection then follows the top",
    ),
    command(CommandAction::Last, "last", &["G", "end"], MOVE, "last row"),
    command(
        CommandAction::NextPane,
        "pane",
        &["tab", "backtab"],
        MOVE,
        "switch between the list and its detail; on the overview, select brokers or groups",
    )
    .when(|model| has_two_panes(model) || model.shows_overview()),
    command(
        CommandAction::Zoom,
        "zoom",
        &["z"],
        MOVE,
        "enlarge the pane, or show or hide the selected record; again to undo",
    )
    .when(|model| has_two_panes(model) || model.lists_records()),
    of_records(
        RecordAction::NextPartition,
        "next-partition",
        &["N"],
        "next partition in which the group has unread records",
    )
    .hint("next partition")
    .when(|model| matches!(model.page(), Page::Detail(Entity::Records(source)) if source.group.is_some())),
    of_records(
        RecordAction::Search,
        "search",
        &["/"],
        "search records for text or a --where expression, or search the open record",
    )
    .hint("search")
    .when(Model::shows_records),
    of_records(RecordAction::Follow, "follow", &["f"], "follow new records; again to stop").hint("follow"),
    in_record(InspectAction::Fold, "fold", &["enter"], "fold or unfold the line of the open record")
        .hint("fold"),
    in_record(InspectAction::Match(1), "next-match", &["tab"], "next match in the open record"),
    in_record(InspectAction::Match(-1), "match-before", &["backtab"], "previous match in the open record"),
    Command {
        group: RECORDS,
        ..open_form(
            CommandAction::EditRecord,
            "edit-record",
            &["e"],
            "edit and send the record; a dead letter goes back",
        )
        .hint("edit")
        .when(|model| model.selected_record().is_some())
    },
    Command {
        group: RECORDS,
        ..open_form(
            CommandAction::WriteRecord,
            "write-record",
            &["W"],
            "write a record, from the selected one or the schema",
        )
        .hint("write")
        .when(Model::shows_records)
    },
    in_record(InspectAction::Original, "original", &["O"], "open the original of a dead letter")
        .when(|model| model.selected_origin().is_some()),
    of_records(RecordAction::From, "from", &["t"], "read records from a time or an offset").hint("from"),
    of_records(RecordAction::CopyValue, "copy-value", &["c"], "copy the value of the record")
        .hint("copy")
        .when(Model::shows_records),
    of_records(RecordAction::CopyRecord, "copy-record", &["J"], "copy the whole record as JSON")
        .when(Model::shows_records),
    of_records(RecordAction::Older, "older", &["o"], "older record, or page of older records")
        .hint("older")
        .when(Model::shows_records),
    of_records(RecordAction::Newer, "newer", &["n"], "newer record, or page of newer records")
        .hint("newer")
        .when(Model::shows_records),
    in_record(InspectAction::CopyField, "copy-field", &["C"], "copy the selected field or header")
        .hint("copy field"),
    in_record(InspectAction::Schema, "schema", &["s"], "schema of the open record, with subject and version")
        .hint("schema"),
    of_records(
        RecordAction::AllPartitions,
        "all-partitions",
        &["a"],
        "records of all partitions of the topic",
    )
    .hint("all partitions")
    .when(
        |model| matches!(model.page(), Page::Detail(Entity::Records(source)) if source.partition.is_some()),
    ),
    of_records(
        RecordAction::Uncommitted,
        "uncommitted",
        &["u"],
        "show or hide records of open and aborted transactions",
    ),
    of_records(RecordAction::Raw, "raw", &["v"], "show stored bytes, or decode them with their schemas"),
    command(
        CommandAction::Records,
        "records",
        &["r"],
        RECORDS,
        "newest records of a topic or partition, next records of a group, or `:records TOPIC`",
    )
    .hint("records")
    .when(|model| model.subject_records().is_some() || matches!(model.subject(), Some(Entity::Group(_)))),
    command(
        CommandAction::Explain,
        "explain",
        &["e"],
        VIEW,
        "explain a partition, or why a group is stuck, slow or rebalancing",
    )
    .hint("explain")
    .when(can_explain),
    command(CommandAction::History, "history", &["h"], VIEW, "refresh the leader epochs of the partition")
        .hint("epochs")
        .when(|model| model.explained_partition().is_some()),
    command(CommandAction::EventsOf, "events-of", &["E"], VIEW, "events of the selected row")
        .when(|model| model.screen() != Screen::Events && scope_of(model).is_some()),
    command(CommandAction::Pause, "pause", &["space"], VIEW, "pause the display; again to go live")
        .hint("pause"),
    command(
        CommandAction::Alarms,
        "alarms",
        &["A"],
        VIEW,
        "list the alarms with their evidence and next steps",
    ),
    command(CommandAction::Refresh, "refresh", &["ctrl-r"], VIEW, "refresh everything"),
    command(CommandAction::Calls, "calls", &["@"], VIEW, "requests sent by the TUI, with size and duration"),
    command(
        CommandAction::Filter,
        "filter",
        &["/"],
        LIST,
        "filter the list by text or by fields: isr<rf  topic~pay",
    )
    .hint("filter")
    .when(can_filter),
    command(CommandAction::Sort, "sort", &["s"], LIST, "choose the column to sort by")
        .hint("sort")
        .when(|model| can_filter(model) || model.lists_records()),
    command(CommandAction::Reverse, "reverse", &["S"], LIST, "reverse the order").when(|model| {
        match model.listed_records() {
            Some(browser) => browser.sort.is_some(),
            None => can_filter(model) && model.sortable().1.sort.is_some(),
        }
    }),
    command(CommandAction::Columns, "columns", &["c", "C"], LIST, "show or hide columns")
        .hint("columns")
        .when(|model| (has_list(model) && !model.shows_overview()) || model.lists_records()),
    command(CommandAction::Internal, "internal", &["i"], LIST, "unfold or fold the internal topics")
        .when(Model::lists_all_topics),
    command(CommandAction::Mark, "mark", &["m"], LIST, "mark or unmark the row").when(has_partitions),
    command(CommandAction::MarkAll, "mark-all", &["M"], LIST, "mark or unmark all listed rows")
        .when(has_partitions),
    command(CommandAction::Export, "export", &["x"], VIEW, "export the page as SVG, HTML, text, CSV or JSON"),
    Command {
        danger: CommandRisk::Reversible,
        ..command(
            CommandAction::ElectPreferred,
            "elect-preferred",
            &["p"],
            CHANGE,
            "elect the preferred leaders of the marked partitions, or of this one",
        )
        .when(|model| !model.settings.is_read_only && !model.electable().is_empty())
    },
    Command {
        danger: CommandRisk::Asks,
        ..command(
            CommandAction::Actions,
            "act",
            &["!"],
            CHANGE,
            "actions for the selected row, with their risk",
        )
        .hint("act")
        .when(|model| {
            model.subject().is_some_and(|entity| !matches!(entity, Entity::Event(_) | Entity::Acl(_)))
        })
    },
    open_form(CommandAction::CreateTopic, "create-topic", &["n"], "create a new topic"),
    open_form(CommandAction::AddPartitions, "add-partitions", &["a"], "add partitions to the topic")
        .when(|model| model.subject_topic().is_some()),
    open_form(CommandAction::EditConfig, "edit-config", &["="], "set or remove a config of the topic")
        .when(|model| model.subject_topic().is_some()),
    play_scenario(ScenarioId::TopicCreated, "play-topic", &["t"], "scenario: a topic is created")
        .when(can_play_live),
    play_scenario(ScenarioId::LeaderDies, "play-leader", &["p"], "scenario: a partition leader dies"),
    play_scenario(
        ScenarioId::ControllerDies,
        "play-controller",
        &["c"],
        "scenario: the active controller dies",
    ),
    play_scenario(ScenarioId::ZombieController, "play-zombie", &["z"], "scenario: the zombie controller"),
    play_scenario(
        ScenarioId::LostMajority,
        "play-majority",
        &["m"],
        "scenario: the quorum loses its majority",
    ),
    play_scenario(ScenarioId::Acks, "play-acks", &["a"], "scenario: acks=1 against acks=all"),
    play_scenario(
        ScenarioId::EmptyDisk,
        "play-disk",
        &["d"],
        "scenario: a broker returns with an empty disk",
    ),
    play_scenario(ScenarioId::ConsumerDies, "play-consumer", &["o"], "scenario: a consumer dies")
        .when(can_play_live),
    play_scenario(ScenarioId::LogCleaned, "play-segments", &["s"], "scenario: a log is cleaned")
        .when(can_play_live),
    Command {
        danger: CommandRisk::Lab,
        ..in_scenario(
            ScenarioAction::NextStep,
            "next-step",
            &["enter"],
            "go to the next step of the scenario",
        )
        .hint("next step")
    },
    in_scenario(ScenarioAction::Leave, "leave", &["esc"], "end the scenario, and return to your cluster")
        .hint("leave"),
    in_scenario(ScenarioAction::Back, "step-back", &["left"], "show the step before, with its picture")
        .hint("back")
        .when(|model| {
            model.shown_scenario().and_then(ScenarioRun::shown_index).is_some_and(|index| index > 0)
        }),
    in_scenario(ScenarioAction::Forward, "step-forward", &["right"], "show the later step again")
        .hint("forward")
        .when(|model| model.shown_scenario().is_some_and(|run| run.earlier_step.is_some())),
    inject_fault(Fault::Kill, "kill", &["K"], "kill", "kill the node (SIGKILL)"),
    inject_fault(Fault::Pause, "freeze", &["P"], "pause", "pause the node (SIGSTOP)"),
    inject_fault(Fault::Partition, "cut-off", &["C"], "isolate", "isolate the node from all other nodes"),
    inject_fault(Fault::Stop, "shut-down", &["O"], "stop", "shut the node down cleanly"),
    of_lab(CommandAction::BringBack, "bring-back", &["U"], "resume", "resume or start the node"),
    inject_fault(
        Fault::Heal,
        "heal",
        &["H"],
        "heal",
        "undo all faults: restore links and disks, resume and start nodes",
    ),
    of_lab(
        CommandAction::Probe,
        "probe",
        &["L"],
        "probe",
        "start or stop the probe, which writes records and reads them back",
    ),
    inject_fault(
        Fault::PowerOff,
        "power-off",
        &["X"],
        "power off",
        "kill the node and drop its unflushed data",
    ),
    inject_fault(Fault::Slow, "slow", &["W"], "slow", "delay the links of the node"),
    inject_fault(Fault::FillDisk, "fill-disk", &["F"], "fill disk", "fill the disk of the node"),
    inject_fault(Fault::FailDisk, "fail-disk", &["D"], "break disk", "make the disk of the node fail"),
    inject_fault(Fault::Rebalance, "rebalance", &["R"], "rebalance", "force all groups to rebalance"),
    command(
        CommandAction::CopyCliEquivalent,
        "copy-command",
        &["y"],
        PROGRAM,
        "copy the command of the $ line, which prints the same",
    ),
    command(CommandAction::CopyName, "copy-name", &["Y"], PROGRAM, "copy the name of the selected row")
        .when(|model| model.subject().is_some()),
    command(
        CommandAction::Palette,
        "palette",
        &[":"],
        PROGRAM,
        "find a command, topic, partition, group or broker by its name",
    ),
    command(
        CommandAction::Contexts,
        "ctx",
        &["ctrl-x"],
        PROGRAM,
        "switch to another context (cluster), or `:ctx NAME`",
    ),
    command(CommandAction::Help, "help", &["?"], PROGRAM, "this list of keys").hint("help"),
    command(CommandAction::Theme, "theme", &["T"], PROGRAM, "next color theme"),
    command(CommandAction::Suspend, "suspend", &["ctrl-z"], PROGRAM, "suspend; return with `fg`"),
    command(CommandAction::Quit, "quit", &["q", "ctrl-c"], PROGRAM, "quit").hint("quit"),
];

/// Returns the command of a key if it is available now.
pub fn of_key(model: &Model, key: Key) -> Option<&'static Command> {
    COMMANDS.iter().find(|command| command.has_key(key) && (command.is_possible)(model))
}

/// Scope that limits events to the selected row.
pub fn scope_of(model: &Model) -> Option<kr_monitor::event::scope::Scope> {
    match model.subject()? {
        Entity::Broker(id) | Entity::Voter(id) => Some(Scope::Broker(*id)),
        Entity::Topic(name) => Some(Scope::Topic(name.clone())),
        Entity::Partition(partition) | Entity::Record(partition, _) => {
            Some(Scope::Partition(partition.clone()))
        }
        Entity::Records(source) => Some(
            source.topic_partition().map_or_else(|| Scope::Topic(source.topic.clone()), Scope::Partition),
        ),
        Entity::Group(_) | Entity::Event(_) | Entity::Transaction(_) | Entity::Acl(_) => None,
    }
}

fn can_open(model: &Model) -> bool {
    match model.page() {
        Page::List { .. } => model.subject().is_some() || model.is_on_foldable_row(),
        Page::Detail(Entity::Event(number)) => {
            model.cluster_state().event(*number).is_some_and(|event| Page::of_change(&event.change).is_some())
        }
        Page::Detail(Entity::Topic(_) | Entity::Broker(_)) => true,
        Page::Detail(Entity::Records(_)) => model.records.as_ref().is_some_and(|browser| browser.count() > 0),
        Page::Detail(_) => false,
    }
}

fn is_held(model: &Model) -> bool {
    model.frozen.is_some()
}

fn can_inject_faults(model: &Model) -> bool {
    can_play(model) && model.settings.has_lab && !model.settings.is_read_only
}

/// Returns true if a scenario can start. It has its own cluster, so that the rules of the user's do not matter.
fn can_play(model: &Model) -> bool {
    matches!(model.page(), Page::List { screen: Screen::Lab, .. }) && model.scenario.is_none()
}

/// Like [`can_play`], for keys that had no function up to release 0.10. Only those releases record the keys that start
/// scenarios.
fn can_play_live(model: &Model) -> bool {
    can_play(model) && !model.replays_keys
}

/// Returns true if the page has a table that can be filtered and sorted.
pub fn can_filter(model: &Model) -> bool {
    has_list(model) || model.open_group().is_some()
}

fn has_list(model: &Model) -> bool {
    matches!(model.page(), Page::List { screen, .. } if *screen != Screen::Lab)
}

fn has_partitions(model: &Model) -> bool {
    let is_in_map = model.shows_overview() && model.picked.is_none();
    is_in_map || matches!(model.page(), Page::List { screen: Screen::Partitions, .. })
}

fn can_explain(model: &Model) -> bool {
    let is_explained = matches!(model.page(), Page::Detail(Entity::Partition(_) | Entity::Group(_)));
    !is_explained
        && (model.explained_partition().is_some() || matches!(model.subject(), Some(Entity::Group(_))))
}

fn has_two_panes(model: &Model) -> bool {
    if model.lists_records() {
        return crate::layout::records::RecordPanes::of(model).record.is_some();
    }
    let is_zoomed_list = model.is_zoomed;
    crate::layout::Areas::of(model).is_some_and(|layout| layout.detail.is_some() || is_zoomed_list)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Keys with a second meaning while the screen is paused, or on the records page.
    const SHARED: [&str; 14] =
        ["end", "/", "t", "c", "n", "a", "enter", "tab", "backtab", "e", "s", "C", "O", "W"];

    #[test]
    fn every_key_belongs_to_one_command() {
        let mut owners: BTreeMap<&str, &str> = BTreeMap::new();
        // A test of the Lab shows that the keys of scenarios are free there.
        for command in COMMANDS.iter().filter(|command| !command.is_of_scenario()) {
            for key in command.keys.iter().filter(|key| !SHARED.contains(key)) {
                let other = owners.insert(key, command.name);
                assert_eq!(other, None, "{key} is also the key of {}", command.name);
            }
        }
    }

    #[test]
    fn every_key_is_valid_and_every_name_is_unique() {
        let mut names = std::collections::BTreeSet::new();
        for command in COMMANDS {
            assert!(names.insert(command.name), "{} is not unique", command.name);
            assert!(!command.keys.is_empty(), "{} has no key", command.name);
            for key in command.keys {
                assert!(parse_key(key).is_some(), "{key} of {} is not a valid key", command.name);
            }
        }
    }
}
