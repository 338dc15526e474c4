//! Filter language with two kinds of terms: words, and comparisons of a field.
//!
//! ```text
//! filter = term { term }              all terms must hold; "and" between them is allowed
//! term   = [ "!" ] ( word | field op value )
//! op     = "=" | "!=" | "<" | "<=" | ">" | ">=" | "~"
//! ```
//!
//! A word matches any text of a row and names such as `orders-7`, ignoring case. `=`, `<` and similar operators compare numbers if both sides are
//! numbers, otherwise text. The value can be another field: `isr<rf`. `~` searches a text for one or more parts:
//! `topic~orders|pay`. For lists of nodes, it checks whether they contain a node: `isr~3`. Sizes and durations may have
//! units: `size>1.5MB`, `since<1m22s`. Unknown values match nothing.

use std::cmp::Ordering;
use std::sync::Arc;

use kr_monitor::state::ClusterState;

use super::measure::Measure;
use super::partitions::split_name;
use super::{Column, Field, Numbers, RowId};

/// Parsed filter with its original text.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Filter {
    text: String,
    terms: Vec<Term>,
}

#[derive(Clone, Debug, PartialEq)]
struct Term {
    is_negated: bool,
    what: Condition,
}

#[derive(Clone, Debug, PartialEq)]
enum Condition {
    Word(String),
    Compare { field: &'static str, op: Comparison, value: Operand },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Comparison {
    Equal,
    Unequal,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Contains,
}

#[derive(Clone, Debug, PartialEq)]
enum Operand {
    Number(f64),
    Text(String),
    Field(&'static str),
}

/// Longest operators first, so that `<=` is not parsed as `<`.
const OPS: [(&str, Comparison); 7] = [
    ("!=", Comparison::Unequal),
    ("<=", Comparison::LessOrEqual),
    (">=", Comparison::GreaterOrEqual),
    ("=", Comparison::Equal),
    ("<", Comparison::Less),
    (">", Comparison::Greater),
    ("~", Comparison::Contains),
];

impl Filter {
    /// Parses a filter for these columns. The error is a message for the user.
    pub fn parse(text: &str, columns: &'static [Column]) -> Result<Self, String> {
        let text = with_units(&remove_blanks(text), columns);
        let mut words = text.split_whitespace().filter(|word| *word != "and").peekable();
        let mut terms = Vec::new();
        while let Some(word) = words.next() {
            // The name of a broker is one word.
            let id = words.next_if(|id| word.eq_ignore_ascii_case("broker") && id.parse::<u32>().is_ok());
            terms.push(Term::parse(
                &id.map_or_else(|| word.to_owned(), |id| format!("{word} {id}")),
                columns,
            )?);
        }
        Ok(Self { text, terms })
    }

    /// Returns the text as typed.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns true if the filter matches everything.
    pub fn is_empty(&self) -> bool {
        self.terms.is_empty()
    }

    /// Returns true if a term compares the column with this id.
    pub fn compares(&self, id: &str) -> bool {
        self.terms.iter().any(|term| matches!(term.what, Condition::Compare { field, .. } if field == id))
    }

    /// Returns true if every row that matches this filter also matches `before`.
    pub fn narrows(&self, before: &Self) -> bool {
        let is_in = |(now, old): (&Term, &Term)| {
            now == old
                || match (&now.what, &old.what) {
                    (Condition::Word(now_word), Condition::Word(word)) => {
                        !now.is_negated && !old.is_negated && now_word.contains(word)
                    }
                    _ => false,
                }
        };
        self.terms.len() >= before.terms.len() && self.terms.iter().zip(&before.terms).all(is_in)
    }

