package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/segmentio/kafka-go"

	"kr.invalid/interop/steps"
)

func (c client) administration() []steps.Step {
	return []steps.Step{
		{Name: "describe-cluster", Run: func(ctx context.Context) {
			cluster := steps.Must(c.kafka.Metadata(ctx, &kafka.MetadataRequest{}))
			ids := ids(cluster.Brokers)
			steps.Equal([]int{1, 2, 3}, ids, "brokers")
			steps.Equal(true, slices.Contains(ids, cluster.Controller.ID), "controller is a broker")
			versions := steps.Must(c.kafka.ApiVersions(ctx, &kafka.ApiVersionsRequest{}))
			steps.Equal(true, len(versions.ApiKeys) > 20, "the broker reports its versions")
		}},
		{Name: "list-topics", Run: func(ctx context.Context) {
			topics := steps.Must(c.kafka.Metadata(ctx, &kafka.MetadataRequest{})).Topics
			isOrders := func(topic kafka.Topic) bool { return topic.Name == c.Orders }
			steps.Equal(true, slices.ContainsFunc(topics, isOrders), "the topic is listed")
		}},
		{Name: "describe-topics", Run: func(ctx context.Context) {
			for _, partition := range c.topic(ctx, c.Orders).Partitions {
				steps.Equal([]int{1, 2, 3}, ids(partition.Isr), "ISR")
			}
		}},
		{Name: "describe-configs", Run: func(ctx context.Context) { steps.Equal("7200000", c.retention(ctx), "retention.ms") }},
		{Name: "alter-configs", Run: func(ctx context.Context) {
			set := []kafka.IncrementalAlterConfigsRequestConfig{{Name: "retention.ms", Value: "3600000", ConfigOperation: kafka.ConfigOperationSet}}
			topic := kafka.IncrementalAlterConfigsRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: c.Orders, Configs: set}
			changed := steps.Must(c.kafka.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{Resources: []kafka.IncrementalAlterConfigsRequestResource{topic}}))
			steps.Check(changed.Resources[0].Error)
			steps.Until(ctx, "the topic has its new configuration", func() bool { return c.retention(ctx) == "3600000" })
			old := kafka.AlterConfigRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: c.Orders, Configs: []kafka.AlterConfigRequestConfig{{Name: "retention.ms", Value: "1800000"}}}
			steps.Must(c.kafka.AlterConfigs(ctx, &kafka.AlterConfigsRequest{Resources: []kafka.AlterConfigRequestResource{old}}))
			steps.Until(ctx, "the topic has its new configuration", func() bool { return c.retention(ctx) == "1800000" })
		}},
		{Name: "create-partitions", Run: func(ctx context.Context) {
			name := c.Prefix + "-growing"
			topic := kafka.TopicConfig{Topic: name, NumPartitions: 1, ReplicationFactor: 1}
			steps.Check(steps.Must(c.kafka.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{topic}})).Errors[name])
			grown := []kafka.TopicPartitionsConfig{{Name: name, Count: 4}}
			steps.Check(steps.Must(c.kafka.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{Topics: grown})).Errors[name])
			steps.Until(ctx, "the topic has 4 partitions", func() bool { return len(c.topic(ctx, name).Partitions) == 4 })
		}},
		{Name: "elect-leaders", Run: func(ctx context.Context) {
			elected := steps.Must(c.kafka.ElectLeaders(ctx, &kafka.ElectLeadersRequest{Topic: c.Orders, Partitions: []int{0}, Timeout: 10 * time.Second}))
			err := elected.PartitionResults[0].Error
			steps.Equal(true, err == nil || errors.Is(err, kafka.ElectionNotNeeded), "elected or not needed")
		}},
		{Name: "reassign-partitions", Run: func(ctx context.Context) {
			move := []kafka.AlterPartitionReassignmentsRequestAssignment{{PartitionID: 0, BrokerIDs: []int{3, 2, 1}}}
			answer := steps.Must(c.kafka.AlterPartitionReassignments(ctx, &kafka.AlterPartitionReassignmentsRequest{Topic: c.Orders, Assignments: move, Timeout: 10 * time.Second}))
			steps.Check(errors.Join(answer.Error, answer.PartitionResults[0].Error))
			steps.Until(ctx, "the reassignment is complete", func() bool {
				return len(steps.Must(c.kafka.ListPartitionReassignments(ctx, &kafka.ListPartitionReassignmentsRequest{Timeout: 10 * time.Second})).Topics) == 0
			})
			// The client caches metadata for some seconds.
			steps.Until(ctx, "the replicas are in their new order", func() bool {
				return c.topic(ctx, c.Orders).Partitions[0].Replicas[0].ID == 3
			})
		}},
		{Name: "list-groups", Run: func(ctx context.Context) {
			groups := steps.Must(c.kafka.ListGroups(ctx, &kafka.ListGroupsRequest{})).Groups
			isGroup := func(group kafka.ListGroupsResponseGroup) bool { return group.GroupID == c.Group }
			steps.Equal(true, slices.ContainsFunc(groups, isGroup), "the group is listed")
		}},
		{Name: "describe-groups", Run: func(ctx context.Context) {
			group := steps.Must(c.kafka.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: []string{c.Group}})).Groups[0]
			steps.Check(group.Error)
			steps.Equal("Empty", group.GroupState, "state")
		}},
		{Name: "list-group-offsets", Run: func(ctx context.Context) { steps.Equal(10, c.committed(ctx, 1), "committed offset") }},
		{Name: "alter-group-offsets", Run: func(ctx context.Context) {
			topics := map[string][]kafka.OffsetCommit{c.Orders: {{Partition: 1, Offset: 5}}}
			committed := steps.Must(c.kafka.OffsetCommit(ctx, &kafka.OffsetCommitRequest{GroupID: c.Group, GenerationID: -1, Topics: topics}))
			steps.Check(committed.Topics[c.Orders][0].Error)
			steps.Equal(5, c.committed(ctx, 1), "committed offset")
		}},
		{Name: "delete-group-offsets", Run: func(ctx context.Context) {
			deleted := steps.Must(c.kafka.OffsetDelete(ctx, &kafka.OffsetDeleteRequest{GroupID: c.Group, Topics: map[string][]int{c.Orders: {0}}}))
			steps.Check(errors.Join(deleted.Error, deleted.Topics[c.Orders][0].Error))
			steps.Equal(-1, c.committed(ctx, 0), "committed offset")
		}},
		{Name: "remove-members", Run: func(ctx context.Context) {
			missing := []kafka.LeaveGroupRequestMember{{GroupInstanceID: "missing"}}
			removed := steps.Must(c.kafka.LeaveGroup(ctx, &kafka.LeaveGroupRequest{GroupID: c.Group, Members: missing}))
			steps.Equal(true, errors.Is(removed.Members[0].Error, kafka.UnknownMemberId), "the member is unknown")
		}},
		{Name: "delete-groups", Run: func(ctx context.Context) {
			steps.Check(steps.Must(c.kafka.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: []string{c.Group}})).Errors[c.Group])
		}},
	}
}

