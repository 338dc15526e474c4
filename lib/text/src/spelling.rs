//! Search for the name that a user probably meant to type.

/// Minimum similarity of a suggestion, from 0 (nothing in common) to 1 (equal).
const MIN_SIMILARITY: f64 = 0.6;

/// Returns the known name that is most similar to this one, or `None` if no name is similar enough.
pub fn nearest<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let likeness = |known: &str| {
        let own = name.to_lowercase();
        let other = known.to_lowercase();
        strsim::normalized_damerau_levenshtein(&own, &other)
    };
    let scored = known.filter(|known| *known != name).map(|known| (likeness(known), known));
    let best = scored.max_by(|(a, a_name), (b, b_name)| a.total_cmp(b).then_with(|| b_name.cmp(a_name)))?;
    (best.0 >= MIN_SIMILARITY).then_some(best.1)
}

/// Returns the number of typing errors between two words.
pub fn distance(one: &str, other: &str) -> usize {
    strsim::damerau_levenshtein(one, other)
}

/// Returns true if a word is a known name with one typing error, or the start of it. Short words that differ in one letter,
/// such as `seek` and `peek`, are different words.
pub fn is_typo(word: &str, known: &str) -> bool {
    let word = word.to_lowercase();
    let is_other_word = word.len() < 5 && strsim::hamming(&word, known) == Ok(1)
        || word.chars().next() != known.chars().next();
    word.len() >= 4 && known.starts_with(&word)
        || strsim::damerau_levenshtein(&word, known) <= 1 && !is_other_word
}

/// Returns true if a name differs from another one only in case, in separators or by one typing error. Another number or
/// short word tells variants apart, as in `billing-v2` and `billing-eu`, and is no slip.
pub fn resembles(name: &str, other: &str) -> bool {
    const VARIANT_LENGTH_MAX: usize = 3;
    let lower = [name, other].map(str::to_lowercase);
    let [words, other_words] = lower.each_ref().map(|text| {
        Vec::from_iter(text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()))
    });
    let is_other_word = |(one, other): (&&str, &&str)| {
        one.len() <= VARIANT_LENGTH_MAX && strsim::hamming(one, other) == Ok(1)
    };
    let is_variant = name.matches(char::is_numeric).ne(other.matches(char::is_numeric))
        || words.len() != other_words.len()
        || words.iter().zip(&other_words).any(is_other_word);

    match distance(&words.concat(), &other_words.concat()) {
        0 => name != other,
        errors => errors == 1 && !is_variant,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slip_resembles_a_name_and_a_variant_does_not() {
        for name in ["biling-v1", "bililng-v1", "Billing-v1", "billing_v1", "billingv1", "billing-v1 "] {
            assert!(resembles(name, "billing-v1"), "{name}");
        }
        for (name, other) in [("orders-aip", "orders-api"), ("shop-ap", "shop-app"), ("MIN_IRS", "MIN_ISR")] {
            assert!(resembles(name, other), "{name}");
        }
        for (name, other) in [
            ("billing-a", "billing"),
            ("billing-v2", "billing-v1"),
            ("billing2", "billing"),
            ("billing-eu", "billing-es"),
            ("billing-api", "billing-app"),
            ("billing-test", "billing"),
            ("billing", "billing"),
        ] {
            assert!(!resembles(name, other), "{name}");
        }
    }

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

    #[test]
    fn other_word_is_not_a_typo() {
        for (word, known) in [("lst", "list"), ("tpoic", "topic"), ("topik", "topic"), ("desc", "describe")] {
            assert!(is_typo(word, known), "{word}");
        }
        for (word, known) in [("seek", "peek"), ("restart", "start"), ("log", "lag"), ("reset", "resend")] {
            assert!(!is_typo(word, known), "{word}");
        }
    }
}
