//! Ids of the numbered checks. Scripts depend on the numbers, so a number never changes its meaning.

use std::fmt;

kr_text::named_enum! {
    /// Id of a check. `kr doctor --list` shows them in this order.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum CheckId {
        Offline = "P01",
        UnderMinIsr = "P02",
        AtMinIsr = "P03",
        UnderReplicated = "P04",
        SingleReplica = "P05",
        ReplicasBelowMinIsr = "P06",
        ReplicasAtMinIsr = "P07",
        MinIsrOfOne = "P08",
        SingleRack = "P09",
        LeadersNotPreferred = "P10",
        LeaderSkew = "P11",
        ReplicaSkew = "P12",
        ReplicasOnUnknownBroker = "P13",
        UnevenReplicas = "P14",
        TopicSkew = "P15",

        FencedBroker = "B01",
        UnreachableBroker = "B02",
        FailedDisk = "B03",
        FullDisk = "B04",
        FillingDisk = "B05",
        MixedFeatures = "B06",
        MissingRacks = "B07",
        OutdatedFeature = "B08",
        ExpiringCertificate = "B09",
        SlowBroker = "B10",

        UncleanElectionEnabled = "S01",
        AutoCreation = "S02",
        SingleReplicaByDefault = "S03",
        DifferentSettings = "S04",
        SingleInternalReplica = "S05",
        OffsetsNotCompacted = "S06",
        NoOffsetsTopic = "S07",

        LostQuorum = "Q01",
        VoterBehind = "Q02",
        ObserverBehind = "Q03",
        EvenVoters = "Q04",
        SingleVoter = "Q05",
        ClockSkew = "Q06",
        ZooKeeper = "Q07",
        SplitQuorum = "Q08",
        VoterDiskLost = "Q09",
        LostZooKeeper = "Q10",

        Reassigning = "A01",
        StaleThrottle = "A02",
        StalledReassignment = "A03",
        Rebalancing = "A04",
        StuckRebalance = "A05",
        HangingTransaction = "A06",
        IdleTransaction = "A07",
        ThrottledMove = "A08",

        StuckGroup = "G01",
        SlowGroup = "G02",
        StoppedGroup = "G03",
        RebalanceLoop = "G04",
        ExpiringRecords = "G05",
        LostRecords = "G06",
        BlockedGroup = "G07",
        AbandonedTopic = "G08",
        LateGroup = "G09",
        MissingGroup = "G10",

        FailedConnector = "C01",
        UnassignedConnector = "C02",
        ForeignWorkers = "C03",
    }
    /// Returns the number in output: the letter of a category and two digits.
    pub fn name;
}

impl fmt::Display for CheckId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
