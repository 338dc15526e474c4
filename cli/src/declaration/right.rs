//! Rights that a command can declare.

kr_text::named_enum! {
    /// Operation on a resource, as an ACL allows it.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Right {
        AlterCluster = "Alter on the cluster",
        AlterClusterConfigs = "AlterConfigs on the cluster",
        DescribeCluster = "Describe on the cluster",
        DescribeClusterConfigs = "DescribeConfigs on the cluster",
        AlterGroupConfigs = "AlterConfigs on the group",
        DeleteGroup = "Delete on the group",
        DescribeGroup = "Describe on the group",
        ReadGroup = "Read on the group",
        AlterTopic = "Alter on the topic",
        AlterTopicConfigs = "AlterConfigs on the topic",
        CreateTopic = "Create on the topic",
        DeleteTopic = "Delete on the topic",
        DescribeTopic = "Describe on the topic",
        DescribeTopicConfigs = "DescribeConfigs on the topic",
        ReadTopic = "Read on the topic",
        WriteTopic = "Write on the topic",
        WriteTransactionalId = "Write on the transactional id",
    }

    /// Returns the right as the message of a denial names it.
    pub fn name;
}