func ids(brokers []kafka.Broker) []int {
	found := []int{}
	for _, broker := range brokers {
		found = append(found, broker.ID)
	}
	slices.Sort(found)
	return found
}

func (c client) topic(ctx context.Context, name string) kafka.Topic {
	topic := steps.Must(c.kafka.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{name}})).Topics[0]
	steps.Check(topic.Error)
	return topic
}

func (c client) retention(ctx context.Context) string {
	topic := kafka.DescribeConfigRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: c.Orders, ConfigNames: []string{"retention.ms"}}
	described := steps.Must(c.kafka.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{Resources: []kafka.DescribeConfigRequestResource{topic}}))
	steps.Check(described.Resources[0].Error)
	return described.Resources[0].ConfigEntries[0].ConfigValue
}

// committed is -1 without a committed offset.
func (c client) committed(ctx context.Context, partition int) int64 {
	fetched := steps.Must(c.kafka.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: c.Group, Topics: map[string][]int{c.Orders: {partition}}}))
	return fetched.Topics[c.Orders][0].CommittedOffset
}

func (c client) deleteTopics(ctx context.Context) {
	steps.Check(steps.Must(c.kafka.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{c.Orders}})).Errors[c.Orders])
	steps.Until(ctx, "the topic is gone", func() bool {
		topics := steps.Must(c.kafka.Metadata(ctx, &kafka.MetadataRequest{})).Topics
		return !slices.ContainsFunc(topics, func(topic kafka.Topic) bool { return topic.Name == c.Orders })
	})
}