    /// Returns the matching rows in their order.
    pub fn select(
        &self,
        cluster: &ClusterState,
        rows: &Arc<Vec<RowId>>,
        columns: &'static [Column],
    ) -> Arc<Vec<RowId>> {
        if self.is_empty() {
            return Arc::clone(rows);
        }
        let mut found = Arc::clone(rows);
        for term in &self.terms {
            found = Arc::new(PreparedTerm::of(term, cluster, columns).select(cluster, &found));
        }
        found
    }
}

/// Removes blanks around operators: `part > 3` becomes `part>3`.
fn remove_blanks(text: &str) -> String {
    let is_sign = |c: char| matches!(c, '=' | '<' | '>' | '~');
    let mut joined = String::with_capacity(text.len());
    for word in text.split_whitespace() {
        // `<MIN` and `!URP` start a new term.
        let is_bare = word.chars().all(|c| is_sign(c) || c == '!');
        let goes_on = joined.ends_with(is_sign) && !joined.is_empty();
        if !joined.is_empty() && !goes_on && !is_bare {
            joined.push(' ');
        }
        joined.push_str(word);
    }
    joined
}

/// Removes blanks within values with units, because the screen prints them that way: `size>4.1 MB` becomes
/// `size>4.1MB`, and `since>1m 22s` becomes `since>1m22s`.
fn with_units(text: &str, columns: &'static [Column]) -> String {
    let goes_on = |before: &str, word: &str| {
        let (name, _, value) = split(before)?;
        let measure = columns.iter().find(|column| column.is_called(name))?.measure;
        // The word continues the value if a number follows a unit, or a unit a number.
        let is_number = |c: Option<char>| c.is_some_and(|c| c.is_ascii_digit());
        let is_piece = is_number(value.chars().last()) != is_number(word.chars().next());
        (is_piece && matches!(measure, Measure::Bytes | Measure::Seconds))
            .then(|| measure.read(&format!("{value}{word}")))
            .flatten()
    };
    let mut words: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match words.last_mut().filter(|before| goes_on(before, word).is_some()) {
            Some(before) => before.push_str(word),
            None => words.push(word.to_owned()),
        }
    }
    words.join(" ")
}

/// Splits a comparison into field, operator and value; `None` for a word.
fn split(word: &str) -> Option<(&str, (&'static str, Comparison), &str)> {
    let found = OPS.iter().filter_map(|(sign, op)| word.find(sign).map(|at| (at, *sign, *op)));
    let (at, sign, op) = found.min_by_key(|(at, sign, _)| (*at, usize::MAX - sign.len()))?;
    // `<MIN` is a state, not a comparison.
    (at > 0).then(|| (&word[..at], (sign, op), &word[at + sign.len()..]))
}

impl Term {
    fn parse(word: &str, columns: &'static [Column]) -> Result<Self, String> {
        let (is_negated, word) = match word.strip_prefix('!') {
            Some(rest) => (true, rest),
            None => (false, word),
        };
        let Some((name, (sign, op), value)) = split(word) else {
            return Ok(Self { is_negated, what: Condition::Word(word.to_lowercase()) });
        };
        let column = columns.iter().find(|column| column.is_called(name)).ok_or_else(|| {
            let names: Vec<_> = columns.iter().map(|column| column.id).collect();
            format!("no field \"{name}\"; available: {}", names.join(" "))
        })?;
        let field = column.id;
        if value.is_empty() {
            return Err(format!("{field}{sign} needs a value"));
        }
        let value = match (column.measure.read(value), columns.iter().find(|column| column.is_called(value)))
        {
            (Some(number), _) if op != Comparison::Contains => Operand::Number(number),
            (_, Some(column)) if op != Comparison::Contains => Operand::Field(column.id),
            // Right-aligned columns contain numbers, which never equal a text.
            _ if column.is_right && op != Comparison::Contains => {
                return Err(format!("{field}{sign} needs {}: \"{value}\" is none", column.measure.hint()));
            }
            _ => Operand::Text(value.to_lowercase()),
        };
        Ok(Self { is_negated, what: Condition::Compare { field, op, value } })
    }
}

/// Term prepared for many rows: everything that does not depend on the row is computed once.
struct PreparedTerm<'a> {
    is_negated: bool,
    what: PreparedCondition<'a>,
}

enum PreparedCondition<'a> {
    /// Word, the columns that may contain it, and the test of a row's whole name.
    Word(&'a str, Vec<TextMatcher>, Option<fn(&ClusterState, RowId, &str) -> bool>),
    /// Comparison, and the rows that have a value.
    Compare {
        column: &'static Column,
        op: Comparison,
        value: PreparedOperand<'a>,
        rows_with_value: Option<Vec<RowId>>,
    },
}

enum PreparedOperand<'a> {
    Number(f64),
    /// Text as typed, and the value for which it is a synonym, or else the same text.
    Text {
        typed: &'a str,
        value: &'a str,
    },
    Column(&'static Column),
}

/// Text column with its last result, because consecutive rows often have the same text.
struct TextMatcher {
    column: &'static Column,
    last: Option<(u64, bool)>,
    /// Results for all texts by [`Column::order`], if the column can search them at once.
    found: Option<Vec<bool>>,
}

impl<'a> PreparedTerm<'a> {
    /// Prepares a term for matching many rows: resolves its columns and synonyms, and precomputes results if possible.
    fn of(term: &'a Term, cluster: &ClusterState, columns: &'static [Column]) -> Self {
        let column = |id: &str| {
            columns.iter().find(|column| column.id == id).expect("the parser has checked the column")
        };

        let what = match &term.what {
            Condition::Word(word) => {
                let has_name = columns.iter().find_map(|column| column.has_name);
                PreparedCondition::Word(word, TextMatcher::all_for(word, cluster, columns), has_name)
            }
            Condition::Compare { field, op, value } => {
                let field = column(field);
                let value = match value {
                    Operand::Number(number) => PreparedOperand::Number(*number),
                    Operand::Text(text) => {
                        let synonym = field.synonyms.iter().find(|(synonym, _)| synonym == text);
                        let value = synonym.map_or(text.as_str(), |(_, value)| *value);
                        PreparedOperand::Text { typed: text, value }
                    }
                    Operand::Field(other) => PreparedOperand::Column(column(other)),
                };
                PreparedCondition::Compare {
                    column: field,
                    op: *op,
                    value,
                    rows_with_value: field.filled.map(|find_rows| find_rows(cluster)),
                }
            }
        };
        Self { is_negated: term.is_negated, what }
    }

