//! Run times of `kr` commands, compared with kcat and `kafka-topics` on the same cluster.
//!
//! The programs take turns, so that other load on the machine affects all of them alike. Short commands report the
//! median of many runs, long ones the fastest of a few.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use kr_client::admin::{NewOffset, NewTopic, TopicPartition};
use kr_client::{Client, NewRecord, Producer, ProducerOptions};
use kr_wire::ids::{Offset, PartitionId};

use crate::options::{Options, System};
use crate::percentile::median;
use crate::system::{Running, peak};
use crate::table::{Figure, Table};

/// Topics in the list, and groups whose lag is asked for.
const MANY: usize = 1_000;

/// Partitions of each topic.
const PARTITIONS: i32 = 10;

/// Bytes of a record's value.
const VALUE_BYTES: usize = 100;

/// Number of runs of a short command.
const SHORT_RUNS: usize = 31;

/// Number of runs that read all records.
pub const LONG_RUNS: usize = 3;

/// Memory limit of `kr`, in megabytes.
const MEMORY: f64 = 30.0;

/// Command line with its measured run times.
pub struct Program {
    /// Heading of its column.
    pub name: &'static str,
    /// Program and arguments.
    pub line: Vec<String>,
    took: Vec<Duration>,
    /// CPU time of each run.
    pub cpu_times: Vec<Duration>,
}

impl Program {
    /// Creates a program from arguments that are separated by spaces.
    pub fn new(name: &'static str, program: &str, args: &str) -> Self {
        let line = program.split(' ').chain(args.split(' ')).filter(|word| !word.is_empty());
        Self { name, line: line.map(str::to_owned).collect(), took: Vec::new(), cpu_times: Vec::new() }
    }

    /// Returns the command, without input and output.
    pub fn command(&self) -> Command {
        let mut command = Command::new(&self.line[0]);
        command.args(&self.line[1..]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command
    }

    fn run(&mut self) -> Result<(), String> {
        let cpu_before = cpu_time_of_children()?;
        let began = Instant::now();
        let status = self.command().status().map_err(|error| format!("{}: {error}", self.line[0]))?;
        self.took.push(began.elapsed());
        self.cpu_times.push(cpu_time_of_children()? - cpu_before);
        if status.success() { Ok(()) } else { Err(format!("{} ended: {status}", self.line.join(" "))) }
    }

    /// Returns the shortest run time.
    pub fn fastest(&self) -> Duration {
        self.took.iter().min().copied().unwrap_or_default()
    }
}

/// Returns the CPU time of all child processes that have ended.
fn cpu_time_of_children() -> Result<Duration, String> {
    let stat = std::fs::read_to_string("/proc/self/stat").map_err(|error| error.to_string())?;
    // `cutime` and `cstime` are the 14th and 15th field after the name, in hundredths of a second.
    let fields = stat.rsplit_once(") ").ok_or("/proc/self/stat has no name")?.1.split(' ');
    let ticks: Result<u64, _> = fields.skip(13).take(2).map(str::parse::<u64>).sum();
    Ok(Duration::from_millis(10 * ticks.map_err(|error| error.to_string())?))
}

/// Runs each program once per round.
pub fn run_in_turns(programs: &mut [Program], runs: usize) -> Result<(), String> {
    for _ in 0..runs {
        programs.iter_mut().try_for_each(Program::run)?;
    }
    Ok(())
}

/// Measures the commands on a cluster. Each program gets a column.
pub async fn measure(
    running: &Running,
    client: &Client,
    options: &Options,
    table: &mut Table,
) -> Result<(), String> {
    let System::Kr { name, program, .. } = running.system() else { return Ok(()) };
    let bench = Bench {
        name,
        kr: program.display().to_string(),
        kcat: options.kcat.clone(),
        topics: options.kafka_topics.clone(),
        servers: &running.bootstrap,
    };
    let mut note = |name: &str, figure: Figure| {
        eprintln!("{name:>12}: {figure}");
        table.add(name, figure);
    };
    bench.version(&mut note)?;
    create_topics(client).await?;
    bench.list(&mut note)?;
    commit_offsets(client).await?;
    bench.lag(&mut note)?;
    let count = options.scaled(10_000_000, 1_000_000);
    write_records(client, count).await?;
    bench.read(count, &mut note)?;
    bench.write(count / 5, &options.dir, &mut note)
}

struct Bench<'a> {
    /// Heading of the column of `kr`.
    name: &'static str,
    kr: String,
    kcat: Option<String>,
    topics: Option<String>,
    servers: &'a str,
}

