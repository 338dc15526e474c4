//! Tests that malformed frames cause no panic and no allocation far above their size.
//!
//! Recorded frames are truncated, corrupted and given huge length fields. A counting allocator measures the peak memory
//! of decoding them. All cases are in one test, because the allocator is shared by the whole process.

mod recording;

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use kr_test_support::sample::sample_by;
use kr_wire::fetch::{FetchRequest, FetchResponse};
use kr_wire::header::{self, RequestHeader};
use kr_wire::message;
use kr_wire::produce::{ProduceRequest, ProduceResponse};
use proptest::prelude::{Strategy, any, prop};
use proptest::test_runner::{Config, TestRunner};

use recording::{Exchange, recorded};

/// Counts the bytes in use and their maximum.
struct Counting;

static USED: AtomicUsize = AtomicUsize::new(0);
static PEAK: AtomicUsize = AtomicUsize::new(0);

#[expect(unsafe_code, reason = "an allocator is unsafe by its trait; this one only counts and passes on")]
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let used = USED.fetch_add(layout.size(), Ordering::Relaxed) + layout.size();
        PEAK.fetch_max(used, Ordering::Relaxed);
        // SAFETY: the caller's promise about the layout is passed on.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        USED.fetch_sub(layout.size(), Ordering::Relaxed);
        // SAFETY: the pointer came from `alloc` above, and so from the system.
        unsafe { System.dealloc(pointer, layout) }
    }
}

#[global_allocator]
static ALLOCATOR: Counting = Counting;

/// Returns the memory limit for decoding a frame of `length` bytes: its [`MemoryBudget`], plus the size of the frame
/// for data outside arrays.
///
/// [`MemoryBudget`]: kr_wire::primitives::MemoryBudget
fn allowed(length: usize) -> usize {
    1024 * 1024 + 17 * length + 4096
}

/// Returns the peak number of additional bytes that `work` allocates.
fn peak_of(work: impl FnOnce()) -> usize {
    let before = USED.load(Ordering::Relaxed);
    PEAK.store(before, Ordering::Relaxed);
    work();
    PEAK.load(Ordering::Relaxed) - before
}

/// API key, version and direction of a frame.
#[derive(Clone, Copy, Debug)]
struct Kind {
    key: i16,
    version: i16,
    is_request: bool,
}

impl Kind {
    /// Runs all decoders on a frame and ignores their results.
    fn decode(self, frame: &Bytes) {
        let Self { key, version, is_request } = self;
        if is_request {
            let Ok((header, length)) = RequestHeader::decode(frame) else { return };
            let body = frame.slice(length..);
            drop(message::decode_request(header.api_key, header.api_version, body.clone()));
            drop(ProduceRequest::decode(header.api_version, &body));
            drop(FetchRequest::decode(header.api_version, &body));
        } else {
            let Ok((_, length)) = header::decode_response_header(key, version, frame) else { return };
            let body = frame.slice(length..);
            drop(message::decode_response(key, version, body.clone()));
            drop(ProduceResponse::decode(version, &body));
            drop(FetchResponse::decode(version, &body));
        }
    }

    fn check(self, frame: &Bytes, how: &dyn std::fmt::Display) {
        let peak = peak_of(|| self.decode(frame));
        assert!(peak <= allowed(frame.len()), "{self:?} {how}: {peak} bytes for a frame of {}", frame.len());
    }
}

/// Recorded requests and responses, each on its own.
fn frames() -> Vec<(Kind, Bytes)> {
    let exchanges = recorded().into_iter();
    let frames = exchanges.flat_map(|Exchange { key, version, request, response }| {
        let kind = |is_request| Kind { key, version, is_request };
        [Some((kind(true), request)), response.map(|response| (kind(false), response))]
    });
    frames.flatten().collect()
}

fn sample_frames(matrix: &str) -> Vec<(Kind, Bytes)> {
    sample_by(matrix, 30, frames(), |(kind, frame)| format!("{kind:?} of {} bytes", frame.len()))
}

/// True in `.ci/run random`, which tries more frames.
const IS_LONG: bool = option_env!("KR_TEST_LONG").is_some();

/// Invalid lengths and counts, encoded as four bytes or as varints.
const BAD_LENGTHS: [&[u8]; 6] = [
    &[0x7f, 0xff, 0xff, 0xff],
    &[0, 0x10, 0, 0],
    &[0x80, 0, 0, 0],
    &[0xff, 0xff, 0xff, 0xff, 0x0f],
    &[0xff, 0xff, 0x7f],
    &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
];

#[test]
fn malformed_frames_cause_no_panic_or_excessive_allocation() {
    check_truncated_frames();
    check_bad_lengths();
    check_random_frames();
    check_large_frames();
}

fn check_truncated_frames() {
    for (kind, frame) in sample_frames("truncated frames") {
        for end in 0..frame.len() {
            kind.check(&frame.slice(..end), &format_args!("cut at {end}"));
        }
    }
}

fn check_bad_lengths() {
    for (kind, frame) in sample_frames("bad lengths") {
        for (at, bad_length) in (0..frame.len()).flat_map(|at| BAD_LENGTHS.map(|bad_length| (at, bad_length)))
        {
            let mut frame = frame.to_vec();
            let end = frame.len().min(at + bad_length.len());
            frame[at..end].copy_from_slice(&bad_length[..end - at]);
            kind.check(&Bytes::from(frame), &format_args!("with {bad_length:x?} at {at}"));
        }
    }
}

fn check_random_frames() {
    let flips = prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..8);
    let strategy = (prop::sample::select(frames()), flips, prop::collection::vec(any::<u8>(), 0..64));
    let strategy = strategy.prop_map(|((kind, frame), flips, tail)| {
        let mut frame = frame.to_vec();
        for (index, byte) in flips {
            let at = index.index(frame.len());
            frame[at] = byte;
        }
        frame.extend(tail);
        (kind, frame)
    });
    let config =
        Config { failure_persistence: None, ..Config::with_cases(if IS_LONG { 20_000 } else { 2_000 }) };
    TestRunner::new(config)
        .run(&strategy, |(kind, frame)| {
            kind.check(&Bytes::from(frame), &"at random");
            Ok(())
        })
        .unwrap_or_else(|failure| panic!("{failure}"));
}

/// Frames of some megabytes with as many of the smallest elements as fit, for every API and version.
fn check_large_frames() {
    let rows = kr_wire::api::rows().iter();
    let versions = rows.flat_map(|row| (row.min..=row.max).map(move |version| (row, version)));
    for (row, version) in
        sample_by("large frames", 10, versions, |(row, version)| format!("{} v{version}", row.name))
    {
        for filler in [0u8, 1] {
            let count = 2 * 1024 * 1024u32;
            let mut body = if row.is_flexible(version) {
                let mut varint = vec![];
                let mut rest = count + 1;
                while rest >= 0x80 {
                    varint.push(rest as u8 | 0x80);
                    rest >>= 7;
                }
                varint.push(rest as u8);
                varint
            } else {
                count.to_be_bytes().to_vec()
            };
            body.append(&mut vec![filler; count as usize]);
            let body = Bytes::from(body);
            let length = body.len();
            let peak = peak_of(|| drop(message::decode_response(row.key, version, body.clone())))
                .max(peak_of(|| drop(message::decode_request(row.key, version, body.clone()))));
            assert!(peak <= allowed(length), "{} v{version}: {peak} bytes for {length}", row.name);
        }
    }
}
