//! Model of the terminal UI: the state of the cluster and of the user interface. Pure data that only `update` changes.

pub mod broker_loads;
pub mod contexts;
pub mod epochs;
pub mod export_format;
pub mod group_position;
pub mod incident;
pub mod map;
pub mod msg;
pub mod overview;
pub mod page_age;
pub mod placement;
pub mod playback;
pub mod question;
pub mod record_columns;
pub mod record_detail;
pub mod record_lines;
pub mod record_window;
pub mod records;
pub mod scenario;
pub mod verdict;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_health::Cause;
use kr_maps::CollectMap;
use kr_monitor::event::Change;
use kr_monitor::event::scope::Scope;
use kr_monitor::poller::displayed::DisplayedContent;
use kr_monitor::recording::{RecordedSettings, RecordedState};
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;
use kr_ops::resend::headers::{Origin, origin};
use kr_records::display::FoundRecord;
use kr_wire::ids::{NodeId, PartitionId};

use crate::change::dialog::{ActionEntry, Dialog};
use crate::change::form::Form;
use crate::tables::group_partitions::{self, GROUP_PARTITIONS};
use crate::tables::list::List;
use crate::tables::map::{MAP, is_topic};
use crate::tables::{
    Entity, RecordSource, RowId, Table, TransactionKey, acls, brokers, events, groups, lab, partitions,
    quorum, topics, transactions,
};
use crate::theme::Theme;
use contexts::{ContextColor, ContextPicker};
use export_format::ExportFormat;
use map::LeaderMap;
use msg::Cmd;
use playback::Playback;
use question::{PASTE_PAUSE, Question};
use record_columns::ColumnChoices;
use record_window::RecordWindow;
use records::{RecordBrowser, RecordField};
use scenario::ScenarioRun;

kr_text::named_enum! {
    /// Screens in the order of their number keys.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Screen {
        /// Overview.
        Pulse = "Pulse",
        /// Replicas of the metadata quorum.
        Quorum = "Quorum",
        /// Table of brokers.
        Brokers = "Brokers",
        /// Table of topics.
        Topics = "Topics",
        /// Table of partitions.
        Partitions = "Partitions",
        /// Table of groups.
        Groups = "Groups",
        /// Table of events.
        Events = "Events",
        /// Faults of the development cluster and their effects.
        Lab = "Lab",
        /// Table of transactions.
        Transactions = "Transactions",
        /// Table of ACLs.
        Acls = "ACLs",
    }

    /// Returns the name of the screen.
    pub fn name;
}

impl Screen {
    /// Returns the name in tabs and titles. Exports use [`Self::name`], which must not change.
    pub fn title(self) -> &'static str {
        if self == Self::Pulse { "Overview" } else { self.name() }
    }

    /// Returns the table of the screen.
    pub fn table(self) -> &'static Table {
        match self {
            Self::Pulse => &MAP,
            Self::Partitions => &partitions::PARTITIONS,
            Self::Quorum => &quorum::QUORUM,
            Self::Brokers => &brokers::BROKERS,
            Self::Topics => &topics::TOPICS,
            Self::Groups => &groups::GROUPS,
            Self::Events => &events::EVENTS,
            Self::Lab => &lab::LAB,
            Self::Transactions => &transactions::TRANSACTIONS,
            Self::Acls => &acls::ACLS,
        }
    }

    /// Returns the rows of the table that belong to the scope. Only partitions and events can have one.
    fn rows(self, cluster: &ClusterState, scope: Option<&Scope>) -> Vec<RowId> {
        let all = || (self.table().rows)(cluster);
        match (self, scope) {
            (Self::Partitions, Some(Scope::Topic(name))) => partitions::rows_in(cluster, name),
            (Self::Partitions, Some(Scope::Broker(id))) => partitions::rows_on(cluster, *id),
            (Self::Groups, _) => groups::worst_first(cluster, usize::MAX),
            (Self::Events, Some(scope)) => {
                all().into_iter().filter(|row| events::is_in_scope(cluster, *row, scope)).collect()
            }
            _ => all(),
        }
    }
}

