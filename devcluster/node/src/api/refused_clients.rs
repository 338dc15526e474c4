//! Log messages about clients that use unsupported features. Each message is written once per client, not once per
//! request.

use std::collections::BTreeSet;

/// Maximum number of messages that are remembered. Beyond that, all are forgotten.
const MAX_CLIENTS: usize = 1000;

/// Messages that were logged for each client.
#[derive(Debug, Default)]
pub(crate) struct RefusedClients {
    told: BTreeSet<(String, String)>,
}

impl RefusedClients {
    /// Returns true if this message was not logged for this client before.
    pub(crate) fn is_first_time(&mut self, client: &str, what: &str) -> bool {
        if self.told.len() >= MAX_CLIENTS {
            self.told.clear();
        }
        self.told.insert((client.to_owned(), what.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn client_is_reported_once_per_unsupported_request() {
        let mut refused = RefusedClients::default();
        assert!(refused.is_first_time("a", "transactions"));
        assert!(!refused.is_first_time("a", "transactions"));
        assert!(refused.is_first_time("a", "share groups"));
        assert!(refused.is_first_time("b", "transactions"));
        for n in 0..5 * MAX_CLIENTS {
            refused.is_first_time(&n.to_string(), "transactions");
            assert!(refused.told.len() <= MAX_CLIENTS);
        }
    }
}
