// Applications for the suite `client_findings`, on franz-go: BOOTSTRAP mistakes|ordinary. Each mistake has its name as
// client id. The topic `filled` has records, and `small` rejects those above 1000 bytes.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const ordinaryTime = 40 * time.Second

var background = context.Background()

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: findings BOOTSTRAP mistakes|ordinary")
		os.Exit(2)
	}
	applications := ordinary()
	if os.Args[2] == "mistakes" {
		applications = mistakes()
	}
	var running sync.WaitGroup
	for _, application := range applications {
		running.Add(1)
		go func() {
			defer running.Done()
			application()
		}()
	}
	running.Wait()
}

func mistakes() []func() {
	return []func(){
		func() {
			for range 30 {
				must(send("out", 1, 1, 0, kgo.ClientID("producer-per-record")))
			}
		},
		func() {
			must(send("out", 1, 3, 0, kgo.ClientID("no-acks"), kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())))
		},
		func() { must(send("out", 1, 3, 0, kgo.ClientID("no-idempotence"), kgo.DisableIdempotentWrite())) },
		func() { _ = send("small", 2000, 8, 0, kgo.ClientID("repeated-error")) },
		func() {
			client := connect(append(member("commits", "filled"), kgo.ClientID("commit-per-record"), kgo.DisableAutoCommit())...)
			defer client.Close()
			for count := 0; count < 100; {
				client.PollFetches(background).EachRecord(func(record *kgo.Record) {
					count++
					must(client.CommitRecords(background, record))
				})
			}
		},
		func() {
			for range 8 {
				client := connect(append(member("loop", "filled"), kgo.ClientID("rebalance-loop"), kgo.DisableAutoCommit())...)
				must(client.PollRecords(background, 1).Err())
				client.Close()
			}
		},
		func() {
			client := connect(kgo.ClientID("metadata-flood"))
			defer client.Close()
			for range 200 {
				_, err := client.Broker(1).Request(background, kmsg.NewPtrMetadataRequest())
				must(err)
			}
		},
	}
}

func ordinary() []func() {
	all := []func(){
		func() { must(send("trickle", 1, 10, 3500*time.Millisecond)) },
		func() { must(send("out", 1, 2000, 0)) },
		func() { consume("batches", "out", 0) },
		copyInTransactions,
	}
	for number := range 5 {
		all = append(all, func() { consume("members", "trickle", time.Duration(number)*3*time.Second) })
	}
	return all
}

// send writes records one by one, and returns the last error.
func send(topic string, size, count int, pause time.Duration, options ...kgo.Opt) (err error) {
	client := connect(options...)
	defer client.Close()
	value := make([]byte, size)
	rand.Read(value)
	for number := range count {
		record := &kgo.Record{Topic: topic, Key: fmt.Append(nil, number), Value: value}
		if failed := client.ProduceSync(background, record).FirstErr(); failed != nil {
			err = failed
		}
		time.Sleep(pause)
	}
	return err
}

// consume runs a member of a group. Members that start later also end earlier.
func consume(group, topic string, delay time.Duration) {
	ctx, cancel := context.WithTimeout(background, ordinaryTime-delay)
	defer cancel()
	time.Sleep(delay)
	client := connect(member(group, topic)...)
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx)
	}
}

func copyInTransactions() {
	session, err := kgo.NewGroupTransactSession(append(member("copy", "filled"), seeds(), kgo.TransactionalID("copy"))...)
	must(err)
	defer session.Close()
	for range 100 {
		records := session.PollRecords(background, 1).Records()
		must(session.Begin())
		for _, record := range records {
			must(session.ProduceSync(background, &kgo.Record{Topic: "out", Value: record.Value}).FirstErr())
		}
		_, err = session.End(background, kgo.TryCommit)
		must(err)
	}
}

func member(group, topic string) []kgo.Opt {
	return []kgo.Opt{kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic)}
}

func seeds() kgo.Opt {
	return kgo.SeedBrokers(strings.Split(os.Args[1], ",")...)
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, seeds())...)
	must(err)
	return client
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "findings:", err)
		os.Exit(1)
	}
}