/// Pages of the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Page {
    /// List of a screen, possibly limited to a scope.
    List {
        /// Screen.
        screen: Screen,
        /// Scope of the list.
        scope: Option<Scope>,
    },
    /// Details of an object.
    Detail(Entity),
}

impl Page {
    /// Returns the page of a screen without a scope.
    pub fn whole(screen: Screen) -> Self {
        Self::List { screen, scope: None }
    }

    /// Returns the list of a topic's partitions.
    pub fn partitions_of(topic: &Arc<str>) -> Self {
        Self::List { screen: Screen::Partitions, scope: Some(Scope::Topic(topic.clone())) }
    }

    /// Returns the page for the object of an event.
    pub fn of_change(change: &Change) -> Option<Self> {
        let entity = match change {
            Change::Fence(broker)
            | Change::Unfence(broker)
            | Change::Shutdown(broker)
            | Change::Registered(broker)
            | Change::Unregistered(broker) => Entity::Broker(broker.broker),
            Change::Controller { to, .. } => Entity::Voter((*to)?),
            Change::Group { id, .. } => Entity::Group(id.clone()),
            Change::TopicCreated { topic, .. } | Change::PartitionsAdded { topic, .. } => {
                return Some(Self::partitions_of(topic));
            }
            Change::Config { resource, .. } => match resource.split_once(' ')? {
                ("topic", name) => return Some(Self::partitions_of(&name.into())),
                ("broker", id) => Entity::Broker(NodeId(id.parse().ok()?)),
                _ => return None,
            },
            Change::Fault { node, .. } => Entity::Voter((*node)?),
            change => Entity::Partition(change.topic_partition()?.clone()),
        };
        Some(Self::Detail(entity))
    }
}

/// Overlays, which cover the page and receive the keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Overlay {
    /// List of keys.
    Help {
        /// Index of the first visible line.
        top: usize,
    },
    /// Command palette.
    Palette {
        /// Typed text.
        input: String,
        /// Index of the selected command.
        cursor: usize,
    },
    /// Input of a filter.
    Filter {
        /// Typed text.
        input: String,
        /// Error in the typed text.
        error: Option<String>,
    },
    /// Selection of the column to sort by.
    Sort {
        /// Index of the selected column.
        cursor: usize,
    },
    /// Selection of visible columns.
    Columns {
        /// Index of the selected column.
        cursor: usize,
    },
    /// Input of the records page.
    RecordInput {
        /// Meaning of the text.
        field: RecordField,
        /// Typed text.
        input: String,
        /// Error in the typed text.
        error: Option<String>,
    },
    /// Window of the records page.
    Record(RecordWindow),
    /// Selection of another context.
    Contexts(ContextPicker),
    /// List of alarms.
    Alarms {
        /// First visible line.
        top: usize,
    },
    /// Log of requests.
    Calls {
        /// Number of lines scrolled back from the end.
        back: usize,
    },
    /// Selection of the export format.
    Export,
    /// State and path of the recording.
    Recording,
    /// Actions for the selected row.
    Actions {
        /// Available actions.
        offers: Vec<ActionEntry>,
        /// Index of the selected action, if there is one.
        cursor: Option<usize>,
    },
    /// Input of the values for a change.
    Form(Form),
    /// Dialog of a change.
    Change(Box<Dialog>),
}

/// Returns true if the text of a menu is more than a key that has moved its cursor.
pub fn is_menu_word(typed: &str) -> bool {
    !matches!(typed, "" | "j" | "k")
}

/// Protection against text that is typed while no input is open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StrayText {
    /// Reason why no input is open.
    pub reason: String,
    /// Time at which keys are commands again; absent if only enter and esc end the protection.
    pub until: Option<Time>,
    /// True if text is being typed.
    pub has_begun: bool,
}

