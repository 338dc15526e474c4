// Members of a consumer group for the suite `group_members`, on franz-go: BOOTSTRAP PREFIX PROTOCOL NAME COUNT.
// tests/interop/README.md describes the output.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const session = 15 * time.Second

type offsets struct{ first, last int64 }

type member struct {
	name, topic string
	client      *kgo.Client
	// uncommitted holds the records of each partition that were read and not committed.
	uncommitted map[int32]offsets
}

func main() {
	if len(os.Args) != 6 {
		fmt.Fprintln(os.Stderr, "usage: members BOOTSTRAP PREFIX PROTOCOL NAME COUNT")
		os.Exit(2)
	}
	count, err := strconv.Atoi(os.Args[5])
	if err != nil {
		fmt.Fprintln(os.Stderr, "members:", err)
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var running sync.WaitGroup
	for number := range count {
		m := &member{name: fmt.Sprintf("%s-%d", os.Args[4], number), topic: os.Args[2] + "-records", uncommitted: map[int32]offsets{}}
		if err := m.connect(os.Args[1], os.Args[2]+"-members", os.Args[3]); err != nil {
			fmt.Fprintln(os.Stderr, "members:", err)
			os.Exit(1)
		}
		running.Add(1)
		go func() {
			defer running.Done()
			m.run(ctx)
		}()
	}
	running.Wait()
}

func (m *member) connect(bootstrap, group, protocol string) (err error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.ClientID(m.name),
		kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(m.topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.DisableAutoCommit(),
		// Partitions change their owner only between two polls, when all that was read is committed.
		kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, all map[string][]int32) { m.own(all[m.topic]) }),
		kgo.OnPartitionsRevoked(func(ctx context.Context, _ *kgo.Client, all map[string][]int32) {
			m.commit(ctx)
			m.lose(all[m.topic])
		}),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, all map[string][]int32) { m.lose(all[m.topic]) }),
	}
	switch protocol {
	case "consumer":
		options = append(options, kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()))
	case "range":
		options = append(options, kgo.SessionTimeout(session), kgo.Balancers(kgo.RangeBalancer()))
	default:
		options = append(options, kgo.SessionTimeout(session))
	}
	m.client, err = kgo.NewClient(options...)
	return err
}

func (m *member) run(ctx context.Context) {
	for ctx.Err() == nil {
		fetches := m.client.PollRecords(ctx, 500)
		fetches.EachRecord(func(record *kgo.Record) {
			read, known := m.uncommitted[record.Partition]
			if !known {
				read.first = record.Offset
			}
			read.last = record.Offset
			m.uncommitted[record.Partition] = read
		})
		m.commit(context.Background())
		m.client.AllowRebalance()
	}
	m.client.CloseAllowingRebalance()
}

func (m *member) commit(ctx context.Context) {
	if len(m.uncommitted) == 0 {
		return
	}
	var records []*kgo.Record
	for partition, read := range m.uncommitted {
		records = append(records, &kgo.Record{Topic: m.topic, Partition: partition, Offset: read.last, LeaderEpoch: -1})
	}
	if err := m.client.CommitRecords(ctx, records...); err != nil {
		// A rebalance is in progress. Partitions that this member keeps are committed later.
		fmt.Fprintf(os.Stderr, "%s: %v\n", m.name, err)
		return
	}
	for partition, read := range m.uncommitted {
		fmt.Printf("read %s %d %d %d\n", m.name, partition, read.first, read.last)
	}
	clear(m.uncommitted)
}

func (m *member) own(partitions []int32) {
	for _, partition := range partitions {
		fmt.Printf("own %s %d %d\n", m.name, partition, time.Now().UnixMicro())
	}
}

func (m *member) lose(partitions []int32) {
	for _, partition := range partitions {
		delete(m.uncommitted, partition)
		fmt.Printf("lose %s %d %d\n", m.name, partition, time.Now().UnixMicro())
	}
}
