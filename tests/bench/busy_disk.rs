//! Failovers and single writes while another process writes to the same disk as fast as it can.

use std::io::{self, Write as _};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use crate::options::{Options, System};
use crate::peer::{longest_silence, silence_of_failover};
use crate::percentile::median;
use crate::system::Running;
use crate::table::Figure;

/// Number of measurements for each figure.
const ROUNDS: usize = 10;
/// Time in which the writer fills the page cache, so that the kernel is writing it back.
const WARM_UP: Duration = Duration::from_secs(15);
/// The writer replaces its file at this size, in blocks of 1 MiB.
const FILE_BLOCKS: usize = 8 << 10;

/// Measures each round on a new cluster.
pub async fn measure(system: &System, client: &Path, options: &Options) -> Result<Vec<Figure>, String> {
    let start = async || {
        let mut running = Running::start(system, &options.dir).await?;
        running.ready().await.map(|_| running)
    };
    let failovers = async || {
        let mut silences = Vec::new();
        for _ in 0..ROUNDS {
            let running = start().await?;
            let silence = silence_of_failover(&running, client).await;
            running.down().await;
            silences.push(silence?);
        }
        Ok::<_, String>(silences)
    };
    let mut idle = failovers().await?;

    let writer = Writer::start(&options.dir);
    tokio::time::sleep(WARM_UP).await;
    let mut busy = failovers().await?;

    // One cluster runs long enough for its periodic checkpoints.
    let running = start().await?;
    let mut slowest_write = Duration::ZERO;
    for _ in 0..ROUNDS {
        slowest_write = slowest_write.max(longest_silence(&running, client).await?);
    }
    running.down().await;
    writer.stop()?;

    Ok(vec![
        Figure::millis("idle disk: failover, median", median(&mut idle)),
        Figure::millis("busy disk: failover, median", median(&mut busy)),
        Figure::millis("busy disk: failover, worst", busy.into_iter().max().unwrap_or_default()),
        Figure::millis("busy disk: slowest write", slowest_write),
    ])
}

/// Thread that writes zeros into temporary files.
struct Writer {
    is_stopped: Arc<AtomicBool>,
    thread: JoinHandle<io::Result<()>>,
}

impl Writer {
    fn start(dir: &Path) -> Self {
        let is_stopped = Arc::new(AtomicBool::new(false));
        let must_stop = Arc::clone(&is_stopped);
        let dir = dir.to_owned();

        let thread = thread::spawn(move || {
            let block = vec![0; 1 << 20];
            loop {
                let mut file = tempfile::tempfile_in(&dir)?;
                for _ in 0..FILE_BLOCKS {
                    if must_stop.load(Ordering::Relaxed) {
                        return Ok(());
                    }
                    file.write_all(&block)?;
                }
            }
        });
        Self { is_stopped, thread }
    }

    fn stop(self) -> Result<(), String> {
        self.is_stopped.store(true, Ordering::Relaxed);
        let written = self.thread.join().map_err(|_| "the writer has panicked")?;
        written.map_err(|error| format!("the writer has failed: {error}"))
    }
}
