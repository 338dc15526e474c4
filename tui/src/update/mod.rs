//! Core of the terminal UI: updates the model with messages and returns the resulting requests. Pure: the time comes
//! from [`Msg::Tick`], and nothing is sent, read or drawn here.

mod action_menu;
mod change_dialog;
pub mod context_switch;
mod displayed;
mod menu;
mod mouse;
mod open_record;
pub mod overlay;
mod overview_keys;
pub mod page_needs;
pub mod private_input;
pub mod record_browser;
mod record_columns;
mod record_editor;
mod record_windows;
mod scenario;
mod stray_text;
mod text_input;
mod time_travel;
pub mod typed_ahead;

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::Change;
use kr_monitor::event::scope::Scope;
use kr_monitor::lab::Fault;
use kr_monitor::poller::{DataRequest, PollerCommand};
use kr_monitor::recording::input::{Key, KeyCode};
use kr_monitor::recording::playback::RecorderUpdate;
use kr_monitor::snapshot::{Observation, Time};
use kr_monitor::state::ClusterState;
use kr_wire::ids::NodeId;

use self::mouse::MouseEffect;
use crate::change::form::FormKind;
use crate::change::record_editor::DraftSource;
use crate::change::{ChangeRequest, RiskLevel};
use crate::cli_equivalent;
use crate::commands::{self, Command, CommandAction};
use crate::layout::Areas;
use crate::layout::records::RecordPanes;
use crate::model::msg::{Cmd, Msg, TaskCommand};
use crate::model::question::TypedKey;
use crate::model::{Model, Overlay, Page, Screen, overview};
use crate::tables::filter::Filter;
use crate::tables::{Entity, events};
use crate::theme::Palette;

/// Processes a message and updates the totals and lists.
pub fn update(model: &mut Model, msg: Msg) -> Vec<Cmd> {
    let mut wanted = fold(model, msg);
    wanted.extend(update_lists(model));
    wanted
}

/// Processes a message without updating totals and lists. [`update_lists`] does that.
pub fn fold(model: &mut Model, msg: Msg) -> Vec<Cmd> {
    model.revision += 1;
    let is_cancel = match msg {
        Msg::Key(key) | Msg::Typed(TypedKey { key, .. }) => key.code == KeyCode::Esc || key.ctrl,
        _ => false,
    };
    let was_in_dialog = stray_text::is_dialog(model.overlay.as_ref());
    let wanted = process(model, msg);
    if was_in_dialog && model.overlay.is_none() && !is_cancel {
        stray_text::expect(model);
    }
    if model.overlay.is_none() {
        model.menu_text.clear();
    }
    typed_ahead::update_question(model);
    wanted
}

fn process(model: &mut Model, msg: Msg) -> Vec<Cmd> {
    match msg {
        Msg::Typed(typed) => return typed_ahead::key(model, typed),
        Msg::Key(key) => return key_pressed(model, key),
        Msg::Mouse(mouse) => match mouse::pressed(model, mouse) {
            Some(MouseEffect::WindowKey(key)) => return overlay::key(model, key),
            Some(MouseEffect::Move(by)) => move_cursor(model, by),
            Some(MouseEffect::Open) => return open_selected(model),
            Some(MouseEffect::Go(screen)) => return run(model, CommandAction::Go(screen)),
            Some(MouseEffect::Sort(column)) => overlay::sort_by(model, column),
            None => {}
        },
        Msg::Paste(text) if Areas::of(model).is_some() => overlay::paste(model, &text),
        Msg::Paste(_) => {}
        Msg::Resize { columns, rows } => {
            model.size = (columns, rows);
            model.is_stale |= model.shows_overview();
        }
        Msg::Tick(now) => tick(model, now),
        Msg::Cluster(update) => return apply_update(model, update),
        Msg::Recorder(RecorderUpdate::Shown(shown)) => time_travel::show_state(model, shown),
        Msg::Recorder(RecorderUpdate::Recording(recording)) => {
            if let Some(error) = &recording.error {
                model.show_notice(error.to_string());
            }
            model.playback.recording = recording;
        }
        Msg::CommandEnded(command_run, ran) => return change_dialog::ended(model, &command_run, ran),
        Msg::Records(update) => record_browser::apply_update(model, update),
        Msg::Loaded(serial, loaded) => return record_windows::loaded(model, serial, loaded),
        Msg::Edited(result) => record_editor::edited(model, result),
        Msg::Contexts(contexts) => context_switch::listed(model, contexts),
        Msg::ContextFailed(reason) => context_switch::failed(model, &reason),
        Msg::Scenario(update) => scenario::apply_update(model, update),
        // The user may have switched the theme already.
        Msg::Background { is_light: true } if model.theme.palette == Palette::Dark => {
            model.theme.palette = Palette::Light;
        }
        Msg::Background { .. } => {}
        Msg::Stop => return vec![Cmd::Quit],
    }
    Vec::new()
}

