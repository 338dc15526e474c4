//! Reads the stack trace of a failed task, which is all that a worker reports about the failure.

use kr_text::shorten::shorten;

/// Number of characters that a summary keeps of the cause of a failure.
const CAUSE_CHARS_MAX: usize = 300;

/// Returns the first line of each exception, from the innermost to the outermost.
fn exceptions(trace: &str) -> impl Iterator<Item = &str> {
    let causes = trace.lines().rev().filter_map(|line| line.strip_prefix("Caused by: "));
    causes.chain(trace.lines().next()).map(str::trim)
}

fn is_network_error(exception: &str) -> bool {
    exception.starts_with("java.net.") || exception.starts_with("javax.net.")
}

fn without_package(exception: &str) -> &str {
    let class = exception.split(':').next().unwrap_or_default();
    let package_len = if class.contains(' ') { 0 } else { class.rfind('.').map_or(0, |dot| dot + 1) };
    &exception[package_len..]
}

/// Returns the first line of the innermost exception, without its package. The outer ones mostly say that the task has ended.
pub(crate) fn root_cause(trace: &str) -> String {
    let mut exceptions = exceptions(trace);
    let innermost = exceptions.next().unwrap_or_default();

    // Java's network errors lack the address, which the driver around them adds.
    let cause = match exceptions.next() {
        Some(outer) if is_network_error(innermost) => {
            format!("{}, in {}", without_package(innermost), without_package(outer))
        }
        _ => without_package(innermost).to_owned(),
    };
    shorten(&cause, CAUSE_CHARS_MAX)
}

/// Returns true if a converter has rejected a record. It also fails without its schema registry, but the record is good then.
pub(crate) fn is_failed_conversion(trace: &str) -> bool {
    let is_in_converter = trace.contains(".toConnectData(") || trace.contains(".toConnectHeader(");
    is_in_converter
        && !exceptions(trace).any(|exception| is_network_error(exception) || is_registry_failure(exception))
}

/// Returns true for an error of a schema registry, unless the record names a schema that does not exist.
fn is_registry_failure(exception: &str) -> bool {
    exception.contains("RestClientException") && !exception.contains("error code: 40403")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cause_is_the_innermost_exception() {
        let nested = "org.apache.kafka.connect.errors.ConnectException: Tolerance exceeded\n\tat a.B.c(B.java:1)\n\
            Caused by: a.Outer: x\nCaused by: java.nio.file.NoSuchFileException: /data/out.txt\n\t... 9 more\n";
        assert_eq!(root_cause(nested), "NoSuchFileException: /data/out.txt");
        assert_eq!(root_cause("java.lang.NullPointerException\n\tat a"), "NullPointerException");
        assert_eq!(root_cause("It has failed. See the log"), "It has failed. See the log");
    }

    #[test]
    fn network_error_gets_the_address_from_its_driver() {
        let trace = "a.Ended\nCaused by: a.SqlException: db:5432\nCaused by: java.net.ConnectException: Connection refused";
        assert_eq!(root_cause(trace), "ConnectException: Connection refused, in SqlException: db:5432");
    }

    #[test]
    fn record_is_not_blamed_for_a_failed_registry() {
        for (cause, is_blamed) in [
            ("a.SerializationException: Unknown magic byte!", true),
            ("a.RestClientException: Schema 7 not found; error code: 40403", true),
            ("a.RestClientException: Unauthorized; error code: 401", false),
            ("java.net.ConnectException: Connection refused", false),
        ] {
            let trace = format!(
                "a.DataException\n\tat a.Converter.toConnectData(Converter.java:1)\nCaused by: {cause}"
            );
            assert_eq!(is_failed_conversion(&trace), is_blamed, "{cause}");
        }
        assert!(!is_failed_conversion("a.DataException\n\tat a.Task.put(Task.java:1)"));
    }
}