impl Bench<'_> {
    fn programs(&self, kr: &str, kcat: Option<&str>, topics: Option<&str>) -> Vec<Program> {
        let servers = self.servers;
        let mut programs = vec![Program::new(self.name, &self.kr, &kr.replace("{servers}", servers))];
        if let (Some(program), Some(args)) = (&self.kcat, kcat) {
            programs.push(Program::new("kcat", program, &args.replace("{servers}", servers)));
        }
        if let (Some(program), Some(args)) = (&self.topics, topics) {
            programs.push(Program::new("kafka-topics", program, &args.replace("{servers}", servers)));
        }
        programs
    }

    fn version(&self, note: &mut impl FnMut(&str, Figure)) -> Result<(), String> {
        let mut programs = self.programs("--version", Some("-V"), None);
        run_in_turns(&mut programs, SHORT_RUNS)?;
        for program in &mut programs {
            note(program.name, Figure::millis("print the version", median(&mut program.took)).at_most(5.0));
        }
        Ok(())
    }

    fn list(&self, note: &mut impl FnMut(&str, Figure)) -> Result<(), String> {
        for (what, kr, kcat, topics) in [
            ("topics", "topic list", "-L", Some("--bootstrap-server {servers} --list")),
            ("partitions", "partition list", "-L", None),
            ("partitions as JSON", "partition list -o json", "-L -J", None),
        ] {
            let [kr, kcat] = [kr, kcat].map(|words| format!("{words} -b {{servers}}"));
            let mut programs = self.programs(&kr, Some(&kcat), topics);
            // `kafka-topics` needs seconds to start, so it runs less often.
            let (quick, slow) = programs.split_at_mut(if self.kcat.is_some() { 2 } else { 1 });
            run_in_turns(quick, SHORT_RUNS)?;
            run_in_turns(slow, LONG_RUNS)?;
            for program in &mut programs {
                note(
                    program.name,
                    Figure::millis(format!("list {MANY} x {PARTITIONS}: {what}"), median(&mut program.took)),
                );
            }
            let memory =
                Figure::megabytes(format!("memory to list {what}"), peak(&mut programs[0].command())?);
            note(self.name, if topics.is_some() { memory.at_most(MEMORY) } else { memory });
        }
        Ok(())
    }

    fn lag(&self, note: &mut impl FnMut(&str, Figure)) -> Result<(), String> {
        let mut programs = self.programs("group lag -b {servers}", None, None);
        run_in_turns(&mut programs, SHORT_RUNS)?;
        let name = format!("lag of {MANY} groups in {PARTITIONS} partitions each");
        note(self.name, Figure::millis(name, median(&mut programs[0].took)));
        let questions = max_requests(programs[0].command())?;
        note(self.name, Figure::count("requests per broker for the lag", questions).at_most(3.0));
        let memory = peak(&mut programs[0].command())?;
        note(self.name, Figure::megabytes("memory for the lag", memory).at_most(MEMORY));
        Ok(())
    }

    fn read(&self, count: u64, note: &mut impl FnMut(&str, Figure)) -> Result<(), String> {
        // With a short queue kcat waits most of the time.
        let kcat = "-C -e -q -X queued.min.messages=10000000 -t records -b {servers}";
        let mut programs = self.programs("consume records -b {servers}", Some(kcat), None);
        run_in_turns(&mut programs, LONG_RUNS)?;
        let name = format!("read {count} records of {VALUE_BYTES} bytes");
        // Three times as fast as kcat.
        let limit = programs.get(1).map(|kcat| kcat.fastest().as_secs_f64() * 1e3 / 3.0);
        for program in &programs {
            let figure = Figure::millis(&name, program.fastest());
            note(program.name, limit.into_iter().fold(figure, |figure, limit| figure.at_most(limit.round())));
        }
        for program in &programs {
            let memory = peak(&mut program.command())?;
            note(program.name, Figure::megabytes("memory to read them", memory).at_most(MEMORY));
        }
        Ok(())
    }

    fn write(&self, count: u64, dir: &Path, note: &mut impl FnMut(&str, Figure)) -> Result<(), String> {
        let file = tempfile::NamedTempFile::new_in(dir).map_err(|error| error.to_string())?;
        let lines = format!("{:0VALUE_BYTES$}\n", 0).repeat(count as usize);
        std::fs::write(&file, lines).map_err(|error| error.to_string())?;
        let kcat = "-P -X enable.idempotence=true -t records -b {servers} -l";
        let mut programs = self.programs("produce records -b {servers}", Some(kcat), None);
        programs.iter_mut().for_each(|program| program.line.push(file.path().display().to_string()));
        run_in_turns(&mut programs, LONG_RUNS)?;
        let name = format!("write {count} records of {VALUE_BYTES} bytes");
        for program in &programs {
            note(program.name, Figure::millis(&name, program.fastest()));
        }
        let limit = programs.get_mut(1).map(|kcat| median(&mut kcat.cpu_times).as_secs_f64() * 1e3 * 0.7);
        for program in &mut programs {
            let figure = Figure::millis("CPU time to write them", median(&mut program.cpu_times));
            note(program.name, limit.into_iter().fold(figure, |figure, limit| figure.at_most(limit.round())));
        }
        Ok(())
    }
}