/// Settings of the displayed cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// Displayed name of the cluster: its context or address.
    pub cluster: String,
    /// Option, variable or file that has set the address in place of a context.
    pub cluster_source: Option<String>,
    /// Services that are not those of the context.
    pub replaced_services: Vec<contexts::ReplacedService>,
    /// True if it is a development cluster.
    pub is_dev: bool,
    /// True if changes are not allowed.
    pub is_read_only: bool,
    /// True if topics and groups may be deleted.
    pub may_delete: bool,
    /// True if faults can be injected.
    pub has_lab: bool,
    /// Name of the development cluster for `kr dev`.
    pub dev_name: String,
    /// Options that select the same cluster in `kr` commands, such as `-b 127.0.0.1:9092`. May be empty.
    pub cli_options: String,
    /// Colour of the context.
    pub color: Option<ContextColor>,
    /// True if changes require a typed name.
    pub is_protected: bool,
    /// Expectations of the context for groups and topics.
    pub expectations: Arc<kr_health::Expectations>,
}

impl From<RecordedSettings> for Settings {
    fn from(RecordedSettings { cluster, is_dev, is_read_only, cli_options }: RecordedSettings) -> Self {
        Self { cluster, is_dev, is_read_only, has_lab: is_dev, cli_options, ..Self::default() }
    }
}

/// State from which the screen is drawn.
#[derive(Clone, Debug)]
pub struct Model {
    /// Settings from the start of the program.
    pub settings: Settings,
    /// Current state of the cluster.
    pub live: Arc<ClusterState>,
    /// State of the cluster at the displayed time; absent if that is now.
    pub frozen: Option<Arc<ClusterState>>,
    /// Displayed time and playback state.
    pub playback: Playback,
    /// Current time of the user, also while a recording is shown.
    pub clock: Time,
    /// Time at which the user opened the page.
    pub arrived: Time,
    /// Current page and the pages that led to it; never empty.
    pub path: Vec<Page>,
    /// Pages shown before [`Model::path`] last changed.
    pub previous: Option<Vec<Page>>,
    /// List of each screen.
    pub lists: BTreeMap<Screen, List>,
    /// Order and filter of the partitions on the page of a group.
    pub group_partitions: List,
    /// State of the map on the overview.
    pub map: LeaderMap,
    /// Current overlay.
    pub overlay: Option<Overlay>,
    /// Text that was typed in the open menu.
    pub menu_text: String,
    /// Protection against typed text, while it is active.
    pub stray_text: Option<StrayText>,
    /// Dialog, menu or page on which a key can start a change, if one is open.
    pub question: Option<Question>,
    /// Time without input after which a new question is drawn.
    pub pause_before_question: Duration,
    /// State of the records page, while it is in the path.
    pub records: Option<RecordBrowser>,
    /// Pages and search to which the user returns from the original of a dead letter.
    pub dead_letters: Option<Arc<(Vec<Page>, RecordBrowser)>>,
    /// Earlier inputs of the records page, oldest first. They may be the content of records, and so are not stored.
    pub record_inputs: Arc<Vec<(RecordField, String)>>,
    /// Columns that the user has chosen for the records of topics.
    pub column_choices: Arc<ColumnChoices>,
    /// True if the detail beside the list has the focus.
    pub in_detail: bool,
    /// Broker or group that is selected on the overview instead of a partition.
    pub picked: Option<Entity>,
    /// True if lists of all topics include the internal ones.
    pub shows_internal: bool,
    /// True if the focused pane fills the page.
    pub is_zoomed: bool,
    /// Index of the first visible line of the detail.
    pub detail_top: usize,
    /// Columns and rows of the screen.
    pub size: (u16, u16),
    /// Colours and symbols.
    pub theme: Theme,
    /// Time and text of the last notice.
    pub notice: Option<(Time, String)>,
    /// Last request to the poller for fresh data.
    pub focus: DisplayedContent,
    /// Number of running commands.
    pub under_way: usize,
    /// True if the probe of the Lab is running.
    pub has_probe: bool,
    /// Scenario of the Lab. It continues while other pages are open.
    pub scenario: Option<ScenarioRun>,
    /// Model of the user's cluster, which waits on the Lab page while this one shows the temporary cluster of a scenario.
    pub user_model: Option<Arc<Model>>,
    /// True if the keys come from a recording or from `--press`, so that nothing plays a scenario.
    pub replays_keys: bool,
    /// Counter of changes. Two models with the same revision look the same.
    pub revision: u64,
    /// True if totals and lists must be updated.
    pub is_stale: bool,
}