/// Applies new information about the cluster to the live state, and marks the lists as stale if it affects them.
/// Returns the requests for data that new events call for.
fn apply_update(model: &mut Model, update: ClusterUpdate) -> Vec<Cmd> {
    match update {
        ClusterUpdate::Observed(observation) => {
            model.is_stale |= changes_rows(model, &observation);
            let epoch_history =
                open_partition_with_first_records(model, &observation).map(DataRequest::Epochs);
            live_state(model).observe(observation);
            return Vec::from_iter(epoch_history.map(|request| Cmd::Poll(PollerCommand::Ask(request))));
        }
        ClusterUpdate::Events(events) => {
            model.is_stale = true;
            let connection_tests = fenced_brokers(&events).into_iter().map(DataRequest::Reach);
            let epoch_history = open_partition_with_new_leader(model, &events).map(DataRequest::Epochs);
            let requests: Vec<_> = connection_tests.chain(epoch_history).collect();
            live_state(model).apply_events(events);
            return requests.into_iter().map(|request| Cmd::Poll(PollerCommand::Ask(request))).collect();
        }
        ClusterUpdate::Failed(failure) => live_state(model).fail(failure),
        ClusterUpdate::Traffic(traffic) => live_state(model).record_traffic(traffic),
        // The events arrived separately; the rest is only for the recording.
        ClusterUpdate::Past(_) => {}
        ClusterUpdate::FaultInjected(at, fault, node) => {
            model.is_stale = true;
            live_state(model).inject_fault(at, fault, node);
        }
        ClusterUpdate::Nodes(at, nodes) => {
            live_state(model).lab.observe(at, nodes);
            if model.screen() == Screen::Lab {
                model.rebuild();
            }
        }
        ClusterUpdate::Probe(report) => {
            // A report may still arrive after the probe was stopped.
            if model.has_probe {
                live_state(model).lab.probe = Some(*report);
            }
        }
        ClusterUpdate::External(seen) => live_state(model).observe_external(seen),
        ClusterUpdate::Unrecorded(at, seen) => {
            model.is_stale |= matches!(model.screen(), Screen::Topics | Screen::Transactions | Screen::Acls);
            model.is_stale |= model.shows_overview() && overview::measures_rows(&model.live);
            live_state(model).observe_unrecorded(at, seen);
        }
    }
    Vec::new()
}

/// Updates outdated totals and lists. Returns a request if the displayed content changed.
pub fn update_lists(model: &mut Model) -> Vec<Cmd> {
    // A changed topic or a lost quorum marks the totals as outdated.
    model.is_stale |= !model.live.is_counted && model.playback.replay.is_none();
    if std::mem::take(&mut model.is_stale) {
        if model.playback.replay.is_none() {
            live_state(model).settle();
        }
        model.rebuild();
    }
    if let Some(layout) = Areas::of(model) {
        let height = usize::from(layout.list(model).height);
        model.scroll(height);
    }
    overview_keys::forget_hidden(model);
    let mut wanted = record_browser::synchronize(model);
    let focus = displayed::content(model);
    if focus != model.focus {
        model.focus = focus.clone();
        wanted.push(Cmd::Poll(PollerCommand::Focus(focus)));
    }
    wanted
}

/// Returns the live state for modification.
fn live_state(model: &mut Model) -> &mut ClusterState {
    Arc::make_mut(&mut model.live)
}