    fn select(&mut self, cluster: &ClusterState, rows: &[RowId]) -> Vec<RowId> {
        if let PreparedCondition::Compare { column, op, value, .. } = &self.what
            && cluster.is_counted
            && let Some(numbers) = column.numbers
        {
            let right = match value {
                PreparedOperand::Number(number) => Some(NumericOperand::Same(*number)),
                PreparedOperand::Column(other) => other.numbers.map(NumericOperand::Each),
                PreparedOperand::Text { .. } => None,
            };
            if let Some(right) = right {
                return select_by_numbers(cluster, rows, numbers, *op, right, self.is_negated);
            }
        }

        if let PreparedCondition::Word(word, texts, has_name) = &self.what
            && let [TextMatcher { column: Column { order: Some(order), .. }, found: Some(found), .. }] =
                &texts[..]
        {
            // These tables have names of partitions, which few words can be part of.
            let has_name = has_name.filter(|_| split_name(word).is_some());
            let is_found = |row: &RowId| {
                found.get(order(*row) as usize) == Some(&true)
                    || has_name.is_some_and(|has_name| has_name(cluster, *row, word))
            };
            return rows.iter().copied().filter(|row| is_found(row) != self.is_negated).collect();
        }

        rows.iter().copied().filter(|row| self.matches(cluster, *row)).collect()
    }