impl Model {
    /// Creates the model of a new session.
    pub fn new(settings: Settings, theme: Theme, mut cluster: ClusterState) -> Self {
        cluster.external.expectations = Arc::clone(&settings.expectations);
        let lists = Screen::ALL.into_iter().map(|screen| (screen, List::of(screen.table()))).collect_map();
        Self {
            settings,
            live: Arc::new(cluster),
            frozen: None,
            playback: Playback::default(),
            clock: Time::default(),
            arrived: Time::default(),
            path: vec![Page::whole(Screen::Pulse)],
            previous: None,
            lists,
            group_partitions: List::default(),
            map: LeaderMap::default(),
            overlay: None,
            menu_text: String::new(),
            stray_text: None,
            question: None,
            pause_before_question: PASTE_PAUSE,
            records: None,
            dead_letters: None,
            record_inputs: Arc::default(),
            column_choices: Arc::default(),
            in_detail: false,
            picked: None,
            shows_internal: false,
            is_zoomed: false,
            detail_top: 0,
            size: (80, 24),
            theme,
            notice: None,
            focus: DisplayedContent::default(),
            under_way: 0,
            has_probe: false,
            scenario: None,
            user_model: None,
            replays_keys: false,
            revision: 0,
            is_stale: true,
        }
    }

    /// Creates the model for another cluster. Only the properties of the terminal and the user's choices are kept.
    pub fn for_other_cluster(&self, settings: Settings) -> Self {
        let cluster =
            ClusterState { zone: self.live.zone.clone(), now: self.clock, ..ClusterState::default() };
        let mut model = Self::new(settings, self.theme, cluster);
        model.continue_from(self);
        model
    }

    /// Takes over the properties of the terminal and the user's choices from the model that was shown before.
    pub fn continue_from(&mut self, shown: &Self) {
        (self.size, self.theme) = (shown.size, shown.theme);
        (self.clock, self.arrived) = (shown.clock, shown.clock);
        self.column_choices = Arc::clone(&shown.column_choices);
        self.record_inputs = Arc::clone(&shown.record_inputs);

        self.revision = shown.revision + 1;
        // Keys that were typed for the other cluster must not answer a question about this one.
        self.question = None;
        self.is_stale = true;
    }

    /// Returns true if the cluster is the temporary one of a scenario.
    pub fn is_temporary(&self) -> bool {
        self.user_model.is_some()
    }

    /// Returns the state with which a recording of this session starts.
    pub fn recorded_state(&self) -> RecordedState {
        let Settings { cluster, is_dev, is_read_only, cli_options, .. } = self.settings.clone();
        let settings = RecordedSettings { cluster, is_dev, is_read_only, cli_options };
        RecordedState { settings, size: self.size, cluster_state: (*self.live).clone() }
    }

    /// Shows a notice instead of the key hints for a while.
    pub fn show_notice(&mut self, text: impl Into<String>) {
        self.notice = Some((self.clock, text.into()));
    }

    /// Shows a notice. Returns no requests.
    pub fn notify(&mut self, text: impl Into<String>) -> Vec<Cmd> {
        self.show_notice(text);
        Vec::new()
    }

