//! Kinds of consequences. Each has a case in `cli/tests/dev/findings/cases.txt`.

kr_text::named_enum! {
    /// Thing that a change loses.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Loss {
        /// The change deletes, resets or replaces what it names.
        Requested = "deletes-or-resets",
        /// Records are deleted or replaced.
        Records = "loses-records",
        /// A group misses records, although the command does not ask for that.
        UnreadRecords = "loses-unread-records",
        /// A group skips records, which is the purpose of the command. This is stated without a warning.
        RequestedSkip = "skips-records",
        /// Groups process records again, or records that are not real.
        UnwantedRecords = "delivers-unwanted-records",
        /// Keys move to other partitions, where their old values do not follow.
        KeyPlacement = "moves-keys",
        /// An application loses its state.
        ApplicationState = "loses-application-state",
        /// Clients or brokers stop working.
        Availability = "stops-clients",
        /// Partitions tolerate fewer failures.
        FaultTolerance = "loses-fault-tolerance",
        /// Principals lose access.
        Access = "takes-access",
        /// Principals gain access.
        Protection = "opens-access",
        /// An undo cannot restore the earlier state.
        Undo = "loses-undo",
        /// The change reaches something that the command does not name.
        SideEffect = "side-effect",
        /// A loss cannot be ruled out, because data could not be read.
        Unchecked = "unchecked",
    }

    /// Returns the id in JSON documents.
    pub fn id;
}