/// Number of requests for the lag itself (committed offsets, log start and end offsets) that the busiest broker receives.
fn max_requests(mut command: Command) -> Result<u64, String> {
    let output = command.arg("-v").stderr(Stdio::piped()).output().map_err(|error| error.to_string())?;
    let log = String::from_utf8_lossy(&output.stderr);
    let mut by_broker: BTreeMap<&str, u64> = BTreeMap::new();
    for line in log.lines().filter(|line| line.contains("send broker=")) {
        let word = |name: &str| line.split(' ').find_map(|word| word.strip_prefix(name));
        let api = word("api=").unwrap_or_default().trim_matches('"');
        if !matches!(api, "ApiVersions" | "DescribeAcls" | "ListGroups" | "Metadata") {
            *by_broker.entry(word("broker=").unwrap_or_default()).or_default() += 1;
        }
    }
    by_broker.into_values().max().ok_or_else(|| format!("nothing was asked:\n{log}"))
}

async fn create_topics(client: &Client) -> Result<(), String> {
    let topic = |name: String, partitions| NewTopic {
        name,
        partitions: Some(partitions),
        replication_factor: Some(3),
        ..NewTopic::default()
    };
    let mut topics: Vec<NewTopic> =
        (0..MANY).map(|number| topic(format!("topic-{number}"), PARTITIONS)).collect();
    topics.extend([topic("lagging".to_owned(), PARTITIONS), topic("records".to_owned(), 3)]);
    for (_, result) in client.create_topics(&topics, false).await.map_err(|error| error.to_string())? {
        result.map_err(|error| error.to_string())?;
    }
    Ok(())
}

async fn commit_offsets(client: &Client) -> Result<(), String> {
    let offsets: BTreeMap<TopicPartition, NewOffset> = (0..PARTITIONS)
        .map(|index| (TopicPartition::new("lagging", PartitionId(index)), NewOffset::of(Offset(0))))
        .collect();
    for number in 0..MANY {
        let group = format!("group-{number}");
        for (_, result) in
            client.set_group_offsets(&group, &offsets).await.map_err(|error| error.to_string())?
        {
            result.map_err(|error| error.to_string())?;
        }
    }
    Ok(())
}

async fn write_records(client: &Client, count: u64) -> Result<(), String> {
    let producer = Producer::new(client, ProducerOptions::default());
    for number in 0..count {
        let value = format!("{number:0VALUE_BYTES$}");
        let record = NewRecord { topic: "records".into(), value: Some(value.into()), ..NewRecord::default() };
        // The end offsets are checked below, so the result of each record is not needed.
        drop(producer.send(record).await.map_err(|error| error.to_string())?);
    }
    producer.flush().await.map_err(|error| error.to_string())?;
    let partitions: Vec<_> = (0..3)
        .map(|index| {
            (TopicPartition::new("records", PartitionId(index)), kr_client::admin::OffsetSpec::Latest)
        })
        .collect();
    let mut written = 0;
    for (_, found) in client.offsets(&partitions, kr_wire::fetch::IsolationLevel::ReadUncommitted).await {
        written += found.map_err(|error| error.to_string())?.offset.map_or(0, |offset| offset.0);
    }
    if written == count as i64 { Ok(()) } else { Err(format!("{written} of {count} records were written")) }
}