    /// Quits, unless that would interrupt a running change. A second attempt quits anyway.
    pub fn quit(&mut self) -> Vec<Cmd> {
        if std::mem::take(&mut self.under_way) > 0 {
            return self.notify("a change is still running: press again to quit anyway");
        }
        vec![Cmd::Quit]
    }

    /// Opens an overlay. Returns no requests.
    pub fn open(&mut self, overlay: Overlay) -> Vec<Cmd> {
        self.overlay = Some(overlay);
        Vec::new()
    }

    /// Returns the list of the current screen for modification.
    pub fn list_mut(&mut self) -> &mut List {
        self.lists.get_mut(&self.screen()).expect("every screen has a list")
    }

    /// Returns a reference to the displayed state that does not borrow the model.
    pub fn shared_cluster_state(&self) -> Arc<ClusterState> {
        self.frozen.as_ref().unwrap_or(&self.live).clone()
    }

    /// Returns the displayed state of the cluster: the paused one, or the live one.
    pub fn cluster_state(&self) -> &ClusterState {
        self.frozen.as_deref().unwrap_or(&self.live)
    }

    /// Returns the causes of problems at the displayed time, worst first.
    pub fn causes(&self) -> &[Cause] {
        self.cluster_state().causes()
    }

    /// Returns the alarms of the present, even if an earlier moment is shown. In a replay they are those of the recording.
    pub fn current_alarms(&self) -> &[Cause] {
        if self.playback.replay.is_some() { self.cluster_state().alarms() } else { self.live.alarms() }
    }

    /// Returns true if the page can be written in this format.
    pub fn can_export(&self, format: ExportFormat) -> bool {
        let has_records = self.listed_records().is_some_and(|browser| browser.count() > 0);
        !format.is_list() || has_records || matches!(self.page(), Page::List { .. })
    }

    /// Returns the current page.
    pub fn page(&self) -> &Page {
        self.path.last().expect("the path is never empty")
    }

    /// Returns the screen of the current page.
    pub fn screen(&self) -> Screen {
        let list = self.path.iter().rev().find_map(|page| match page {
            Page::List { screen, .. } => Some(*screen),
            Page::Detail(_) => None,
        });
        list.unwrap_or(Screen::Pulse)
    }

    /// Returns the list of the current screen.
    pub fn list(&self) -> &List {
        &self.lists[&self.screen()]
    }

    /// Returns the group whose page is open.
    pub fn open_group(&self) -> Option<&Arc<str>> {
        match self.page() {
            Page::Detail(Entity::Group(id)) => Some(id),
            _ => None,
        }
    }

    /// Returns the table that the page sorts and filters, with its list.
    pub fn sortable(&self) -> (&'static Table, &List) {
        match self.open_group() {
            Some(_) => (&GROUP_PARTITIONS, &self.group_partitions),
            None => (self.screen().table(), self.list()),
        }
    }

    /// Returns the list that the page sorts and filters, for modification.
    pub fn sortable_mut(&mut self) -> &mut List {
        if self.open_group().is_some() { &mut self.group_partitions } else { self.list_mut() }
    }

    /// Returns the object of the page: that of the detail page, or the selected row.
    pub fn subject(&self) -> Option<&Entity> {
        match self.page() {
            Page::Detail(entity) => Some(entity),
            Page::List { screen: Screen::Pulse, .. } if self.picked.is_some() => self.picked.as_ref(),
            Page::List { .. } if self.shown_scenario().is_some() => None,
            Page::List { .. } => self.list().cursor.as_ref(),
        }
    }

    /// Returns the scenario if the page is the Lab, where it replaces the other panes.
    pub fn shown_scenario(&self) -> Option<&ScenarioRun> {
        if *self.page() == Page::whole(Screen::Lab) { self.scenario.as_ref() } else { None }
    }

    /// Returns true if the page is the overview.
    pub fn shows_overview(&self) -> bool {
        *self.page() == Page::whole(Screen::Pulse)
    }

    /// Returns true if the page is the overview, and the user has changed the order of its map.
    pub fn has_sorted_map(&self) -> bool {
        self.shows_overview() && self.list().sort != MAP.sort
    }

