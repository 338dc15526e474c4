//! Search for the name that a user probably meant to type.

/// Minimum similarity of a suggestion, from 0 (nothing in common) to 1 (equal).
const MIN_SIMILARITY: f64 = 0.6;

/// Returns the known name that is most similar to this one, or `None` if no name is similar enough.
pub fn nearest<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let likeness = |known: &str| {
        let (own, other) = (name.to_lowercase(), known.to_lowercase());
        strsim::normalized_damerau_levenshtein(&own, &other)
    };
    let scored = known.filter(|known| *known != name).map(|known| (likeness(known), known));
    let best = scored.max_by(|(a, a_name), (b, b_name)| a.total_cmp(b).then_with(|| b_name.cmp(a_name)))?;
    (best.0 >= MIN_SIMILARITY).then_some(best.1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_similar_names_are_suggested() {
        let known = ["orders", "orders-dlq", "payments", "__consumer_offsets"];
        for (typed, proposed) in [
            ("ordesr", Some("orders")),
            ("Orders", Some("orders")),
            ("order-dlq", Some("orders-dlq")),
            ("paymnets", Some("payments")),
            ("clicks", None),
            ("", None),
        ] {
            assert_eq!(nearest(typed, known.into_iter()), proposed, "{typed}");
        }
    }
}
