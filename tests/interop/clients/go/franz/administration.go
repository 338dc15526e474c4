package main

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"kr.invalid/interop/steps"
)

func (f franz) administration() []steps.Step {
	return append([]steps.Step{
		{Name: "describe-cluster", Run: func(ctx context.Context) {
			cluster := steps.Must(f.admin.BrokerMetadata(ctx))
			steps.Equal([]int32{1, 2, 3}, cluster.Brokers.NodeIDs(), "brokers")
			steps.Equal(true, slices.Contains(cluster.Brokers.NodeIDs(), cluster.Controller), "controller is a broker")
			versions := steps.Must(f.admin.ApiVersions(ctx))
			steps.Equal(3, len(versions), "brokers that report their versions")
		}},
		{Name: "list-topics", Run: func(ctx context.Context) {
			steps.Equal(true, steps.Must(f.admin.ListTopics(ctx)).Has(f.Orders), "the topic is listed")
		}},
		{Name: "describe-topics", Run: func(ctx context.Context) {
			for _, partition := range steps.Must(f.admin.ListTopics(ctx, f.Orders))[f.Orders].Partitions {
				slices.Sort(partition.ISR)
				steps.Equal([]int32{1, 2, 3}, partition.ISR, "ISR")
			}
		}},
		{Name: "describe-configs", Run: func(ctx context.Context) {
			steps.Equal("7200000", f.retention(ctx), "retention.ms")
			broker := steps.Must(steps.Must(f.admin.DescribeBrokerConfigs(ctx, 2)).On("2", nil))
			steps.Equal(true, len(broker.Configs) > 50, "a broker has configs")
		}},
		{Name: "alter-configs", Run: f.alterConfigs},
		{Name: "create-partitions", Run: func(ctx context.Context) {
			name := f.Prefix + "-growing"
			steps.Must(f.admin.CreateTopic(ctx, 1, 1, nil, name))
			steps.Check(steps.Must(f.admin.UpdatePartitions(ctx, 4, name)).Error())
			steps.Until(ctx, "the topic has 4 partitions", func() bool {
				return len(steps.Must(f.admin.ListTopics(ctx, name))[name].Partitions) == 4
			})
		}},
		{Name: "delete-records", Run: func(ctx context.Context) {
			offsets := kadm.Offsets{}
			offsets.AddOffset(f.Orders, 1, 4, -1)
			deleted := steps.Must(steps.Must(f.admin.DeleteRecords(ctx, offsets)).On(f.Orders, 1, nil))
			steps.Equal(4, deleted.LowWatermark, "low watermark")
		}},
		{Name: "elect-leaders", Run: func(ctx context.Context) {
			elected := steps.Must(f.admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, f.partition(0)))[f.Orders][0]
			steps.Equal(true, elected.Err == nil || errors.Is(elected.Err, kerr.ElectionNotNeeded), "elected or not needed")
		}},
		{Name: "reassign-partitions", Run: func(ctx context.Context) {
			move := kadm.AlterPartitionAssignmentsReq{}
			move.Assign(f.Orders, 0, []int32{3, 2, 1})
			steps.Check(steps.Must(f.admin.AlterPartitionAssignments(ctx, move)).Error())
			steps.Until(ctx, "the reassignment is complete", func() bool {
				return len(steps.Must(f.admin.ListPartitionReassignments(ctx, f.partition(0)))) == 0
			})
			steps.Until(ctx, "the replicas are in their new order", func() bool {
				return steps.Must(f.admin.ListTopics(ctx, f.Orders))[f.Orders].Partitions[0].Replicas[0] == 3
			})
		}},
		{Name: "describe-log-dirs", Run: func(ctx context.Context) {
			brokers := 0
			steps.Must(f.admin.DescribeAllLogDirs(ctx, f.partition(0))).Each(func(dir kadm.DescribedLogDir) {
				steps.Check(dir.Err)
				brokers += len(dir.Topics[f.Orders])
			})
			steps.Equal(3, brokers, "brokers with the partition")
		}},
		{Name: "list-groups", Run: func(ctx context.Context) {
			steps.Equal(true, slices.Contains(steps.Must(f.admin.ListGroups(ctx)).Groups(), f.Group), "the group is listed")
		}},
		{Name: "describe-groups", Run: func(ctx context.Context) {
			group := steps.Must(f.admin.DescribeGroups(ctx, f.Group))[f.Group]
			steps.Check(group.Err)
			steps.Equal("Empty", group.State, "state")
			steps.Equal(0, steps.Must(f.admin.Lag(ctx, f.Group))[f.Group].Lag.Total(), "lag")
		}},
		{Name: "list-group-offsets", Run: func(ctx context.Context) {
			steps.Equal(steps.Partitions, len(steps.Must(f.admin.FetchOffsets(ctx, f.Group))[f.Orders]), "partitions with an offset")
		}},
		{Name: "alter-group-offsets", Run: func(ctx context.Context) {
			offsets := kadm.Offsets{}
			offsets.AddOffset(f.Orders, 1, 5, -1)
			steps.Check(f.admin.CommitAllOffsets(ctx, f.Group, offsets))
			committed, _ := steps.Must(f.admin.FetchOffsets(ctx, f.Group)).Lookup(f.Orders, 1)
			steps.Equal(5, committed.At, "committed offset")
		}},
		{Name: "delete-group-offsets", Run: func(ctx context.Context) {
			steps.Check(steps.Must(f.admin.DeleteOffsets(ctx, f.Group, f.partition(0))).Error())
			_, found := steps.Must(f.admin.FetchOffsets(ctx, f.Group)).Lookup(f.Orders, 0)
			steps.Equal(false, found, "the offset exists")
		}},
		{Name: "delete-groups", Run: func(ctx context.Context) {
			steps.Check(steps.Must(f.admin.DeleteGroup(ctx, f.Group)).Err)
		}},
	}, f.newer()...)
}

func (f franz) deleteTopics(ctx context.Context) {
	steps.Check(steps.Must(f.admin.DeleteTopic(ctx, f.Orders)).Err)
	steps.Until(ctx, "the topic is gone", func() bool { return !steps.Must(f.admin.ListTopics(ctx)).Has(f.Orders) })
}

func (f franz) partition(number int32) kadm.TopicsSet {
	set := kadm.TopicsSet{}
	set.Add(f.Orders, number)
	return set
}

func (f franz) retention(ctx context.Context) string {
	topic := steps.Must(steps.Must(f.admin.DescribeTopicConfigs(ctx, f.Orders)).On(f.Orders, nil))
	for _, config := range topic.Configs {
		if config.Key == "retention.ms" {
			return config.MaybeValue()
		}
	}
	return ""
}

func (f franz) alterConfigs(ctx context.Context) {
	set := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "retention.ms", Value: kadm.StringPtr("3600000")}}
	steps.Check(steps.Must(steps.Must(f.admin.AlterTopicConfigs(ctx, set, f.Orders)).On(f.Orders, nil)).Err)
	steps.Until(ctx, "the topic has its new configuration", func() bool { return f.retention(ctx) == "3600000" })
	// The same with AlterConfigs, which Kafka 4 still serves.
	set[0].Value = kadm.StringPtr("1800000")
	steps.Check(steps.Must(steps.Must(f.admin.AlterTopicConfigsState(ctx, set, f.Orders)).On(f.Orders, nil)).Err)
	steps.Until(ctx, "the topic has its new configuration", func() bool { return f.retention(ctx) == "1800000" })
}