/// Returns true if the observation may change the rows of the page, their order or the totals. Lists of partitions are
/// long, so they are updated only if a relevant value changed.
fn changes_rows(model: &Model, observation: &Observation) -> bool {
    let list = model.list();
    let has_order = |columns: &[&str]| {
        !list.filter.is_empty() || list.sort.is_some_and(|(column, _)| columns.contains(&column))
    };
    match (observation, model.screen()) {
        (Observation::Reach(_) | Observation::Epochs(_), _) => false,
        // This is determined when the observation is applied.
        (Observation::Topics(_) | Observation::Configs(_), _) => false,
        (Observation::Ends(_), Screen::Pulse | Screen::Partitions) => has_order(&["behind"]),
        (Observation::Disks(_), Screen::Pulse | Screen::Partitions) => has_order(&["size"]),
        (_, Screen::Pulse | Screen::Partitions) => false,
        _ => true,
    }
}

/// Returns the brokers that were fenced. Connection attempts show whether they still run.
fn fenced_brokers(events: &[kr_monitor::event::Event]) -> BTreeSet<NodeId> {
    events
        .iter()
        .filter_map(|event| match &event.change {
            Change::Fence(broker) => Some(broker.broker),
            _ => None,
        })
        .collect()
}

/// Returns the partition of the page if it has a new leader, because its epochs must then be requested again.
fn open_partition_with_new_leader(
    model: &Model,
    events: &[kr_monitor::event::Event],
) -> Option<TopicPartition> {
    let Page::Detail(Entity::Partition(open)) = model.page() else { return None };
    let is_of_it = |event: &kr_monitor::event::Event| match &event.change {
        Change::Leader { topic_partition, .. } => topic_partition == open,
        _ => false,
    };
    events.iter().any(is_of_it).then(|| open.clone())
}

/// Returns the partition of the page if its log has grown while it had no epochs, which must then be requested again.
fn open_partition_with_first_records(model: &Model, observation: &Observation) -> Option<TopicPartition> {
    let Page::Detail(Entity::Partition(open)) = model.page() else { return None };
    let Observation::Ends(seen) = observation else { return None };
    let has_no_epochs = model.live.epochs.get(open)?.value.epochs.as_ref().is_ok_and(Vec::is_empty);

    let before = model.live.ends.get(open)?.latest.value.high_watermark.as_ref().ok()?;
    let now = seen.value.iter().find(|ends| ends.topic_partition == *open)?.high_watermark.as_ref().ok()?;
    (has_no_epochs && now > before).then(|| open.clone())
}

fn tick(model: &mut Model, now: Time) {
    model.clock = now;
    // During a replay, the cluster's clock is that of the recording.
    if model.playback.replay.is_none() {
        live_state(model).tick(now);
    }
    model.is_stale |= model.map.release(now);
    stray_text::tick(model);
    if model.notice.as_ref().is_some_and(|(since, _)| now.since(*since).as_secs() >= 5) {
        model.notice = None;
    }
}

fn key_pressed(model: &mut Model, key: Key) -> Vec<Cmd> {
    if stray_text::swallows(model, key) {
        return Vec::new();
    }
    if Areas::of(model).is_none() {
        return key_on_small_screen(model, key);
    }
    if model.overlay.is_some() {
        return overlay::key(model, key);
    }
    let Some(command) = commands::of_key(model, key) else {
        stray_text::reject(model, key);
        return Vec::new();
    };
    run_command(model, command)
}

/// Runs the command that the user has chosen by its key or in the palette.
pub fn run_command(model: &mut Model, command: &Command) -> Vec<Cmd> {
    stray_text::accept(model);
    let wanted = run(model, command.what);
    if stray_text::opens_dialog(command) && model.overlay.is_none() {
        stray_text::expect(model);
    }
    wanted
}

/// Handles a key while the screen is too small for a page. Commands with invisible effects are not allowed, so the user
/// can only quit or suspend.
fn key_on_small_screen(model: &mut Model, key: Key) -> Vec<Cmd> {
    if model.overlay.is_none() && matches!(key.code, KeyCode::Char('/' | ':')) {
        stray_text::open(model, "the terminal is too small");
    }
    match commands::of_key(model, key).map(|command| command.what) {
        // While an input is open, letters are text.
        Some(CommandAction::Quit) if key.ctrl || model.overlay.is_none() => run(model, CommandAction::Quit),
        Some(CommandAction::Suspend) => run(model, CommandAction::Suspend),
        _ => Vec::new(),
    }
}

