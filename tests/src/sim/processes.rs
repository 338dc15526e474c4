//! Starts and ends node processes, passes events to them, and performs their outputs.

use std::sync::Arc;

use bytes::Bytes;
use kr_log::testing::Crash;
use kr_log::{Cleaning, CleaningStep, Piece};
use kr_node::{CleaningToken, Event, Listener, Node, Output};
use kr_wire::frame::Frame;

use super::agenda::{Item, MS};
use super::checks::End;
use super::clients::strip;
use super::machine::{DiskFault, Machine, node_of_port};
use super::net::{ConnectionId, Dialler, Parcel, Way};
use super::simulation::{Phase, Simulation};

/// Forced end of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Death {
    /// Only the process ends. The machine closes its connections.
    Kill,
    /// The machine loses power. Unflushed data is lost, and the connections stay open.
    Power,
    /// The process ends because its disk failed. Unflushed data is lost.
    Disk,
}

/// Maximum duration of a step of a cleaner thread in microseconds.
const CLEANER_STEP: u64 = 20 * MS;

/// Maximum number of consecutive ticks at the same time. More are reported as an endless loop.
const MAX_IDLE_TICKS: u32 = 1000;

impl Simulation {
    pub(super) fn start(&mut self, id: i32) {
        let seed = self.chance.any();
        let at = self.agenda.now();
        let machine = self.machines.get_mut(&id).expect("only machines that exist are started");
        if machine.node.is_some() || machine.is_absent || self.is_restarting_all {
            return;
        }
        machine.is_on = true;
        machine.life += 1;
        let life = machine.life;
        self.trace.note(&[at, 1, id as u64]);
        self.trace.line(at, || format!("node {id} starts, life {life}"));
        let now = machine.now(at);
        let disk = Arc::new(machine.disk.clone());
        let started = kr_node::format(&machine.config, &*disk, machine.directory)
            .and_then(|()| Node::start(machine.config.clone(), disk, seed, now));
        match started {
            Ok(node) => {
                machine.node = Some(node);
                self.after_event(id);
            }
            // The process reports the error and ends. It is started again later.
            Err(error) if machine.disk_fault == Some(DiskFault::Full) => {
                self.trace.line(at, || format!("node {id} does not start: {error}"));
                self.agenda.after(200 * MS, Item::Start(id));
            }
            Err(error) => self.fail(format!("node {id} does not start: {error}")),
        }
    }

    pub(super) fn stop(&mut self, id: i32) {
        if let Some(machine) = self.machines.get_mut(&id) {
            machine.is_stopping = true;
        }
        self.feed(id, Event::Shutdown);
    }

    pub(super) fn pause(&mut self, id: i32, span: u64) {
        if let Some(machine) = self.machines.get_mut(&id) {
            machine.paused.get_or_insert_default();
            machine.is_stalled = false;
        }
        self.agenda.after(span, Item::Resume(id));
    }

    pub(super) fn resume(&mut self, id: i32) {
        let waiting = self.machines.get_mut(&id).and_then(|machine| machine.paused.take());
        for event in waiting.unwrap_or_default() {
            self.feed(id, event);
        }
    }

    /// Ends a process forcibly and schedules its restart.
    pub(super) fn die(&mut self, id: i32, how: Death) {
        let at = self.agenda.now();
        self.trace.note(&[at, 2, id as u64]);
        self.trace.line(at, || format!("node {id} dies: {how:?}"));
        let Some(machine) = self.machines.get_mut(&id) else { return };
        let crash = match how {
            Death::Kill => Crash::Process,
            Death::Power | Death::Disk if self.chance.percent(50) => Crash::Power,
            Death::Power | Death::Disk => Crash::Torn,
        };
        let is_halfway = machine.dies_at.is_some() || machine.disk_fault.is_some();
        let end = if is_halfway { End::Halfway } else { End::Clean };
        let end = if how == Death::Kill { end } else { End::Lossy };
        machine.disk_fault.take_if(|fault| *fault == DiskFault::Failing);
        machine.disk.crash(crash);
        let is_silent = how == Death::Power && self.chance.percent(60) && self.plan.calm.is_none();
        machine.is_on = !is_silent;
        self.clean_up_process(id, end, is_silent);
    }

    /// Cleans up after the end of a process: ends its connections and schedules its restart.
    fn clean_up_process(&mut self, id: i32, end: End, is_silent: bool) {
        let Some(machine) = self.machines.get_mut(&id) else { return };
        machine.node = None;
        machine.deadline = None;
        machine.paused = None;
        // After a clean stop, the disk would still end the next process.
        if machine.dies_at.take().is_some() {
            machine.disk.crash(Crash::Process);
        }
        machine.is_stopping = false;
        let conns = std::mem::take(&mut machine.conns);
        let links = std::mem::take(&mut machine.links);
        self.checks.ended(id, end);
        if !is_silent {
            for id in conns.into_values() {
                self.close(id, Way::ToDialler);
            }
            for id in links.into_values() {
                self.close(id, Way::ToServer);
            }
        }
        let back = if self.phase != Phase::Chaos { 10 * MS } else { self.chance.between(1, 2500) * MS };
        self.agenda.after(back, Item::Start(id));
        self.end_outage_if_all_are_down();
    }