    /// Returns the rows of the list for an export.
    pub fn exported_rows(&self) -> Arc<Vec<RowId>> {
        match self.screen() {
            Screen::Pulse => map::exported_rows(self.cluster_state(), self.list()),
            _ => Arc::clone(&self.list().all_rows),
        }
    }

    /// Scrolls the current list so that its cursor is among this many visible rows.
    pub fn scroll(&mut self, height: usize) {
        self.list_mut().scroll(height);
        if self.shows_overview() {
            let cluster = self.shared_cluster_state();
            self.map.keep_placements(&cluster, &self.lists[&Screen::Pulse], height);
        }
    }

    /// Returns true if the cursor of the overview is on a row that opens in place: a topic, or the idle topics.
    pub fn is_on_foldable_row(&self) -> bool {
        self.shows_overview() && self.picked.is_none() && self.list().row().is_some_and(is_topic)
    }

    /// Opens or closes that row.
    pub fn toggle_row(&mut self) {
        let cluster = self.shared_cluster_state();
        let list = self.lists.get_mut(&Screen::Pulse).expect("every screen has a list");
        self.map.toggle(list, &cluster);
        self.map.hold(self.clock);
    }

    /// Returns true if the page lists all topics or their partitions.
    pub fn lists_all_topics(&self) -> bool {
        matches!(
            self.page(),
            Page::List { screen: Screen::Pulse | Screen::Topics | Screen::Partitions, scope: None }
        )
    }

    /// Returns the partition of the page's object, if it has one.
    pub fn subject_partition(&self) -> Option<&TopicPartition> {
        match self.subject()? {
            Entity::Partition(partition) => Some(partition),
            Entity::Transaction(TransactionKey::Blocking(partition, _)) => Some(partition),
            Entity::Event(number) => self.cluster_state().event(*number)?.change.topic_partition(),
            _ => None,
        }
    }

    /// Returns the partition to explain: that of the page's object, or the worst one of a topic on the overview.
    pub fn explained_partition(&self) -> Option<TopicPartition> {
        let Some(Entity::Topic(name)) = self.subject().filter(|_| self.shows_overview()) else {
            return self.subject_partition().cloned();
        };
        let summary = self.cluster_state().topic_summary(name)?;
        let worst = summary.unhealthy().iter().rev().max_by_key(|(_, health)| *health);
        Some(TopicPartition::new(name.clone(), worst.map_or(PartitionId(0), |(number, _)| *number)))
    }

    /// Returns the topic of the page's object, if it has one.
    pub fn subject_topic(&self) -> Option<&Arc<str>> {
        match self.subject()? {
            Entity::Topic(name) => Some(name),
            _ => self.subject_partition().map(|partition| &partition.topic),
        }
    }

    /// Returns the topic or partition of the page's object, if it has records.
    pub fn subject_records(&self) -> Option<RecordSource> {
        match self.subject()? {
            Entity::Records(source) => Some(source.clone()),
            Entity::Topic(name) => Some(RecordSource::new(name.clone(), None)),
            _ => self.subject_partition().map(|at| RecordSource::new(at.topic.clone(), Some(at.partition))),
        }
    }

    /// Returns true if the page is a list of records.
    pub fn lists_records(&self) -> bool {
        matches!(self.page(), Page::Detail(Entity::Records(_)))
    }

    /// Returns the search if the page is its list of records.
    pub fn listed_records(&self) -> Option<&RecordBrowser> {
        if self.lists_records() { self.records.as_ref() } else { None }
    }

    /// Returns the source of the records page, if that is in the path.
    pub fn record_source(&self) -> Option<&RecordSource> {
        self.path.iter().find_map(|page| match page {
            Page::Detail(Entity::Records(source)) => Some(source),
            _ => None,
        })
    }