/// Runs a command.
pub fn run(model: &mut Model, what: CommandAction) -> Vec<Cmd> {
    match what {
        CommandAction::Sort | CommandAction::Reverse | CommandAction::Columns if model.lists_records() => {
            return record_columns::run(model, what);
        }
        CommandAction::Move(by) => move_cursor(model, by),
        CommandAction::MovePage(pages) => move_cursor(model, pages * page_rows(model)),
        CommandAction::First => move_cursor(model, isize::MIN),
        CommandAction::Last => move_cursor(model, isize::MAX),
        CommandAction::Open => return open_selected(model),
        CommandAction::Back => return record_browser::back(model).unwrap_or_else(|| back(model)),
        CommandAction::Go(screen) => open_pages(model, vec![Page::whole(screen)]),
        CommandAction::Previous => model.previous.take().into_iter().for_each(|path| open_pages(model, path)),
        CommandAction::NextPane if model.shows_overview() => overview_keys::next_pane(model),
        CommandAction::NextPane => model.in_detail = !model.in_detail,
        CommandAction::Zoom => model.is_zoomed = !model.is_zoomed,
        CommandAction::Filter
        | CommandAction::Sort
        | CommandAction::Columns
        | CommandAction::Recording
        | CommandAction::Export
        | CommandAction::Palette
        | CommandAction::Help
        | CommandAction::Alarms
        | CommandAction::Calls => model.overlay = overlay_of(model, what),
        CommandAction::Reverse => reverse(model),
        CommandAction::Internal => toggle_internal(model),
        CommandAction::Pause
        | CommandAction::Live
        | CommandAction::Column(_)
        | CommandAction::NextEvent
        | CommandAction::EventBefore
        | CommandAction::Moment
        | CommandAction::Bookmark => return run_time_travel(model, what),
        CommandAction::Mark => mark_selected(model),
        CommandAction::MarkAll => mark_all(model),
        CommandAction::Explain => return explain(model),
        CommandAction::History => return history(model),
        CommandAction::EventsOf => events_of(model),
        CommandAction::Records => return open_records(model),
        CommandAction::DescribeTopic => return describe_topic(model),
        CommandAction::Browse(action) => return record_browser::run(model, action),
        CommandAction::Inspect(action) => return open_record::run(model, action),
        CommandAction::Contexts => return context_switch::open(model, None),
        CommandAction::ElectPreferred
        | CommandAction::CreateTopic
        | CommandAction::AddPartitions
        | CommandAction::EditConfig
        | CommandAction::EditRecord
        | CommandAction::WriteRecord
        | CommandAction::Actions
        | CommandAction::InjectFault(_)
        | CommandAction::BringBack
        | CommandAction::Probe => return run_change_command(model, what),
        CommandAction::Scenario(action) => return scenario::run(model, action),
        CommandAction::PlayScenario(id) => return scenario::start(model, id),
        CommandAction::Refresh => {
            model.show_notice("refreshing");
            return vec![Cmd::Poll(PollerCommand::Ask(DataRequest::Everything))];
        }
        CommandAction::CopyCliEquivalent => return copy(model, cli_equivalent::of(model)),
        CommandAction::CopyName => return copy_name(model),
        CommandAction::Theme => next_theme(model),
        CommandAction::Suspend => return vec![Cmd::Suspend],
        CommandAction::Quit => return model.quit(),
    }
    Vec::new()
}

fn toggle_internal(model: &mut Model) {
    model.shows_internal = !model.shows_internal;
    model.rebuild();
}

fn next_theme(model: &mut Model) {
    model.theme.palette = model.theme.palette.next();
    model.show_notice(format!("colors: {}", model.theme.palette.name()));
}

/// Reverses the order of the list.
fn reverse(model: &mut Model) {
    let list = model.sortable_mut();
    list.sort = list.sort.map(|(column, largest_first)| (column, !largest_first));
    model.is_stale = true;
}

/// Returns the overlay that a command opens.
fn overlay_of(model: &Model, what: CommandAction) -> Option<Overlay> {
    Some(match what {
        CommandAction::Filter => {
            Overlay::Filter { input: model.sortable().1.filter.text().to_owned(), error: None }
        }
        CommandAction::Sort => Overlay::Sort { cursor: sorted_column(model) },
        CommandAction::Columns => Overlay::Columns { cursor: 0 },
        CommandAction::Recording => Overlay::Recording,
        CommandAction::Export => Overlay::Export,
        CommandAction::Palette => Overlay::Palette { input: String::new(), cursor: 0 },
        CommandAction::Help => Overlay::Help { top: 0 },
        CommandAction::Alarms => Overlay::Alarms { top: 0 },
        CommandAction::Calls => Overlay::Calls { back: 0 },
        _ => return None,
    })
}

