//! Tests the warnings of `kr copy` about records that it leaves out.

use super::{Clusters, User, text};

impl Clusters {
    fn only_old(options: &str) -> Self {
        let clusters = Self(User::new());
        clusters.done(&format!("dev up -d -n 1 --port 0 --name old {options}"));
        clusters
    }

    /// Returns the warnings of a command that succeeds.
    #[track_caller]
    fn warnings_of(&self, line: &str) -> String {
        let output = self.kr(line);
        let message = text(&output.stderr);
        assert!(output.status.success(), "{line}: {message}");
        message.lines().filter(|line| line.starts_with("warning")).collect()
    }
}

#[test]
fn repeated_tail_warns_only_if_it_skips_new_records() {
    let clusters = Clusters::only_old("");
    clusters.done("topic create orders -p 1");
    for (values, expected) in [(0..10, ""), (10..12, ""), (12..20, "skips offsets 12 to 17 of orders-0")] {
        clusters.produce("orders", values);
        for target in ["--as newest", "--to-archive newest.kra"] {
            let warnings = clusters.warnings_of(&format!("copy orders {target} --tail 2"));
            assert!(warnings.contains(expected), "{target}: {warnings}");
            assert_eq!(warnings.is_empty(), expected.is_empty(), "{target}: {warnings}");
        }
    }
}
