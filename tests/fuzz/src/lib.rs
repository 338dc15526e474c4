//! Helpers of the fuzz targets: the parts of an input, and the bound of memory.

#[cfg(feature = "fuzz")]
mod mutator;

/// Bytes between the parts of an input, such as a schema and its data. `seeds.py` has the same.
const SEPARATOR: &[u8] = b"\n~~~\n";

/// Returns the parts of an input.
pub fn parts(input: &[u8]) -> impl Iterator<Item = &[u8]> {
    let ends = memchr::memmem::find_iter(input, SEPARATOR).chain([input.len()]);
    ends.scan(0, |start, end| Some(&input[std::mem::replace(start, end + SEPARATOR.len())..end]))
}

/// Returns the first parts of an input. Missing ones are empty.
pub fn first_parts<const N: usize>(input: &[u8]) -> [&[u8]; N] {
    let mut parts = parts(input);
    std::array::from_fn(|_| parts.next().unwrap_or_default())
}

/// Runs a check, and panics if it holds more memory than this at any time.
pub fn check_within(max_bytes: u64, input: &[u8], check: impl FnOnce(&[u8])) {
    let peak = allocation_counter::measure(|| check(input)).bytes_max;
    assert!(peak <= max_bytes, "the input needs {peak} bytes, and the limit is {max_bytes}");
}

/// Corrects the checksums of consecutive record batches, which no fuzzer would guess.
pub fn seal_batches(mut bytes: &mut [u8]) {
    while let Some(&[.., a, b, c, d]) = bytes.first_chunk::<12>() {
        let size = 12 + u32::from_be_bytes([a, b, c, d]) as usize;
        let Some((batch, rest)) = bytes.split_at_mut_checked(size).filter(|_| size > 21) else { return };
        if batch[16] < 2 {
            let mut checksum = flate2::Crc::new();
            checksum.update(&batch[16..]);
            batch[12..16].copy_from_slice(&checksum.sum().to_be_bytes());
        } else {
            let checksum = crc_fast::crc32_iscsi(&batch[21..]);
            batch[17..21].copy_from_slice(&checksum.to_be_bytes());
        }
        bytes = rest;
    }
}
