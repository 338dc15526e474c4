//! Times of the core and the screen, without any cluster.

use std::hint::black_box;
use std::io::sink;
use std::time::{Duration, Instant};

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::detector::EventDetector;
use kr_monitor::poller::convert;
use kr_monitor::recording::playback::PlaybackPosition;
use kr_monitor::recording::{RecordedMessage, RecordingBuffer};
use kr_monitor::snapshot::{Observation, ObservedValue, Source, Time};
use kr_tui::app::terminal::FrameWriter;
use kr_tui::commands::parse_key;
use kr_tui::model::Model;
use kr_tui::model::msg::Msg;
use kr_tui::update::{set_filter, update};

use crate::large::{self, NOW};
use crate::print_figure;

const SIZE: (u16, u16) = (160, 48);

/// Median and 99th percentile of some runs.
fn times(runs: usize, mut run: impl FnMut(usize)) -> (Duration, Duration) {
    let run = |index| {
        let begun = Instant::now();
        run(index);
        begun.elapsed()
    };
    percentiles((0..runs).map(run).collect())
}

fn percentiles(mut times: Vec<Duration>) -> (Duration, Duration) {
    times.sort();
    (times[times.len() / 2], times[(times.len() * 99 / 100).min(times.len() - 1)])
}

fn print_times(name: &str, (median, late): (Duration, Duration), goal: &str) {
    let ms = |time: Duration| time.as_secs_f64() * 1e3;
    print_figure(name, &format!("{:.2} {:.2}", ms(median), ms(late)), goal);
}

fn press(model: &mut Model, keys: &str) {
    for key in keys.split_whitespace() {
        update(model, Msg::Key(parse_key(key).expect("it is a key")));
    }
}

/// Measures and prints all figures.
pub fn measure() {
    print_figure("100,000 partitions, ms", "p50 p99", "goal");
    for (name, keys) in [
        ("Pulse", "1"),
        ("Brokers", "3"),
        ("Topics", "4"),
        ("Partitions", "5"),
        ("Events", "7"),
        ("a partition", "5 enter"),
    ] {
        let mut model = large::model(SIZE.0, SIZE.1);
        press(&mut model, keys);
        let mut writer = FrameWriter::new(sink(), SIZE).expect("nothing can fail");
        let frames = times(500, |index| {
            // The clock and the cursor move, so that there is something to write.
            model.live = {
                let mut cluster = (*model.live).clone();
                cluster.now = Time(NOW.0 + index as i64 * 1000);
                cluster.into()
            };
            writer.draw(&model).expect("nothing can fail");
        });
        print_times(&format!("frame of {name}, 160x48"), frames, "2");
    }
    let mut model = large::model(SIZE.0, SIZE.1);
    press(&mut model, "5");
    print_times("sort by state, reversed", times(50, |_| press(&mut model, "S")), "10");
    press(&mut model, "s home enter");
    print_times("sort by topic, reversed", times(50, |_| press(&mut model, "S")), "10");
    for filter in ["stream-00042", "isr<rf", "leader=3"] {
        let mut took = Vec::new();
        for _ in 0..50 {
            // Clear the filter, so that the next one has to check all partitions.
            set_filter(&mut model, "").expect("it is a filter");
            let begun = Instant::now();
            set_filter(&mut model, filter).expect("it is a filter");
            took.push(begun.elapsed());
        }
        print_times(&format!("filter {filter}"), percentiles(took), "1");
    }
    differences();
    recording();
}

/// Measures converting, comparing and applying a Metadata response in which one topic has changed.
fn differences() {
    let mut infer = EventDetector::default();
    infer.observe(&Observation::Topics(large::topics(NOW)));
    let mut moved = 0;
    let mut answer = |infer: &EventDetector| {
        moved += 1;
        let known = infer.known_state().topics.iter().map(|topic| (**topic).clone());
        large::answer(known, moved)
    };
    let (mut read, mut compared, mut shown) = (Vec::new(), Vec::new(), Vec::new());
    let mut model = large::model(SIZE.0, SIZE.1);
    for look in 1..=30 {
        let response = answer(&infer);
        let begun = Instant::now();
        let topics = convert::topics(&response, 13, None, &infer.known_state().topics);
        read.push(begun.elapsed());
        let seen =
            Observation::Topics(ObservedValue::new(topics, Time(NOW.0 + look * 1000), Source::Metadata));
        let begun = Instant::now();
        black_box(infer.observe(&seen));
        compared.push(begun.elapsed());
        let begun = Instant::now();
        update(&mut model, Msg::Cluster(ClusterUpdate::Observed(seen)));
        shown.push(begun.elapsed());
    }
    print_times("convert a Metadata response", percentiles(read), "-");
    print_times("compare two snapshots", percentiles(compared), "1");
    print_times("apply all topics and update Pulse", percentiles(shown), "20 from key to screen");
}

fn recording() {
    let model = large::model(SIZE.0, SIZE.1);
    let mut buffer = RecordingBuffer::new(usize::MAX, model.recorded_state());
    let begun = Instant::now();
    buffer.record(NOW, &RecordedMessage::Tick(NOW));
    buffer.close();
    print_figure(
        "first base of a recording, ms",
        &format!("{:.1}", begun.elapsed().as_secs_f64() * 1e3),
        "-",
    );
    print_figure("its size, KB", &format!("{}", buffer.len() / 1000), "about 340");
    for second in 1..600 {
        let at = Time(NOW.0 + second * 1000);
        buffer.record(at, &RecordedMessage::Tick(at));
        buffer.record(at, &large::quorum(at).to_recorded().expect("observations are recorded"));
    }
    let sought = times(20, |index| {
        let at = PlaybackPosition::at(Time(NOW.0 + 30_000 * index as i64));
        black_box(buffer.state_at(at).expect("the recording is intact"));
    });
    print_times("seek in a recording of ten minutes", sought, "-");
}