/// Runs a command that moves in time or sets a bookmark.
fn run_time_travel(model: &mut Model, what: CommandAction) -> Vec<Cmd> {
    match what {
        CommandAction::Pause => time_travel::toggle(model),
        CommandAction::Live => time_travel::live(model),
        CommandAction::Column(by) => time_travel::step(model, by),
        CommandAction::NextEvent => time_travel::to_event(model, true),
        CommandAction::EventBefore => time_travel::to_event(model, false),
        CommandAction::Moment => match model.subject() {
            Some(Entity::Event(number)) => time_travel::to_moment_of(model, *number),
            _ => Vec::new(),
        },
        CommandAction::Bookmark => time_travel::bookmark(model),
        _ => Vec::new(),
    }
}

/// Runs a command that changes something or opens a dialog for it.
fn run_change_command(model: &mut Model, what: CommandAction) -> Vec<Cmd> {
    match what {
        CommandAction::ElectPreferred => {
            change_dialog::begin(model, ChangeRequest::ElectPreferred(model.electable()))
        }
        CommandAction::CreateTopic => change_dialog::open_form(model, FormKind::CreateTopic),
        CommandAction::AddPartitions => change_dialog::open_topic_form(model, FormKind::AddPartitions),
        CommandAction::EditConfig => change_dialog::open_topic_form(model, FormKind::EditConfig),
        CommandAction::EditRecord => change_dialog::open_editor_for(model, DraftSource::Correction),
        CommandAction::WriteRecord => change_dialog::open_editor_for(model, DraftSource::Copy),
        CommandAction::Actions => change_dialog::open_menu(model),
        CommandAction::InjectFault(fault @ (Fault::Heal | Fault::Rebalance)) => {
            change_dialog::begin(model, ChangeRequest::Lab(fault, None))
        }
        CommandAction::InjectFault(fault) => inject_fault(model, fault),
        CommandAction::BringBack => {
            let state = model.subject_broker().and_then(|id| model.cluster_state().lab.state_of(id));
            let fault = if state == Some("paused") { Fault::Resume } else { Fault::Start };
            inject_fault(model, fault)
        }
        CommandAction::Probe => probe(model),
        _ => Vec::new(),
    }
}

/// Returns the number of rows that a page key moves by.
fn page_rows(model: &Model) -> isize {
    let rows = match model.lists_records() {
        true => RecordPanes::of(model).rows(),
        false => Areas::of(model).map_or(1, |layout| usize::from(layout.list(model).height)),
    };
    isize::try_from(rows.max(1)).unwrap_or(1)
}

/// Moves the cursor, or scrolls the detail if it has the focus.
fn move_cursor(model: &mut Model, by: isize) {
    if model.lists_records() && !model.in_detail {
        model.records.iter_mut().for_each(|browser| browser.step(by));
        model.detail_top = 0;
        return;
    }
    if model.shows_one_record() {
        return open_record::step(model, by);
    }
    if model.in_detail || matches!(model.page(), Page::Detail(_)) {
        model.detail_top = model.detail_top.saturating_add_signed(by);
        return;
    }
    if model.shows_overview() {
        if overview_keys::step(model, by) {
            return;
        }
        model.map.hold(model.clock);
    }

    let cluster = model.shared_cluster_state();
    let table = model.screen().table();
    model.list_mut().step(by, &cluster, table);
    model.detail_top = 0;
}

/// Opens a page and remembers the previous one.
pub fn open_pages(model: &mut Model, path: Vec<Page>) {
    let before = std::mem::replace(&mut model.path, path);
    model.previous = Some(before);
    arrived(model);
}

fn arrived(model: &mut Model) {
    model.arrived = model.clock;
    model.in_detail = false;
    model.is_zoomed = false;
    model.detail_top = 0;
    model.group_partitions.filter = Filter::default();
    model.rebuild();
}

