//! Actions that commands stand for. `update` carries them out.

use kr_monitor::lab::Fault;
use kr_monitor::lab::scenario::ScenarioId;

use crate::model::Screen;

/// Action of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CommandAction {
    /// Moves the cursor, or scrolls the detail, by rows.
    Move(isize),
    /// Moves the cursor by pages.
    MovePage(isize),
    /// Moves to the first row.
    First,
    /// Moves to the last row.
    Last,
    /// Opens the selected row.
    Open,
    /// Returns to the parent page.
    Back,
    /// Opens a screen.
    Go(Screen),
    /// Returns to the previous page.
    Previous,
    /// Moves the focus to the other pane.
    NextPane,
    /// Enlarges the pane to the whole page.
    Zoom,
    /// Edits the filter of the list.
    Filter,
    /// Selects the column to sort by.
    Sort,
    /// Reverses the sort order.
    Reverse,
    /// Shows or hides columns.
    Columns,
    /// Folds or unfolds the internal topics.
    Internal,
    /// Pauses or resumes updates of the screen.
    Pause,
    /// Returns to the current state.
    Live,
    /// Moves back or forward in time by columns of the timeline.
    Column(i64),
    /// Moves to the previous event.
    EventBefore,
    /// Moves to the next event.
    NextEvent,
    /// Shows the cluster at the time of the selected event.
    Moment,
    /// Sets or removes a bookmark at this time.
    Bookmark,
    /// Shows information about the recording.
    Recording,
    /// Marks the selected row.
    Mark,
    /// Marks all visible rows.
    MarkAll,
    /// Explains the state of a partition or a group.
    Explain,
    /// Shows the leader epochs.
    History,
    /// Shows the events of the selected row.
    EventsOf,
    /// Shows the newest records of a topic or partition, or those that a group reads next.
    Records,
    /// Runs a command of the records page.
    Browse(RecordAction),
    /// Runs a command on one record.
    Inspect(InspectAction),
    /// Opens the editor to correct the selected record.
    EditRecord,
    /// Opens the editor for a new record.
    WriteRecord,
    /// Opens the list of contexts.
    Contexts,
    /// Opens the actions for the selected row.
    Actions,
    /// Injects or undoes a fault on the selected node.
    InjectFault(Fault),
    /// Resumes or starts the selected node.
    BringBack,
    /// Starts or stops the probe.
    Probe,
    /// Starts a scenario.
    PlayScenario(ScenarioId),
    /// Runs a command of the scenario that is playing.
    Scenario(ScenarioAction),
    /// Opens the page of the selected topic.
    DescribeTopic,
    /// Opens the form for a new topic.
    CreateTopic,
    /// Opens the form for more partitions of the selected topic.
    AddPartitions,
    /// Opens the form for a config of the selected topic.
    EditConfig,
    /// Elects preferred leaders.
    ElectPreferred,
    /// Polls everything now.
    Refresh,
    /// Copies the equivalent command line.
    CopyCliEquivalent,
    /// Copies the name of the selected row.
    CopyName,
    /// Exports the page to a file.
    Export,
    /// Opens the command palette.
    Palette,
    /// Opens the list of keys.
    Help,
    /// Lists the alarms.
    Alarms,
    /// Shows the log of requests.
    Calls,
    /// Switches the colour theme.
    Theme,
    /// Suspends the program, as Ctrl-Z does in a shell.
    Suspend,
    /// Quits.
    Quit,
}

/// Action of a command while a scenario plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ScenarioAction {
    /// Begins the next step, or shows it if it has begun.
    NextStep,
    /// Shows the step before.
    Back,
    /// Shows the next step, if it has begun.
    Forward,
    /// Ends the scenario, and returns to the user's cluster.
    Leave,
}

/// Action of a command on the records page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RecordAction {
    /// Edits the text or expression to search for.
    Search,
    /// Edits the start position.
    From,
    /// Starts or stops following new records.
    Follow,
    /// Shows the page of older records.
    Older,
    /// Shows the page of newer records.
    Newer,
    /// Extends the search from a partition to its topic.
    AllPartitions,
    /// Shows the records that the group reads next in another partition.
    NextPartition,
    /// Shows or hides records of open and aborted transactions.
    Uncommitted,
    /// Shows keys and values with a schema as they are stored, or decoded again.
    Raw,
    /// Copies the value of the selected record.
    CopyValue,
    /// Copies the selected record as JSON.
    CopyRecord,
}

/// Action of a command on one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum InspectAction {
    /// Folds or unfolds the selected line.
    Fold,
    /// Selects a later or earlier match.
    Match(isize),
    /// Copies the selected field.
    CopyField,
    /// Shows the schemas.
    Schema,
    /// Opens the original of a dead letter.
    Original,
}
