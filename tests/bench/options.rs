//! Command line of `kr-bench`.

use std::num::NonZeroUsize;
use std::path::PathBuf;

/// Shown when a command line cannot be read.
pub const USAGE: &str = "\
usage: kr-bench [--only PART,...] [--quick] [--gate] [--rounds N] [--profile fast|real] [--kr PATH] [--dir DIR]
                [--no-kr] [--apache SCRIPT --apache-version VERSION] [--kcat PATH] [--kafka-topics COMMAND]
                [--baseline PATH] [--runs N] [--python PATH] [--peer GO_PROGRAM]
parts: start, memory, latency, throughput, silence, rebalance, partitions; and compaction, commands, decoding,
footprint, snapshot, peer, busy and churn, which only run when they are named";

/// A part of the benchmark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// From exec to the first acknowledged record.
    Start,
    /// Resident memory.
    Memory,
    /// One record at a time.
    Latency,
    /// As many records as possible.
    Throughput,
    /// Faults under load.
    Silence,
    /// Consumer groups with many members.
    Rebalance,
    /// Many partitions.
    Partitions,
    /// Compaction of a large log.
    Compaction,
    /// The command line, compared with other programs.
    Commands,
    /// Avro and Protobuf to JSON and back, compared with confluent-kafka for Python.
    Decoding,
    /// Memory of an idle cluster after a load, and with many partitions.
    Footprint,
    /// Saving a snapshot, and starting from it.
    Snapshot,
    /// Start, writes and many partitions with franz-go, compared with kfake.
    Peer,
    /// Failovers and writes with franz-go while another process keeps the disk busy.
    BusyDisk,
    /// Growth of the heap while franz-go uses and deletes topics and groups.
    Churn,
}

impl Part {
    /// All parts by name.
    const ALL: [(&'static str, Self); 15] = [
        ("start", Self::Start),
        ("memory", Self::Memory),
        ("latency", Self::Latency),
        ("throughput", Self::Throughput),
        ("silence", Self::Silence),
        ("rebalance", Self::Rebalance),
        ("partitions", Self::Partitions),
        ("compaction", Self::Compaction),
        ("commands", Self::Commands),
        ("decoding", Self::Decoding),
        ("footprint", Self::Footprint),
        ("snapshot", Self::Snapshot),
        ("peer", Self::Peer),
        ("busy", Self::BusyDisk),
        ("churn", Self::Churn),
    ];
}

/// System to measure.
#[derive(Clone, Debug)]
pub enum System {
    /// `kr dev up`.
    Kr {
        /// Heading of its column.
        name: &'static str,
        /// Path of the `kr` program.
        program: PathBuf,
        /// `--profile`
        profile: String,
    },
    /// Apache Kafka, driven by a script.
    Apache {
        /// Path of the script that starts and stops the nodes.
        script: PathBuf,
        /// Version of Apache Kafka.
        version: String,
    },
    /// kfake, the fake cluster of franz-go.
    Kfake {
        /// Path of the program that is built from `tests/bench/go`.
        program: PathBuf,
    },
}

impl System {
    /// Returns the heading of its column.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Kr { name, .. } => name,
            Self::Apache { .. } => "Apache Kafka",
            Self::Kfake { .. } => "kfake",
        }
    }
}

/// Command line.
#[derive(Clone, Debug)]
pub struct Options {
    /// Systems, in the order of the columns.
    pub systems: Vec<System>,
    /// Directory for temporary data.
    pub dir: PathBuf,
    /// True for shorter measurements.
    pub quick: bool,
    /// True if a missed limit fails the run.
    pub gate: bool,
    /// Number of cold starts of `kr dev`.
    pub rounds: usize,
    /// Number of times that each system is measured. The table shows the medians and the spread.
    pub runs: NonZeroUsize,
    /// Path of `kcat`, if it is installed.
    pub kcat: Option<String>,
    /// Command that starts Apache Kafka's `kafka-topics`, words separated by blanks.
    pub kafka_topics: Option<String>,
    /// Path of a Python that has `confluent-kafka[avro]`.
    pub python: Option<String>,
    /// Path of the program that is built from `tests/bench/go`.
    pub peer: Option<PathBuf>,
    only: Vec<Part>,
}

