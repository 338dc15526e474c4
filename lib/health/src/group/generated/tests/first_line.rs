//! Draws incidents and their nearest healthy situations, and checks what the first line of a running view says about them.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::checks::tests::healthy;
use crate::group::scenarios::{Watched, member};
use crate::{Checked, Verdict, diagnose};

/// Age of the cluster at the first poll, which leaves room for a backlog of nine hours. All times are in seconds.
const START: i64 = 40_000;
/// Times after the start at which an incident must be named.
const LOOKS: [i64; 3] = [240, 300, 360];
const POLL_INTERVAL: usize = 5;

/// Drawn properties of a run.
#[derive(Clone, Copy, Debug)]
struct Draw {
    partitions: i64,
    /// Time between two starts, or two steps of a deployment.
    period: i64,
    phase: i64,
}

/// State of the group at one time.
struct Scene {
    state: &'static str,
    /// Numbers of the members. The first has all partitions.
    members: Vec<i64>,
    /// Time up to which each partition is committed, counted from the start.
    committed: Vec<i64>,
}

impl Draw {
    fn scene(self, members: impl IntoIterator<Item = i64>, committed: impl Fn(i64) -> i64) -> Scene {
        let members = Vec::from_iter(members);
        let state = if members.is_empty() { "Empty" } else { "Stable" };
        Scene { state, members, committed: (0..self.partitions).map(committed).collect() }
    }

    fn round(self, now: i64) -> i64 {
        (now + self.phase) / self.period
    }

    /// Returns the member of a service that runs for a moment in each period.
    fn short_run(self, now: i64) -> Option<i64> {
        ((now + self.phase) % self.period < 5).then(|| self.round(now))
    }

    fn last_minute(self, now: i64) -> i64 {
        now - (now + self.phase) % 60
    }

    /// Returns the members of a deployment that grows from one to four, and shrinks again.
    fn scaled(self, now: i64) -> Vec<i64> {
        (0..=3 - (self.round(now).min(6) - 3).abs()).collect()
    }

    /// Returns the progress of a consumer that takes 200 seconds for each partition with nine hours of records.
    fn drained(now: i64, partition: i64) -> i64 {
        (-32_400 + (now - 200 * partition).max(0) * 165).min(now)
    }
}

type Situation = fn(Draw, i64) -> Scene;

/// Situations with the words of the first line.
const INCIDENTS: [(&str, Situation); 6] = [
    ("keeps restarting", |draw, now| draw.scene(draw.short_run(now), |_| 0)),
    ("keeps restarting", |draw, now| {
        draw.scene(draw.short_run(now), |partition| if partition == 0 { -60 } else { now })
    }),
    // A killed member stays until its session has expired, while its successor waits.
    ("keeps restarting", |draw, now| match draw.short_run(now) {
        Some(only) => draw.scene([only], |_| -1_200),
        None => {
            let both = [draw.round(now), draw.round(now) + 1];
            Scene { state: "PreparingRebalance", ..draw.scene(both, |_| -1_200) }
        }
    }),
    ("is stuck at t-0", |draw, _| draw.scene([0], |_| 0)),
    // Other members come and go beside one that hangs.
    ("group g is late", |draw, now| draw.scene([-1].into_iter().chain(draw.short_run(now)), |_| -1_200)),
    // A batch job hangs after its first minute.
    ("group g is late", |draw, now| draw.scene([0], |partition| Draw::drained(now.min(60), partition))),
];

const HEALTHY: [(&str, Situation); 6] = [
    ("commits each minute", |draw, now| draw.scene([0], |_| draw.last_minute(now))),
    ("batch job", |draw, now| draw.scene([0], |partition| Draw::drained(now, partition))),
    ("job that runs often", |draw, now| {
        draw.scene(draw.short_run(now), |_| now - (now + draw.phase) % draw.period)
    }),
    ("rolling restart", |draw, now| {
        let replaced = draw.round(now).min(3);
        draw.scene(replaced..replaced + 3, |_| draw.last_minute(now))
    }),
    ("rolling restart that starts new members first", |draw, now| {
        let step = draw.round(now).min(6);
        draw.scene(step / 2..3 + (step + 1) / 2, |_| draw.last_minute(now))
    }),
    ("scales", |draw, now| draw.scene(draw.scaled(now), |_| draw.last_minute(now))),
];

/// Returns the time of each poll, with the problem that the first line names.
fn watch(draw: Draw, situation: Situation) -> Vec<(i64, Option<String>)> {
    let mut group = Watched { has_timestamps: true, ..Watched::default() };
    let all: Vec<i32> = (0..).take(draw.partitions as usize).collect();
    let poll = |now: i64| {
        let scene = situation(draw, now);
        let owned = |index| if index == 0 { &all[..] } else { &[] };
        let members =
            scene.members.iter().enumerate().map(|(index, id)| member(&id.to_string(), owned(index)));
        let committed: Vec<i64> = scene.committed.iter().map(|time| START + time).collect();
        let case = group.see(START + now, scene.state, members.collect(), &committed);

        let mut facts = healthy();
        facts.groups.push(case.summary().into());
        (now, Verdict::new(&diagnose(&facts), &[], Checked::Cluster).worst)
    };
    (0..=LOOKS[2]).step_by(POLL_INTERVAL).map(poll).collect()
}

fn draws() -> impl Iterator<Item = Draw> {
    (0..20).map(|seed| {
        let mut rng = StdRng::seed_from_u64(seed);
        let period = rng.random_range(12..60);
        Draw { partitions: rng.random_range(1..=4), period, phase: rng.random_range(0..period) }
    })
}

#[test]
fn first_line_names_the_cause_at_every_look() {
    for draw in draws() {
        for (index, (cause, situation)) in INCIDENTS.into_iter().enumerate() {
            for (now, line) in watch(draw, situation).into_iter().filter(|(now, _)| LOOKS.contains(now)) {
                let line = line.unwrap_or_default();
                let has_right_words =
                    line.contains(cause) && line.contains("restart") == cause.contains("restart");
                assert!(has_right_words, "incident {index} at {now} s, with {draw:?}: {line:?}");
            }
        }
    }
}

#[test]
fn first_line_never_names_a_healthy_group() {
    for draw in draws() {
        for (what, situation) in HEALTHY {
            let named = watch(draw, situation).into_iter().find(|(_, line)| line.is_some());
            assert_eq!(named, None, "{what}, with {draw:?}");
        }
    }
}