    /// Returns true if the page is a list of records or one record.
    pub fn shows_records(&self) -> bool {
        matches!(self.page(), Page::Detail(Entity::Records(_) | Entity::Record(..)))
    }

    /// Returns true if the page is one record.
    pub fn shows_one_record(&self) -> bool {
        matches!(self.page(), Page::Detail(Entity::Record(..)))
    }

    /// Returns the selected or opened record of the records page.
    pub fn selected_record(&self) -> Option<&Arc<FoundRecord>> {
        if self.shows_records() { Some(&self.records.as_ref()?.detail.as_ref()?.record) } else { None }
    }

    /// Returns the origin of the selected record if it is a dead letter.
    pub fn selected_origin(&self) -> Option<Origin> {
        self.selected_record().and_then(|record| origin(&record.headers, &record.topic))
    }

    /// Returns the broker of the page's object, if it has one.
    pub fn subject_broker(&self) -> Option<NodeId> {
        match self.subject()? {
            Entity::Broker(id) | Entity::Voter(id) => Some(*id),
            _ => None,
        }
    }

    /// Returns the partitions for an election of preferred leaders: the marked and visible ones, or the selected one.
    /// Partitions hidden by the filter are not affected. A marked topic stands for its partitions.
    pub fn electable(&self) -> Vec<TopicPartition> {
        let cluster = self.cluster_state();
        let list = self.list();
        let table = self.screen().table();

        let mut wanted = Vec::new();
        let mut has_marks = false;
        if !list.marks.is_empty() {
            let is_topic_marked = |partition: &TopicPartition| {
                self.map.has_topic_rows && list.marks.contains(&Entity::Topic(partition.topic.clone()))
            };
            let is_marked = |entity: &Entity| list.marks.contains(entity);
            for entity in list.rows.iter().filter_map(|row| (table.entity)(cluster, *row)).filter(is_marked) {
                has_marks = true;
                match entity {
                    Entity::Partition(partition) if !is_topic_marked(&partition) => wanted.push(partition),
                    Entity::Topic(name) => {
                        let Some(summary) = cluster.topic_summary(&name) else { continue };
                        let numbers = summary.unhealthy().iter().map(|(number, _)| *number);
                        wanted.extend(numbers.map(|number| TopicPartition::new(name.clone(), number)));
                    }
                    _ => {}
                }
            }
        }
        if !has_marks {
            wanted.extend(self.subject_partition().cloned());
        }

        wanted.retain(|topic_partition| {
            cluster.partition(topic_partition).is_some_and(|partition| {
                let preferred = partition.replicas.first();
                let is_in_sync = preferred.is_some_and(|preferred| partition.isr.contains(preferred));
                is_in_sync && preferred.copied() != partition.leader
            })
        });
        wanted
    }

    /// Updates the rows of the current list.
    pub fn rebuild(&mut self) {
        let screen = self.screen();
        let scope = self.path.iter().rev().find_map(|page| match page {
            Page::List { scope, .. } => Some(scope.clone()),
            Page::Detail(_) => None,
        });
        let scope = scope.flatten();
        let cluster = self.shared_cluster_state();
        if let Some(id) = self.open_group() {
            let rows = group_partitions::rows(&cluster, id);
            self.group_partitions.rebuild(&cluster, &GROUP_PARTITIONS, rows);
        }

        let is_folding = scope.is_none() && !self.shows_internal && screen.table().topic.is_some();
        self.list_mut().folded_topics = if is_folding { topics::internal(&cluster) } else { Vec::new() };

        if screen == Screen::Pulse {
            let list = self.lists.get_mut(&screen).expect("every screen has a list");
            return self.map.rebuild(list, &cluster, self.size.1);
        }

        let mut rows = screen.rows(&cluster, scope.as_ref());
        let has_default_order = self.list().sort == screen.table().sort;
        if screen == Screen::Partitions && has_default_order {
            partitions::put_moved_first(&cluster, &mut rows);
        }
        self.list_mut().rebuild(&cluster, screen.table(), rows);
    }
}
