//! Sends hostile frames to every listener of a running cluster. No node may fail or use much more memory than the size
//! of the frames, and the cluster must work normally afterwards.
//!
//! The cluster runs in this process, so the memory of the process is measured. All random data comes from one seed,
//! `KR_SEED` or a fixed one. Unit tests check that each decoder rejects invalid data. This test finds the
//! checks and limits that are missing.

mod attacks;
mod frames;
mod memory;
mod victim;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;

use memory::Meter;
use victim::Victim;

#[test]
fn cluster_survives_hostile_frames_within_its_memory_limit() {
    let seed = kr_test_support::sample::seed();
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let victim = Victim::start();
    victim.write_and_read("before");
    let meter = Meter::new();
    for attack in attacks::ALL {
        let name = format!("{} with seed {seed}", attack.name);
        meter.begin();
        let largest = (attack.run)(&victim, &mut rng);
        victim.check_alive(&name);
        meter.check(&name, largest);
    }
    victim.write_and_read("after");
    victim.check_ready();
    meter.check_reserved();
}