/// Opens the selected row. On the page of an event, opens its object.
fn open_selected(model: &mut Model) -> Vec<Cmd> {
    if model.is_on_foldable_row() {
        model.toggle_row();
        return Vec::new();
    }

    let page = match model.page() {
        Page::Detail(Entity::Event(number)) => {
            model.cluster_state().event(*number).and_then(|event| Page::of_change(&event.change))
        }
        Page::Detail(Entity::Topic(name)) => Some(Page::partitions_of(name)),
        Page::Detail(Entity::Broker(id)) => {
            Some(Page::List { screen: Screen::Partitions, scope: Some(Scope::Broker(*id)) })
        }
        Page::Detail(Entity::Records(_)) => record_browser::selected(model).map(Page::Detail),
        Page::Detail(_) => None,
        Page::List { .. } => match model.subject().cloned() {
            Some(Entity::Topic(name)) => Some(Page::partitions_of(&name)),
            Some(Entity::Event(number)) if model.list().row().is_some_and(|row| events::folded(row) > 0) => {
                let batch = model.cluster_state().event(number).map(|event| event.batch);
                model.list_mut().unfolded.extend(batch);
                model.rebuild();
                return Vec::new();
            }
            entity => entity.map(Page::Detail),
        },
    };
    page.map_or(Vec::new(), |page| open_subpage(model, page))
}

fn open_subpage(model: &mut Model, page: Page) -> Vec<Cmd> {
    open_below(model, model.path.clone(), page)
}

/// Opens a page below others, and requests the data that only this page shows.
pub fn open_below(model: &mut Model, mut path: Vec<Page>, page: Page) -> Vec<Cmd> {
    let asks = match &page {
        Page::Detail(Entity::Partition(partition)) => partition_requests(model, partition),
        _ => Vec::new(),
    };
    path.push(page);
    open_pages(model, path);
    asks
}

/// Returns the requests to make when a partition is opened: its epochs, and whether its missing replicas can be
/// reached.
fn partition_requests(model: &Model, topic_partition: &kr_client::admin::TopicPartition) -> Vec<Cmd> {
    let mut asks = vec![
        DataRequest::Epochs(topic_partition.clone()),
        DataRequest::Config(topic_partition.topic.clone()),
    ];
    if let Some(partition) = model.cluster_state().partition(topic_partition) {
        let lost = partition.replicas.iter().filter(|id| !partition.isr.contains(id));
        asks.extend(lost.map(|id| DataRequest::Reach(*id)));
    }
    asks.into_iter().map(|ask| Cmd::Poll(PollerCommand::Ask(ask))).collect()
}

fn explain(model: &mut Model) -> Vec<Cmd> {
    match model.subject().cloned() {
        Some(group @ Entity::Group(_)) => open_subpage(model, Page::Detail(group)),
        _ => open_partition(model),
    }
}

fn open_partition(model: &mut Model) -> Vec<Cmd> {
    match model.explained_partition() {
        Some(partition) => open_subpage(model, Page::Detail(Entity::Partition(partition))),
        None => Vec::new(),
    }
}

fn describe_topic(model: &mut Model) -> Vec<Cmd> {
    let page = model.subject_topic().cloned().map(|topic| Page::Detail(Entity::Topic(topic)));
    page.map_or(Vec::new(), |page| open_subpage(model, page))
}

fn history(model: &mut Model) -> Vec<Cmd> {
    let Some(partition) = model.explained_partition() else { return Vec::new() };
    if *model.page() != Page::Detail(Entity::Partition(partition.clone())) {
        return open_partition(model);
    }
    model.show_notice("refreshing leader epochs");
    vec![Cmd::Poll(PollerCommand::Ask(DataRequest::Epochs(partition)))]
}

fn open_records(model: &mut Model) -> Vec<Cmd> {
    if model.lists_records() {
        return record_browser::reload(model);
    }
    let source = match (model.subject(), model.subject_records()) {
        (Some(Entity::Group(group)), _) => match record_browser::unread_by(model, group, None) {
            Ok(source) => source,
            Err(reason) => return model.notify(reason),
        },
        (_, Some(source)) => source,
        (_, None) => return Vec::new(),
    };
    // There is only one search, so a path has at most one records page.
    let is_records = |page: &Page| matches!(page, Page::Detail(Entity::Records(_)));
    let before = model.path.iter().take_while(|page| !is_records(page)).cloned();
    let path = before.chain([Page::Detail(Entity::Records(source))]).collect();
    open_pages(model, path);
    Vec::new()
}