    pub(super) fn tick(&mut self, id: i32) {
        let at = self.agenda.now();
        if let Some(machine) = self.machines.get_mut(&id) {
            let (last, count) = machine.idle_ticks;
            machine.idle_ticks = if last == at { (at, count + 1) } else { (at, 0) };
            if machine.idle_ticks.1 > MAX_IDLE_TICKS {
                return self.fail(format!("node {id} asks to be woken again and again without time passing"));
            }
        }
        self.feed(id, Event::Tick);
    }

    /// Passes an event to a node. A paused node handles it when it resumes.
    pub(super) fn feed(&mut self, id: i32, event: Event) {
        let at = self.agenda.now();
        let Some(machine) = self.machines.get_mut(&id) else { return };
        if let Some(waiting) = &mut machine.paused {
            waiting.push_back(event);
            return;
        }
        let now = machine.now(at);
        let Some(node) = &mut machine.node else { return };
        self.trace.note(&[at, 3, id as u64]);
        match &event {
            Event::Frame { frame, .. } => self.trace.bytes(frame),
            Event::LinkFrame { frame, .. } => frame.iter().for_each(|piece| self.trace.bytes(piece)),
            _ => {}
        }
        self.trace.line(at, || format!("node {id} <- {}", describe_event(&event)));
        node.handle(event, now);
        self.after_event(id);
    }

    /// Performs the outputs of a node and checks its state.
    fn after_event(&mut self, id: i32) {
        let Some(machine) = self.machines.get_mut(&id) else { return };
        let mut outputs = Vec::new();
        if let Some(node) = &mut machine.node {
            outputs.extend(std::iter::from_fn(|| node.poll_output()));
        }
        if machine.has_died() {
            // The process died before it could perform its outputs.
            return self.die(id, Death::Kill);
        }
        machine.read_deadline();
        let gives_up = outputs.iter().any(|output| matches!(output, Output::Fatal { .. }));
        if gives_up {
            // The responses to this event are not sent, because the process ends before it has handled the event
            // completely.
            outputs.retain(|output| !matches!(output, Output::Send { .. } | Output::LinkSend { .. }));
        }
        if machine.disk_fault == Some(DiskFault::Failing) && !machine.disk.will_fail() && !gives_up {
            // The fault is over, and the node has ignored the error or not seen it yet.
            machine.disk_fault = None;
            machine.disk_failed_in = Some(machine.life);
        }
        if let Some(node) = &machine.node
            // The state may be inconsistent because the process is about to end.
            && !gives_up
            && let Err(what) = self.checks.check_node(id, machine.life, node.inspect(), &machine.disk)
            // After a chore has failed, its directory cannot be read until the node notices that, and gives up.
            && !machine.is_injected_error(&what)
        {
            self.fail(what);
        }
        if let Some(leader) = self.checks.voters.just_changed_by.take() {
            self.interrupt_voter_change(leader);
        }
        for output in outputs {
            if self.machines[&id].node.is_some() {
                self.perform(id, output);
            }
        }
    }

