// Every call of sarama that `kr dev` serves, and those that it refuses.
package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"kr.invalid/interop/steps"
)

type client struct {
	steps.Client
	sarama sarama.Client
	admin  sarama.ClusterAdmin
}

func main() {
	c := client{Client: steps.Arguments()}
	c.sarama = steps.Must(sarama.NewClient(c.Bootstrap, newConfig()))
	c.admin = steps.Must(sarama.NewClusterAdminFromClient(c.sarama))
	deleteTopics := steps.Step{Name: "delete-topics", Run: c.deleteTopics}
	// The older release does not check the supported APIs, and loses its connection at the first unsupported one.
	steps.Run(slices.Concat(c.records(), c.administration(), c.newer(), []steps.Step{deleteTopics}, c.refused()))
}

// newConfig returns the defaults of the newest release. The older one assumes Kafka 2.1 by default.
func newConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	return config
}

func (c client) records() []steps.Step {
	return []steps.Step{
		{Name: "create-topics", Run: func(context.Context) {
			retention := "7200000"
			topic := &sarama.TopicDetail{NumPartitions: steps.Partitions, ReplicationFactor: 3, ConfigEntries: map[string]*string{"retention.ms": &retention}}
			steps.Check(c.admin.CreateTopic(c.Orders, topic, false))
			steps.Equal(true, errors.Is(c.admin.CreateTopic(c.Orders, topic, false), sarama.ErrTopicAlreadyExists), "the topic exists")
		}},
		{Name: "produce-codecs", Run: func(context.Context) {
			codecs := map[string]sarama.CompressionCodec{
				"none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP, "snappy": sarama.CompressionSnappy,
				"lz4": sarama.CompressionLZ4, "zstd": sarama.CompressionZSTD,
			}
			acks := map[string]sarama.RequiredAcks{"0": sarama.NoResponse, "1": sarama.WaitForLocal, "all": sarama.WaitForAll}
			for _, codec := range steps.Codecs {
				for _, ack := range steps.Acks {
					config := newConfig()
					config.Producer.Compression, config.Producer.RequiredAcks = codecs[codec], acks[ack]
					c.produce(config, steps.Compressed(codec, ack))
				}
			}
		}},
		{Name: "produce-idempotent", Run: func(context.Context) {
			config := newConfig()
			config.Producer.Idempotent, config.Producer.RequiredAcks, config.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
			for want, offset := range c.produce(config, steps.Numbered()...) {
				steps.Equal(int64(want), offset, "offset")
			}
		}},
		{Name: "produce-headers", Run: func(context.Context) { c.produce(newConfig(), steps.Special()...) }},
		{Name: "consume-assigned", Run: func(ctx context.Context) {
			var records []steps.Record
			for partition, count := range []int{steps.Count - 12, 10, 2} {
				records = append(records, c.read(ctx, int32(partition), sarama.OffsetOldest, count)...)
			}
			steps.CheckRecords(records)
		}},
		{Name: "list-offsets", Run: func(ctx context.Context) {
			later := steps.Started.Add(time.Millisecond).UnixMilli()
			for asked, want := range map[int64]int64{sarama.OffsetOldest: 0, sarama.OffsetNewest: 2, later: 1} {
				steps.Equal(want, steps.Must(c.sarama.GetOffset(c.Orders, 2, asked)), "offset")
			}
			steps.Equal("deleted", c.read(ctx, 2, 1, 1)[0].Key, "record found by time")
		}},
		{Name: "consume-group", Run: c.consumeGroup},
	}
}

// produce writes records and returns their offsets.
func (c client) produce(config *sarama.Config, records ...steps.Record) []int64 {
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer := steps.Must(sarama.NewSyncProducer(c.Bootstrap, config))
	var offsets []int64
	for _, record := range records {
		message := &sarama.ProducerMessage{Topic: c.Orders, Partition: record.Partition, Key: sarama.StringEncoder(record.Key), Timestamp: record.Time}
		if record.Value != nil {
			message.Value = sarama.ByteEncoder(record.Value)
		}
		for _, header := range record.Headers {
			message.Headers = append(message.Headers, sarama.RecordHeader{Key: []byte(header.Key), Value: header.Value})
		}
		_, offset, err := producer.SendMessage(message)
		steps.Check(err)
		offsets = append(offsets, offset)
	}
	steps.Check(producer.Close())
	return offsets
}

func (c client) read(ctx context.Context, partition int32, offset int64, count int) []steps.Record {
	consumer := steps.Must(sarama.NewConsumerFromClient(c.sarama))
	reader := steps.Must(consumer.ConsumePartition(c.Orders, partition, offset))
	var records []steps.Record
	for len(records) < count {
		select {
		case message := <-reader.Messages():
			records = append(records, record(message))
		case <-ctx.Done():
			panic("records are missing")
		}
	}
	steps.Check(reader.Close())
	return records
}

func record(message *sarama.ConsumerMessage) steps.Record {
	made := steps.Record{Partition: message.Partition, Offset: message.Offset, Key: string(message.Key), Value: message.Value, Time: message.Timestamp}
	for _, header := range message.Headers {
		made.Headers = append(made.Headers, steps.Header{Key: string(header.Key), Value: header.Value})
	}
	return made
}

func (c client) consumeGroup(ctx context.Context) {
	config := newConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	group := steps.Must(sarama.NewConsumerGroup(c.Bootstrap, c.Group, config))
	member := &member{records: make(chan steps.Record, steps.Count)}
	consuming, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- group.Consume(consuming, []string{c.Orders}, member) }()
	for range steps.Count {
		select {
		case <-member.records:
		case err := <-ended:
			panic(err)
		}
	}
	described := steps.Must(c.admin.DescribeConsumerGroups([]string{c.Group}))[0]
	steps.Equal("Stable", described.State, "state")
	steps.Equal(1, len(described.Members), "members")
	stop()
	steps.Check(<-ended)
	steps.Check(group.Close())
	for partition, want := range []int64{int64(steps.Count - 12), 10, 2} {
		steps.Equal(want, c.committed(int32(partition)), "committed offset")
	}
}

// member is a consumer of a group that marks every record.
type member struct{ records chan steps.Record }

func (*member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		session.MarkMessage(message, "")
		m.records <- record(message)
	}
	return nil
}