fn inject_fault(model: &mut Model, fault: Fault) -> Vec<Cmd> {
    if let Some(obstacle) = action_menu::forbidden(model, RiskLevel::Lab) {
        return model.notify(obstacle);
    }
    match model.subject_broker() {
        Some(node) => change_dialog::begin(model, ChangeRequest::Lab(fault, Some(node))),
        None => Vec::new(),
    }
}

fn probe(model: &mut Model) -> Vec<Cmd> {
    if let Some(obstacle) = action_menu::forbidden(model, RiskLevel::Lab) {
        return model.notify(obstacle);
    }
    model.has_probe = !model.has_probe;
    if model.has_probe {
        live_state(model).lab.probe = None;
    }
    model.show_notice(if model.has_probe { "probe started" } else { "probe stopped" });
    vec![Cmd::Task(TaskCommand::Probe(model.has_probe))]
}

fn copy_name(model: &mut Model) -> Vec<Cmd> {
    let name = match model.subject() {
        Some(Entity::Topic(name) | Entity::Group(name)) => name.to_string(),
        Some(Entity::Partition(partition) | Entity::Record(partition, _)) => partition.to_string(),
        Some(Entity::Records(source)) => source.to_string(),
        Some(Entity::Broker(id) | Entity::Voter(id)) => id.to_string(),
        Some(Entity::Transaction(key)) => key.to_string(),
        Some(Entity::Acl(acl)) => acl.to_string(),
        Some(Entity::Event(number)) => match model.cluster_state().event(*number) {
            Some(event) => kr_monitor::format::line::describe_change(&event.change),
            None => return Vec::new(),
        },
        None => return Vec::new(),
    };
    copy(model, name)
}

fn copy(model: &mut Model, text: String) -> Vec<Cmd> {
    if text.is_empty() {
        return model.notify("nothing to copy");
    }
    model.show_notice(format!("copied: {text}"));
    vec![Cmd::Copy(text)]
}

fn events_of(model: &mut Model) {
    if let Some(scope) = commands::scope_of(model) {
        let mut path = model.path.clone();
        path.push(Page::List { screen: Screen::Events, scope: Some(scope) });
        open_pages(model, path);
    }
}

/// Goes back one step: from the other pane, the filter, the order of the map or the page.
fn back(model: &mut Model) -> Vec<Cmd> {
    if model.in_detail {
        model.in_detail = false;
    } else if commands::can_filter(model) && !model.sortable().1.filter.is_empty() {
        model.sortable_mut().filter = Filter::default();
        model.is_stale = true;
    } else if model.has_sorted_map() {
        model.list_mut().sort = Screen::Pulse.table().sort;
        model.is_stale = true;
    } else if model.path.len() > 1 {
        let mut path = model.path.clone();
        path.pop();
        open_pages(model, path);
    }
    Vec::new()
}

fn mark_selected(model: &mut Model) {
    let list = model.list_mut();
    if let Some(entity) = list.cursor.clone() {
        if !list.marks.remove(&entity) {
            list.marks.insert(entity);
        }
        move_cursor(model, 1);
    }
}

fn mark_all(model: &mut Model) {
    let cluster = model.shared_cluster_state();
    let table = model.screen().table();
    let list = model.list_mut();
    let shown: BTreeSet<Entity> = list.rows.iter().filter_map(|row| (table.entity)(&cluster, *row)).collect();
    list.marks = if shown.is_subset(&list.marks) { BTreeSet::new() } else { shown };
}

fn sorted_column(model: &Model) -> usize {
    let (table, list) = model.sortable();
    let sorted = list.sort.map(|(id, _)| id);
    table.columns.iter().position(|column| Some(column.id) == sorted).unwrap_or(0)
}

/// Sets the filter of the current list. The error is a message for the user.
pub fn set_filter(model: &mut Model, text: &str) -> Result<(), String> {
    let (table, _) = model.sortable();
    let filter = Filter::parse(text, table.columns)?;
    if model.shows_overview() {
        model.picked = None;
    }

    // The map has other rows with a filter than without.
    let changes_map = model.shows_overview() && (filter.is_empty() || model.list().filter.is_empty());
    if model.is_stale || changes_map {
        model.sortable_mut().filter = filter;
        model.rebuild();
    } else {
        let cluster = model.shared_cluster_state();
        model.sortable_mut().filter_by(filter, &cluster, table);
    }
    Ok(())
}