    fn perform(&mut self, id: i32, output: Output) {
        let at = self.agenda.now();
        self.trace.line(at, || format!("node {id} -> {output:?}"));
        let Some(machine) = self.machines.get_mut(&id) else { return };
        match output {
            Output::Send { conn, frame } => {
                if let Some(connection) = machine.conns.get(&conn).filter(|_| !frame.is_empty()) {
                    let pieces: Result<Frame, _> = frame.into_iter().map(Piece::into_bytes).collect();
                    let Ok(frame) = pieces else {
                        // The data can no longer be read, although its length was already sent, so the server closes
                        // the connection.
                        let connection = *connection;
                        machine.conns.remove(&conn);
                        self.close(connection, Way::ToDialler);
                        return self.feed(id, Event::Closed { conn });
                    };
                    let parcel = Parcel::Frame(strip(&frame));
                    self.net.send(*connection, Way::ToDialler, parcel, &mut self.chance, &mut self.agenda);
                }
            }
            Output::Close { conn } => {
                if let Some(connection) = machine.conns.remove(&conn) {
                    self.close(connection, Way::ToDialler);
                }
            }
            Output::Dial { link, port, .. } => {
                let dialler = Dialler::Node { node: id, life: machine.life, link };
                let listener = if port >= 9500 { Listener::Controller } else { Listener::Broker };
                let server = node_of_port(port);
                let connection = self.net.dial(dialler, server, listener, &mut self.chance, &mut self.agenda);
                machine.links.insert(link, connection);
            }
            Output::LinkSend { link, frame } => {
                if let Some(id) = machine.links.get(&link).copied() {
                    self.send_from_node(id, strip(&frame));
                }
            }
            Output::LinkClose { link } => {
                if let Some(connection) = machine.links.remove(&link) {
                    self.close(connection, Way::ToServer);
                }
            }
            Output::Flush { token, files, .. } => {
                let delay = 50 + self.chance.below(machine.flush_max);
                let life = machine.life;
                // The sync may take place long before the response, or only at the last moment.
                let is_late = self.chance.percent(50) || machine.disk_fault.is_some();
                let files = if is_late { files } else { sync_now(files) };
                self.agenda.after(delay, Item::Flushed { node: id, life, token, files });
            }
            Output::Clean { token, cleaning, .. } => {
                let (delay, life) = (self.chance.below(CLEANER_STEP), machine.life);
                self.agenda.after(delay, Item::Clean { node: id, life, token, cleaning });
            }
            Output::Log { .. } | Output::Mute { .. } | Output::LoggedIn { .. } | Output::Reload(_) => {}
            Output::Stopped => {
                if machine.is_stopping {
                    self.clean_up_process(id, End::Clean, false);
                } else {
                    self.fail(format!("node {id} stopped unexpectedly"));
                }
            }
            Output::Fatal { reason } => match machine.disk_fault {
                Some(DiskFault::Failing) => self.die(id, Death::Disk),
                Some(DiskFault::Full) => self.die(id, Death::Kill),
                None if machine.is_injected_error(&reason) => self.die(id, Death::Disk),
                None => self.fail(format!("node {id} gave up: {reason}")),
            },
        }
    }

    /// Performs a step of a cleaner thread. As with other events, the process may die during it.
    pub(super) fn clean(&mut self, id: i32, life: u64, token: CleaningToken, mut cleaning: Box<Cleaning>) {
        let Some(machine) = self.machines.get_mut(&id).filter(|machine| machine.life == life) else { return };
        if machine.node.is_none() {
            return;
        }
        if machine.paused.is_some() {
            return self.agenda.after(CLEANER_STEP, Item::Clean { node: id, life, token, cleaning });
        }
        let step = cleaning.step();
        if machine.has_died() {
            return self.die(id, Death::Kill);
        }
        let result = match step {
            Ok(CleaningStep::Working { .. }) => {
                let delay = self.chance.below(CLEANER_STEP);
                return self.agenda.after(delay, Item::Clean { node: id, life, token, cleaning });
            }
            Ok(step) => Ok((cleaning, step)),
            Err(error) => {
                cleaning.discard();
                Err(error)
            }
        };
        self.feed(id, Event::Cleaned { token, result });
    }

    fn send_from_node(&mut self, id: ConnectionId, frame: Bytes) {
        let Self { net, chance, agenda, .. } = self;
        if let Some(connection) = net.get(id) {
            let (from, to, listener) = (connection.dialler_machine(), connection.server, connection.listener);
            net.maybe_repeat(from, to, listener, &frame, chance, agenda);
        }
        net.send(id, Way::ToServer, Parcel::Frame(frame), chance, agenda);
    }
}

impl Machine {
    /// Returns true if the process is about to start for the first time, or runs without a fault. It may be stalled.
    pub(super) fn has_no_fault(&self) -> bool {
        let runs = self.node.is_some() && (self.paused.is_none() || self.is_stalled) && !self.is_stopping;
        let is_new = self.life == 0 && !self.is_absent;
        (runs || is_new) && self.disk_fault.is_none()
    }

    /// Returns true if the process is running and no fault is about to end it.
    pub(super) fn runs_undisturbed(&self) -> bool {
        let is_hale = self.dies_at.is_none() && self.disk_fault.is_none();
        self.node.is_some() && self.paused.is_none() && is_hale && !self.is_stopping
    }
}

fn sync_now(files: Vec<Arc<dyn kr_log::DiskFile>>) -> Vec<Arc<dyn kr_log::DiskFile>> {
    for file in &files {
        // A disk that fails now will fail again at the end, when the result is reported.
        if file.sync().is_err() {
            return files;
        }
    }
    Vec::new()
}

fn describe_event(event: &Event) -> String {
    let key = |frame: &[u8]| match frame {
        [a, b, c, d, ..] => format!("{}v{}", i16::from_be_bytes([*a, *b]), i16::from_be_bytes([*c, *d])),
        _ => "?".to_owned(),
    };
    match event {
        Event::Frame { conn, frame } => format!("Frame({}, {}, {} bytes)", conn.0, key(frame), frame.len()),
        Event::LinkFrame { link, frame } => match kr_wire::frame::join(frame) {
            frame if frame.len() <= 32 => format!("LinkFrame({}, {frame:02x?})", link.0),
            frame => format!("LinkFrame({}, {} bytes)", link.0, frame.len()),
        },
        other => format!("{other:?}"),
    }
}
