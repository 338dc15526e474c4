//go:build !older

package main

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"kr.invalid/interop/steps"
)

// newer are calls that the older release does not have, or whose errors it drops.
func (f franz) newer() []steps.Step {
	return []steps.Step{
		{Name: "remove-members", Run: func(ctx context.Context) {
			removed := steps.Must(f.admin.LeaveGroup(ctx, kadm.LeaveGroup(f.Group).InstanceIDs("missing")))
			steps.Equal(true, errors.Is(removed.Error(), kerr.UnknownMemberID), "the member is unknown")
		}},
		{Name: "update-features", Run: func(ctx context.Context) {
			update := kadm.FeatureUpdate{Feature: "eligible.leader.replicas.version", MaxVersionLevel: 1, UpgradeType: 1}
			for _, updated := range steps.Must(f.admin.UpdateFeatures(ctx, false, update)) {
				steps.Check(updated.Err)
			}
		}},
	}
}

func (f franz) newerRefused() []steps.Step {
	return []steps.Step{
		{Name: "consumer-protocol", Run: func(ctx context.Context) {
			group := []kgo.Opt{kgo.ConsumerGroup(f.Prefix + "-new"), kgo.ServerSideBalancer(), kgo.ConsumeTopics(f.Orders)}
			f.read(ctx, f.connect(group...), 1)
		}},
		{Name: "share-groups", Run: func(ctx context.Context) {
			client := f.connect(kgo.ShareGroup(f.Prefix+"-share"), kgo.ConsumeTopics(f.Orders))
			defer client.Close()
			// A new share group reads only records that are written after it starts.
			polling, stop := context.WithTimeout(ctx, 2*time.Second)
			defer stop()
			if err := client.PollFetches(polling).Err(); !errors.Is(err, context.DeadlineExceeded) {
				steps.Check(err)
			}
		}},
		{Name: "list-config-resources", Run: func(ctx context.Context) { steps.Must(f.admin.ListConfigResources(ctx)) }},
	}
}