    fn matches(&mut self, cluster: &ClusterState, row: RowId) -> bool {
        let found = match &mut self.what {
            PreparedCondition::Word(word, texts, has_name) => {
                texts.iter_mut().any(|texts| texts.hold(word, cluster, row))
                    || has_name.is_some_and(|has_name| has_name(cluster, row, word))
            }
            PreparedCondition::Compare { rows_with_value: Some(rows), .. }
                if rows.binary_search(&row).is_err() =>
            {
                false
            }
            PreparedCondition::Compare { column, op, value, .. } => {
                let left = (column.value)(cluster, row);
                match value {
                    PreparedOperand::Number(number) => compare_number(&left, *op, *number),
                    PreparedOperand::Text { typed, value } => {
                        let label = column.searched_label(cluster, row);
                        let by_label = label.and_then(|label| compare_label(&label, *op, typed));
                        by_label.unwrap_or_else(|| compare_text(&left, *op, value))
                    }
                    PreparedOperand::Column(other) => compare(&left, *op, &(other.value)(cluster, row)),
                }
            }
        };
        found != self.is_negated
    }
}

/// Right side of a numeric comparison.
enum NumericOperand {
    Same(f64),
    Each(Numbers),
}

/// Compares the numbers of many rows at once, which is several times faster than one row at a time.
fn select_by_numbers(
    cluster: &ClusterState,
    rows: &[RowId],
    numbers: Numbers,
    op: Comparison,
    right: NumericOperand,
    is_negated: bool,
) -> Vec<RowId> {
    /// Number of rows whose values fit into the L1 cache.
    const CHUNK_ROWS: usize = 1024;
    let mut lefts = Vec::with_capacity(CHUNK_ROWS);
    let mut rights = Vec::with_capacity(CHUNK_ROWS);
    let mut found = Vec::new();

    for some in rows.chunks(CHUNK_ROWS) {
        lefts.clear();
        numbers(cluster, some, &mut lefts);
        match right {
            NumericOperand::Same(number) => rights.resize(some.len(), number),
            NumericOperand::Each(numbers) => {
                rights.clear();
                numbers(cluster, some, &mut rights);
            }
        }

        let are_wanted = lefts.iter().zip(&rights).map(|(left, right)| op.holds(*left, *right) != is_negated);
        found.extend(some.iter().zip(are_wanted).filter(|(_, is_wanted)| *is_wanted).map(|(row, _)| *row));
    }
    found
}

impl Comparison {
    /// Returns true if the comparison holds. NaN stands for an unknown value and never matches.
    fn holds(self, left: f64, right: f64) -> bool {
        match self {
            Self::Equal => left == right,
            Self::Unequal => left.partial_cmp(&right).is_some_and(Ordering::is_ne),
            Self::Less => left < right,
            Self::LessOrEqual => left <= right,
            Self::Greater => left > right,
            Self::GreaterOrEqual => left >= right,
            Self::Contains => false,
        }
    }
}

impl TextMatcher {
    /// Returns a matcher for each column that may contain the word.
    fn all_for(word: &str, cluster: &ClusterState, columns: &'static [Column]) -> Vec<Self> {
        let mut matchers = Vec::new();
        for column in columns {
            let is_numeric = column.is_right;
            // Some columns have a fixed set of words.
            let has_word = |words: &[&str]| words.iter().any(|known| contains_word(column, known, word));
            if is_numeric || !column.words.is_none_or(has_word) {
                continue;
            }

            // Searching all texts at once requires a settled snapshot.
            let search = if cluster.is_counted { column.search } else { None };
            matchers.push(Self { column, last: None, found: search.map(|search| search(cluster, word)) });
        }
        matchers
    }

