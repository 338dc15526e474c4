//! Limits for the cost of a frame with 100,000 partitions: allocations and bytes for the terminal, which do not depend
//! on the machine. `cargo bench -p kr-tui` measures times.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kr_monitor::cluster_update::ClusterUpdate;
#[cfg(debug_assertions)]
use kr_monitor::event::detector::EventDetector;
use kr_monitor::poller::convert;
use kr_monitor::snapshot::{Observation, ObservedValue, Source, Time, Topics, scan_counter};
use kr_tui::app::terminal::FrameWriter;
use kr_tui::commands::parse_key;
use kr_tui::model::Model;
use kr_tui::model::msg::Msg;
use kr_tui::update::{set_filter, update};
use kr_tui::view;

use crate::large::{self, NOW};

const ALLOCATIONS_MAX: u64 = 3_000;
const TICK_BYTES_MAX: usize = 250;
const FULL_BYTES_MAX: usize = 20_000;
const SIZE: (u16, u16) = (160, 48);
/// Number of partitions read for the rows of a screen: each visible one twice, and the selected one.
#[cfg(debug_assertions)]
const SEEN: u64 = 2 * SIZE.1 as u64;

/// Counts the written bytes.
#[derive(Clone, Default)]
struct Count(Arc<AtomicUsize>);

impl Count {
    fn take(&self) -> usize {
        self.0.swap(0, Ordering::Relaxed)
    }
}

impl Write for Count {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.fetch_add(bytes.len(), Ordering::Relaxed);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn press(model: &mut Model, keys: &str) {
    for key in keys.split_whitespace() {
        update(model, Msg::Key(parse_key(key).unwrap()));
    }
}

#[test]
fn frames_stay_within_their_limits() {
    let mut model = large::model(SIZE.0, SIZE.1);
    let mut now = NOW.0;
    for keys in ["1", "2", "3", "4", "5", "6", "7", "5 enter"] {
        press(&mut model, keys);
        let count = Count::default();
        let mut writer = FrameWriter::new(count.clone(), SIZE).unwrap();
        writer.draw(&model).unwrap();
        let full = count.take();
        assert!(full <= FULL_BYTES_MAX, "{keys}: {full} bytes for a complete frame");
        // Ratatui has cached the layout by now.
        let allocations = allocation_counter::measure(|| _ = view::render(&model)).count_total;
        assert!(allocations <= ALLOCATIONS_MAX, "{keys}: {allocations} allocations for a frame");
        writer.draw(&model).unwrap();
        assert_eq!(count.take(), 0, "{keys}: bytes written although nothing changed");
        now += 1000;
        update(&mut model, Msg::Tick(Time(now)));
        update(&mut model, large::quorum(Time(now)));
        writer.draw(&model).unwrap();
        let tick = count.take();
        // On the quorum page, the log end offsets of 33 replicas change every second.
        let most = if keys == "2" { 2 * TICK_BYTES_MAX } else { TICK_BYTES_MAX };
        assert!(tick <= most, "{keys}: {tick} bytes for a second without changes");
    }
}

/// Pausing and drawing keep a reference to the state, so that a change copies the affected parts. It must not copy
/// everything.
#[test]
fn response_copies_only_changed_data() {
    let mut model = large::model(SIZE.0, SIZE.1);
    let held = model.clone();
    let quorum = large::quorum(Time(NOW.0 + 1000));
    let bytes = allocation_counter::measure(|| _ = update(&mut model, quorum)).bytes_total;
    assert!(bytes < 2_000_000, "{bytes} bytes copied for a response about the quorum");
    drop(held);
}

/// Processes a response with all topics, of which one has changed. Returns the number of partitions that were read.
#[cfg(debug_assertions)]
fn answered(model: &mut Model, infer: &mut EventDetector, at: Time, moved: usize) -> u64 {
    let known = &infer.known_state().topics;
    let response = large::answer(known.iter().map(|topic| (**topic).clone()), moved);
    let topics = convert::topics(&response, 13, None, known);
    let seen = Observation::Topics(ObservedValue::new(topics, at, Source::Metadata));
    scan_counter::of(|| {
        infer.observe(&seen);
        update(model, Msg::Cluster(ClusterUpdate::Observed(seen)));
    })
}

/// With 100,000 partitions, the time for a key or a response depends on how many of them are read.
#[cfg(debug_assertions)]
#[test]
fn only_changed_partitions_are_read() {
    let mut model = large::model(SIZE.0, SIZE.1);
    let mut infer = EventDetector::default();
    let known = model.live.topics.iter().map(|topic| Arc::clone(&topic.columns)).collect();
    let first = Topics { is_complete: true, topics: known, gone: Vec::new() };
    infer.observe(&Observation::Topics(ObservedValue::new(first, NOW, Source::Metadata)));
    for (keys, number) in [("1", 1), ("3", 2), ("4", 3), ("5", 4)] {
        press(&mut model, keys);
        let at = |seconds: i64| Time(NOW.0 + number * 10_000 + seconds * 1000);
        let nothing = answered(&mut model, &mut infer, at(1), usize::MAX);
        assert!(nothing <= SEEN, "{keys}: {nothing} partitions for a response without changes");
        let one = answered(&mut model, &mut infer, at(2), number as usize);
        assert!(one <= 2 * SEEN, "{keys}: {one} partitions for a changed topic of ten partitions");
    }
}

#[cfg(debug_assertions)]
#[test]
fn keys_read_few_partitions() {
    let mut model = large::model(SIZE.0, SIZE.1);
    for keys in ["1", "5", "S", "G", "pagedown", "4", "3", "5"] {
        let partitions = scan_counter::of(|| press(&mut model, keys));
        assert!(partitions <= SEEN, "{keys}: {partitions} partitions");
    }
    // Words are searched in topic names. A numeric comparison reads each partition once, regardless of the sort order.
    let all = 100_000 + SEEN;
    for (filter, most) in [
        ("stream-0004", SEEN),
        ("stream-00042", SEEN),
        ("state~urp", SEEN),
        ("behind>5", SEEN),
        ("leader=3", all),
    ] {
        let partitions = scan_counter::of(|| set_filter(&mut model, filter).unwrap());
        assert!(partitions <= most, "{filter}: {partitions} partitions");
    }
}
