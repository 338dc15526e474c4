//! Mutations that keep most of the syntax of an input. Those of libFuzzer would rarely get past a parser of JSON.

use std::ops::Range;

use libfuzzer_sys::{fuzz_mutator, fuzzer_mutate};
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

const NUMBERS: [i64; 10] =
    [0, -1, 1, 255, 65_536, i32::MAX as i64, i32::MIN as i64, i64::MAX - 1, i64::MAX, i64::MIN];
const VALUES: [&str; 10] =
    ["1e400", "-0.0", "1e-9", "18446744073709551615", "null", "\"\"", "[]", "{}", "\u{e9}", "\u{2028}"];

fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    let random = &mut SmallRng::seed_from_u64(seed.into());
    if size == 0 || random.random_bool(0.4) {
        return fuzzer_mutate(data, size, max_size);
    }

    let mut input = data[..size].to_vec();
    let (range, new) = choose_change(&input, random);
    input.splice(range, new);
    input.truncate(max_size);
    data[..input.len()].copy_from_slice(&input);
    input.len()
});

/// Returns a range of the input, and the bytes that replace it.
fn choose_change(input: &[u8], random: &mut SmallRng) -> (Range<usize>, Vec<u8>) {
    let [at, elsewhere] = [(); 2].map(|()| random.random_range(0..input.len()));
    let (own, number) = (unit_at(input, at), NUMBERS.choose(random).expect("it is not empty"));
    match random.random_range(0..20) {
        0..3 => (own, number.to_string().into()),
        3..5 => (own, VALUES.choose(random).expect("it is not empty").as_bytes().into()),
        5..7 => (at..input.len().min(at + 8), number.to_be_bytes().into()),
        7..10 => {
            // The other unit starts with the same byte, so it probably is of the same kind.
            let similar = memchr::memchr(input[at], &input[elsewhere..]).unwrap_or(0);
            (own, input[unit_at(input, elsewhere + similar)].into())
        }
        10..12 => {
            // Encodings change around powers of two. The byte before the unit may be the separator of a list.
            let count = (1 << random.random_range(1..10)) - random.random_range(0..3);
            let own = own.start.saturating_sub(random.random_range(0..2))..own.end;
            (own.clone(), input[own].repeat(count))
        }
        12 => {
            // A name keeps its meaning only if all its uses change.
            let word = String::from_utf8_lossy(&input[own]);
            (
                0..input.len(),
                String::from_utf8_lossy(input).replace(&*word, &format!("{word}\u{20ac}")).into(),
            )
        }
        13..16 => mutated(input, own),
        _ => {
            // Short parts, such as the data after a long schema, get their share.
            let part = *Vec::from_iter(crate::parts(input)).choose(random).expect("every input has a part");
            let start = part.as_ptr().addr() - input.as_ptr().addr();
            mutated(input, start..start + part.len())
        }
    }
}

fn mutated(input: &[u8], range: Range<usize>) -> (Range<usize>, Vec<u8>) {
    let mut bytes = [&input[range.clone()], &[0; 40]].concat();
    let size = fuzzer_mutate(&mut bytes, range.len(), range.len() + 40);
    bytes.truncate(size);
    (range, bytes)
}

/// Returns the word around a position, the brackets or the line that start there, or else the single byte.
fn unit_at(input: &[u8], at: usize) -> Range<usize> {
    let is_word = |byte: &&u8| byte.is_ascii_alphanumeric() || b"_.-".contains(byte);
    let rest = input[at + 1..].iter();
    match &input[at] {
        b'\n' => at..at + 1 + rest.take_while(|byte| **byte != b'\n').count(),
        b'{' | b'[' | b'(' => {
            let mut depth = 1;
            let inner = rest.take_while(|byte| {
                depth += i32::from(b"{[(".contains(byte)) - i32::from(b"}])".contains(byte));
                depth > 0
            });
            at..input.len().min(at + inner.count() + 2)
        }
        byte if is_word(&byte) => {
            at - input[..at].iter().rev().take_while(is_word).count()
                ..at + 1 + rest.take_while(is_word).count()
        }
        _ => at..at + 1,
    }
}