    fn hold(&mut self, word: &str, cluster: &ClusterState, row: RowId) -> bool {
        let order = self.column.order.map(|order| order(row));
        if let (Some(found), Some(order)) = (&self.found, order) {
            return found.get(order as usize).copied().unwrap_or(false);
        }
        if let (Some((last, found)), Some(order)) = (self.last, order)
            && last == order
        {
            return found;
        }

        let column = self.column;
        let found = column.searched_label(cluster, row).is_some_and(|label| contains(&label, word))
            || (column.value)(cluster, row).text().is_some_and(|text| contains_word(column, text, word));
        self.last = order.map(|order| (order, found));
        found
    }
}

/// Returns true if the word occurs in the text, or in one of its synonyms.
fn contains_word(column: &Column, text: &str, word: &str) -> bool {
    let has_word =
        |(synonym, value): &(&str, &str)| contains(synonym, word) && value.eq_ignore_ascii_case(text);
    contains(text, word) || column.synonyms.iter().any(has_word)
}

fn compare(left: &Field<'_>, op: Comparison, right: &Field<'_>) -> bool {
    match (right.number(), right.text()) {
        (Some(number), _) => compare_number(left, op, number),
        (None, Some(text)) => compare_text(left, op, &text.to_lowercase()),
        _ => false,
    }
}

fn compare_number(left: &Field<'_>, op: Comparison, right: f64) -> bool {
    let Some(left) = left.number() else {
        // The name may consist of digits only: `topic=42`.
        return matches!(left, Field::Text(_)) && compare_text(left, op, &right.to_string());
    };
    op.holds(left, right)
}

fn compare_text(left: &Field<'_>, op: Comparison, right: &str) -> bool {
    match left {
        Field::Nodes(nodes) => match op {
            Comparison::Contains => right
                .split('|')
                .filter_map(|id| id.parse().ok())
                .any(|id: i32| nodes.iter().any(|n| n.0 == id)),
            Comparison::Equal | Comparison::Unequal => {
                let listed: Vec<String> = nodes.iter().map(ToString::to_string).collect();
                (listed.join(",") == right) == (op == Comparison::Equal)
            }
            _ => false,
        },
        Field::Text(_) | Field::Ranked(..) => compare_words(left.text().unwrap_or_default(), op, right),
        Field::Number(_) | Field::AtLeast(_) if op == Comparison::Contains => {
            right.split('|').any(|part| Some(left.number().unwrap_or(f64::NAN)) == part.parse().ok())
        }
        _ => false,
    }
}

/// Returns the result of a comparison that names the label on the screen, or `None` if the value decides.
fn compare_label(label: &str, op: Comparison, typed: &str) -> Option<bool> {
    let word = label.trim_end_matches(" !");
    match op {
        Comparison::Equal | Comparison::Contains if compare_words(word, op, typed) => Some(true),
        Comparison::Unequal if word.eq_ignore_ascii_case(typed) => Some(false),
        _ => None,
    }
}

fn compare_words(text: &str, op: Comparison, right: &str) -> bool {
    match op {
        Comparison::Contains => right.split('|').any(|part| contains(text, part)),
        Comparison::Equal => text.to_lowercase() == right,
        Comparison::Unequal => text.to_lowercase() != right,
        Comparison::Less => text.to_lowercase().as_str() < right,
        Comparison::LessOrEqual => text.to_lowercase().as_str() <= right,
        Comparison::Greater => text.to_lowercase().as_str() > right,
        Comparison::GreaterOrEqual => text.to_lowercase().as_str() >= right,
    }
}

/// Returns true if `text` contains `part`, which must be in lower case.
fn contains(text: &str, part: &str) -> bool {
    if !text.is_ascii() || !part.is_ascii() {
        return text.to_lowercase().contains(part);
    }

    let text = text.as_bytes();
    let part = part.as_bytes();
    let Some((first, rest)) = part.split_first() else { return true };
    let Some(last) = text.len().checked_sub(part.len()) else { return false };
    // Compare the first letter separately, because it rarely matches.
    (0..=last).any(|at| {
        text[at].eq_ignore_ascii_case(first) && text[at + 1..=at + rest.len()].eq_ignore_ascii_case(rest)
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use kr_wire::ids::NodeId;

    use super::*;

    const COLUMNS: &[Column] = &[
        Column::text("topic", "TOPIC", 10, |_, row| {
            Field::Text(if row.0 == 0 { "Orders.eu".into() } else { "pay".into() })
        }),
        Column::number("part", "PART", 4, |_, row| Field::Number(row.0 as i64)),
        Column::text("isr", "ISR", 8, |_, row| {
            Field::Nodes(if row.0 == 0 { const { &[NodeId(1), NodeId(3)] } } else { const { &[NodeId(2)] } })
        }),
        Column::number("rf", "RF", 2, |_, _| Field::Number(2)),
        Column::number("behind", "BEHIND", 2, |_, _| Field::Missing("?")),
        Column::number("size", "SIZE", 2, |_, row| Field::Bytes(row.0 * 2_000)).measured(Measure::Bytes),
        Column::number("since", "SINCE", 2, |_, row| Field::Span(Duration::from_secs(60 + row.0 * 60)))
            .measured(Measure::Seconds),
    ];

    fn found(text: &str) -> Vec<u64> {
        let filter = Filter::parse(text, COLUMNS).unwrap();
        let rows = Arc::new(vec![RowId(0), RowId(1)]);
        filter.select(&ClusterState::default(), &rows, COLUMNS).iter().map(|row| row.0).collect()
    }

    #[test]
    fn word_matches_any_text_of_a_row() {
        assert_eq!(found("orders"), [0]);
        assert_eq!(found("!orders"), [1]);
        assert_eq!(found(""), [0, 1]);
    }

    #[test]
    fn fields_compare_with_numbers_texts_and_fields() {
        assert_eq!(found("isr<rf"), [1]);
        assert_eq!(found("part>=1"), [1]);
        assert_eq!(found("topic=PAY"), [1]);
        assert_eq!(found("topic~orders|pay and part!=1"), [0]);
        assert_eq!(found("isr~3"), [0]);
        assert_eq!(found("isr=1,3"), [0]);
    }

    #[test]
    fn blanks_around_operators_and_column_headings_are_accepted() {
        assert_eq!(found("PART >= 1"), [1]);
        assert_eq!(found("part>= 1 and pay"), [1]);
        assert_eq!(found("isr < RF"), [1]);
        assert_eq!(Filter::parse(" part > 3  a ", COLUMNS).unwrap().text(), "part>3 a");
    }

    #[test]
    fn displayed_sizes_and_durations_are_accepted() {
        assert_eq!(found("size>1kb"), [1]);
        assert_eq!(found("size < 1.9 KiB"), [0]);
        assert_eq!(found("since>1m 22s pay"), [1]);
        assert_eq!(found("since<5m"), [0, 1]);
        assert_eq!(found("since<5m orders"), [0]);
        let refused = |text| Filter::parse(text, COLUMNS).unwrap_err();
        assert_eq!(refused("since>1kb"), "since> needs a time such as 30, 45s or 1m22s: \"1kb\" is none");
        assert_eq!(refused("part=x"), "part= needs a number: \"x\" is none");
    }

    #[test]
    fn stricter_filter_narrows_the_previous_one() {
        let narrows = |now: &str, before: &str| {
            let read = |text| Filter::parse(text, COLUMNS).unwrap();
            read(now).narrows(&read(before))
        };
        assert!(narrows("orders", "order") && narrows("orders rf=2", "orders") && narrows("a", ""));
        assert!(
            !narrows("!orders", "!order") && !narrows("part=11", "part=1") && !narrows("order", "orders")
        );
    }

    #[test]
    fn unknown_value_matches_nothing() {
        assert_eq!(found("behind<9"), [0_u64; 0]);
        assert_eq!(found("behind>=0"), [0_u64; 0]);
    }

    #[test]
    fn unknown_field_is_rejected_with_a_list_of_fields() {
        assert_eq!(
            Filter::parse("lag>3", COLUMNS),
            Err("no field \"lag\"; available: topic part isr rf behind size since".to_owned())
        );
        assert!(Filter::parse("part>", COLUMNS).is_err());
    }
}
