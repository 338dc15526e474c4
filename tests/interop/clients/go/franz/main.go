// Every call of franz-go and its kadm that `kr dev` serves, and those that it refuses.
package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"kr.invalid/interop/steps"
)

type franz struct {
	steps.Client
	admin *kadm.Client
}

func main() {
	client := franz{Client: steps.Arguments()}
	client.admin = kadm.NewClient(client.connect())
	deleteTopics := steps.Step{Name: "delete-topics", Run: client.deleteTopics}
	steps.Run(slices.Concat(client.records(), client.administration(), client.refused(), []steps.Step{deleteTopics}))
}

func (f franz) connect(options ...kgo.Opt) *kgo.Client {
	return steps.Must(kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(f.Bootstrap...)}, options...)...))
}

func (f franz) records() []steps.Step {
	return []steps.Step{
		{Name: "create-topics", Run: f.createTopics},
		{Name: "produce-codecs", Run: func(ctx context.Context) {
			codecs := map[string]kgo.CompressionCodec{
				"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
				"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
			}
			acks := map[string]kgo.Acks{"0": kgo.NoAck(), "1": kgo.LeaderAck(), "all": kgo.AllISRAcks()}
			for _, codec := range steps.Codecs {
				for _, ack := range steps.Acks {
					options := []kgo.Opt{kgo.ProducerBatchCompression(codecs[codec]), kgo.RequiredAcks(acks[ack])}
					if ack != "all" {
						options = append(options, kgo.DisableIdempotentWrite())
					}
					f.produce(ctx, options, steps.Compressed(codec, ack))
				}
			}
		}},
		{Name: "produce-idempotent", Run: func(ctx context.Context) {
			for want, offset := range f.produce(ctx, nil, steps.Numbered()...) {
				steps.Equal(int64(want), offset, "offset")
			}
		}},
		{Name: "produce-headers", Run: func(ctx context.Context) { f.produce(ctx, nil, steps.Special()...) }},
		{Name: "consume-assigned", Run: func(ctx context.Context) {
			steps.CheckRecords(f.read(ctx, f.assigned(kgo.NewOffset().AtStart(), 0, 1, 2), steps.Count))
		}},
		{Name: "list-offsets", Run: f.listOffsets},
		{Name: "consume-group", Run: f.consumeGroup},
		{Name: "consume-pattern", Run: func(ctx context.Context) {
			pattern := []kgo.Opt{kgo.ConsumeRegex(), kgo.ConsumeTopics("^" + f.Prefix + "-ord.*"), kgo.ConsumerGroup(f.Prefix + "-pattern")}
			f.read(ctx, f.connect(pattern...), steps.Count)
		}},
	}
}

func (f franz) createTopics(ctx context.Context) {
	retention := map[string]*string{"retention.ms": kadm.StringPtr("7200000")}
	steps.Must(f.admin.CreateTopic(ctx, steps.Partitions, 3, retention, f.Orders))
	_, err := f.admin.CreateTopic(ctx, steps.Partitions, 3, retention, f.Orders)
	steps.Equal(true, errors.Is(err, kerr.TopicAlreadyExists), "the topic exists")
}

// produce writes records and returns their offsets.
func (f franz) produce(ctx context.Context, options []kgo.Opt, records ...steps.Record) []int64 {
	client := f.connect(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	defer client.Close()
	var sent []*kgo.Record
	for _, record := range records {
		made := &kgo.Record{Topic: f.Orders, Partition: record.Partition, Key: []byte(record.Key), Value: record.Value, Timestamp: record.Time}
		for _, header := range record.Headers {
			made.Headers = append(made.Headers, kgo.RecordHeader{Key: header.Key, Value: header.Value})
		}
		sent = append(sent, made)
	}
	steps.Check(client.ProduceSync(ctx, sent...).FirstErr())
	var offsets []int64
	for _, record := range sent {
		offsets = append(offsets, record.Offset)
	}
	return offsets
}

func (f franz) assigned(offset kgo.Offset, partitions ...int32) *kgo.Client {
	places := map[int32]kgo.Offset{}
	for _, partition := range partitions {
		places[partition] = offset
	}
	return f.connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{f.Orders: places}))
}

// read reads count records of the topic and closes the client.
func (f franz) read(ctx context.Context, client *kgo.Client, count int) []steps.Record {
	defer client.Close()
	return f.poll(ctx, client, count)
}

func (f franz) poll(ctx context.Context, client *kgo.Client, count int) []steps.Record {
	var records []steps.Record
	for len(records) < count {
		fetches := client.PollFetches(ctx)
		steps.Check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) {
			steps.Equal(f.Orders, r.Topic, "topic")
			record := steps.Record{Partition: r.Partition, Offset: r.Offset, Key: string(r.Key), Value: r.Value, Time: r.Timestamp}
			for _, header := range r.Headers {
				record.Headers = append(record.Headers, steps.Header{Key: header.Key, Value: header.Value})
			}
			records = append(records, record)
		})
	}
	return records
}

func (f franz) listOffsets(ctx context.Context) {
	offset := func(listed kadm.ListedOffsets, err error) int64 {
		steps.Check(err)
		steps.Check(listed.Error())
		found, _ := listed.Lookup(f.Orders, 2)
		return found.Offset
	}
	later := steps.Started.Add(time.Millisecond)
	steps.Equal(0, offset(f.admin.ListStartOffsets(ctx, f.Orders)), "first offset")
	steps.Equal(2, offset(f.admin.ListEndOffsets(ctx, f.Orders)), "end offset")
	steps.Equal(2, offset(f.admin.ListCommittedOffsets(ctx, f.Orders)), "last stable offset")
	steps.Equal(1, offset(f.admin.ListOffsetsAfterMilli(ctx, later.UnixMilli(), f.Orders)), "offset by time")
	found := f.read(ctx, f.assigned(kgo.NewOffset().AfterMilli(later.UnixMilli()), 2), 1)
	steps.Equal("deleted", found[0].Key, "record found by time")
}

func (f franz) consumeGroup(ctx context.Context) {
	client := f.connect(kgo.ConsumerGroup(f.Group), kgo.ConsumeTopics(f.Orders), kgo.DisableAutoCommit())
	defer client.Close()
	steps.Equal(steps.Count, len(f.poll(ctx, client, steps.Count)), "records")
	steps.Check(client.CommitUncommittedOffsets(ctx))
	committed := steps.Must(f.admin.FetchOffsets(ctx, f.Group))
	for partition, want := range []int64{int64(steps.Count - 12), 10, 2} {
		steps.Equal(want, committed[f.Orders][int32(partition)].At, "committed offset")
	}
	groups := steps.Must(f.admin.DescribeGroups(ctx, f.Group))
	steps.Equal("Stable", groups[f.Group].State, "state")
	steps.Equal(steps.Partitions, len(groups.AssignedPartitions()[f.Orders]), "assigned partitions")
}
