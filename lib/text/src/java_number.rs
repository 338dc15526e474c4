//! Floating-point numbers as Java prints them, in configs, quotas and records.

use std::fmt;

/// Formats a number like `Double.toString` and `Float.toString`.
pub fn java_number<T: Copy + Into<f64> + fmt::Debug + fmt::UpperExp>(number: T) -> String {
    let magnitude = number.into().abs();
    if magnitude == 0.0 || (1e-3..1e7).contains(&magnitude) {
        return format!("{number:?}");
    }
    let text = format!("{number:E}").replace("inf", "Infinity");
    if text.contains('.') { text } else { text.replace('E', ".0E") }
}
