//! Search for the delimiters of records and their fields.

/// Returns the position of the first delimiter.
pub(crate) fn find(bytes: &[u8], delimiter: &[u8]) -> Option<usize> {
    match delimiter {
        [one] => memchr::memchr(*one, bytes),
        many => memchr::memmem::find(bytes, many),
    }
}
