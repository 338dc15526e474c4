//! Mapping of group ids to partitions of `__consumer_offsets`.

use kr_wire::ids::PartitionId;

/// Returns the `__consumer_offsets` partition whose leader coordinates `group_id`.
///
/// Computed as the absolute value of Java's `String.hashCode`, modulo the partition count. As in Kafka's `Utils.abs`,
/// the absolute value of the smallest integer is 0. If `partitions` is less than 1, the result is partition 0.
pub fn partition_for(group_id: &str, partitions: i32) -> PartitionId {
    let hash = java_hash(group_id);
    let magnitude = if hash == i32::MIN { 0 } else { hash.abs() };
    PartitionId(magnitude % partitions.max(1))
}

/// Returns Java's `String.hashCode`.
pub fn java_hash(text: &str) -> i32 {
    text.encode_utf16().fold(0i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partition_follows_java_string_hash() {
        // "abc".hashCode() is 96354.
        assert_eq!(partition_for("abc", 50), PartitionId(96354 % 50));
        assert_eq!(partition_for("", 50), PartitionId(0));
        // Characters outside the basic multilingual plane count as two surrogates.
        assert_eq!(partition_for("\u{1F600}", 1 << 30), PartitionId(0xD83D * 31 + 0xDE00));
    }

    #[test]
    fn partition_of_smallest_hash_is_zero() {
        // A well-known string whose hashCode is Integer.MIN_VALUE.
        assert_eq!(partition_for("polygenelubricants", 50), PartitionId(0));
    }
}