impl Options {
    /// Parses a command line.
    pub fn parse(mut words: impl Iterator<Item = String>) -> Result<Self, String> {
        let mut options = Self {
            systems: Vec::new(),
            dir: std::env::temp_dir(),
            quick: false,
            gate: false,
            rounds: 5,
            runs: NonZeroUsize::MIN,
            kcat: is_on_path("kcat").then(|| "kcat".to_owned()),
            kafka_topics: None,
            python: None,
            peer: None,
            only: parts("start,memory,latency,throughput,silence,rebalance,partitions")?,
        };
        let (mut kr, mut profile, mut without_kr) = (sibling_program("kr"), "fast".to_owned(), false);
        let (mut baseline, mut script, mut version) = (None, None, None);
        while let Some(word) = words.next() {
            let mut value = || words.next().ok_or(format!("{word} needs a value"));
            match word.as_str() {
                "--only" => options.only = parts(&value()?)?,
                "--quick" => options.quick = true,
                "--gate" => options.gate = true,
                "--no-kr" => without_kr = true,
                "--rounds" => {
                    options.rounds = value()?.parse().map_err(|_| "--rounds needs a number".to_owned())?
                }
                "--runs" => options.runs = value()?.parse().map_err(|_| "--runs needs a number above 0")?,
                "--baseline" => baseline = Some(PathBuf::from(value()?)),
                "--profile" => profile = value()?,
                "--kr" => kr = value()?.into(),
                "--dir" => options.dir = value()?.into(),
                "--kcat" => options.kcat = Some(value()?),
                "--python" => options.python = Some(value()?),
                "--peer" => options.peer = Some(value()?.into()),
                "--kafka-topics" => options.kafka_topics = Some(value()?),
                "--apache" => script = Some(PathBuf::from(value()?)),
                "--apache-version" => version = Some(value()?),
                other => return Err(format!("{other} is not an option")),
            }
        }
        if !without_kr {
            options.systems.push(System::Kr { name: "kr", program: kr, profile: profile.clone() });
        }
        options.systems.extend(baseline.map(|program| System::Kr { name: "baseline", program, profile }));
        match (script, version) {
            (Some(script), Some(version)) => options.systems.push(System::Apache { script, version }),
            (None, None) => {}
            _ => return Err("--apache and --apache-version go together".to_owned()),
        }
        let needs_peer =
            [Part::Peer, Part::BusyDisk, Part::Churn].into_iter().any(|part| options.wants(part));
        if options.peer.is_some() != needs_peer {
            return Err("--peer goes together with the parts peer, busy and churn".to_owned());
        }
        if options.wants(Part::Peer) {
            options.systems.extend(options.peer.clone().map(|program| System::Kfake { program }));
        }
        Ok(options)
    }

    /// Returns the systems in the order in which they are measured. They take turns, so that other load on the machine
    /// affects all of them alike. Every second run has the reverse order, because the first system tends to be slower.
    pub fn turns(&self) -> Vec<&System> {
        let there_and_back = self.systems.iter().chain(self.systems.iter().rev());
        there_and_back.cycle().take(self.systems.len() * self.runs.get()).collect()
    }

    /// Returns true if a part is wanted.
    pub fn wants(&self, part: Part) -> bool {
        self.only.contains(&part)
    }

    /// Returns `full`, or `quick` with `--quick`.
    pub fn scaled<T>(&self, full: T, quick: T) -> T {
        if self.quick { quick } else { full }
    }
}

fn parts(text: &str) -> Result<Vec<Part>, String> {
    let part = |name: &str| {
        let found = Part::ALL.iter().find(|(known, _)| *known == name);
        found.map(|(_, part)| *part).ok_or_else(|| format!("there is no part \"{name}\""))
    };
    text.split(',').map(part).collect()
}

/// Returns true if a program is on the path.
fn is_on_path(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|dir| dir.join(name).is_file())
}

/// Returns the path of a program in the directory of `kr-bench`.
fn sibling_program(name: &str) -> PathBuf {
    std::env::current_exe().map_or_else(|_| name.into(), |path| path.with_file_name(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_second_run_has_the_reverse_order() {
        let options = Options::parse("--baseline old --runs 3".split(' ').map(str::to_owned)).unwrap();
        let names: Vec<&str> = options.turns().into_iter().map(System::name).collect();
        assert_eq!(names, ["kr", "baseline", "baseline", "kr", "kr", "baseline"]);
    }
}
