// The bank of the suite `bank` on franz-go.
//
//	move BOOTSTRAP PREFIX NAME    books orders as entries in transactions
//	read BOOTSTRAP PREFIX         prints the committed entries
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// One in this many transactions is aborted and retried.
	aborted     = 8
	transaction = 20
)

type bank struct {
	brokers                []string
	orders, entries, group string
}

func main() {
	if len(os.Args) < 4 {
		fmt.Fprintln(os.Stderr, "usage: bank move|read BOOTSTRAP PREFIX [NAME]")
		os.Exit(2)
	}
	prefix := os.Args[3]
	b := bank{strings.Split(os.Args[2], ","), prefix + "-orders", prefix + "-entries", prefix + "-tellers"}
	run := b.read
	if os.Args[1] == "move" {
		run = func(ctx context.Context) error { return b.move(ctx, os.Args[4]) }
	}
	for {
		// After a failed transaction, the next producer with this transactional id ends it, whatever its state.
		fmt.Fprintln(os.Stderr, "bank:", run(context.Background()))
	}
}

func (b bank) consumer(topic string) []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(b.brokers...),
		kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
	}
}

func (b bank) move(ctx context.Context, teller string) error {
	options := append(b.consumer(b.orders), kgo.ConsumerGroup(b.group),
		kgo.RequireStableFetchOffsets(), kgo.TransactionalID(teller), kgo.TransactionTimeout(10*time.Second))
	session, err := kgo.NewGroupTransactSession(options...)
	if err != nil {
		return err
	}
	defer session.Close()
	for number := 1; ; {
		fetches := session.PollRecords(ctx, transaction)
		fetches.EachError(func(topic string, partition int32, err error) {
			fmt.Fprintf(os.Stderr, "bank: %s-%d: %v\n", topic, partition, err)
		})
		if fetches.NumRecords() == 0 {
			continue
		}
		if err := session.Begin(); err != nil {
			return err
		}
		first := kgo.AbortingFirstErrPromise(session.Client())
		var malformed error
		fetches.EachRecord(func(order *kgo.Record) {
			var id, payer, payee, amount string
			if _, err := fmt.Sscan(string(order.Value), &id, &payer, &payee, &amount); err != nil {
				malformed = fmt.Errorf("order %q: %w", order.Value, err)
			}
			for _, entry := range [][2]string{{payer, id + " -" + amount}, {payee, id + " " + amount}} {
				record := &kgo.Record{Topic: b.entries, Key: []byte(entry[0]), Value: []byte(entry[1])}
				session.Produce(ctx, record, first.Promise())
			}
		})
		if malformed != nil {
			return malformed
		}
		failure := first.Err()
		if failure != nil {
			fmt.Fprintln(os.Stderr, "bank:", failure)
		}
		if _, err := session.End(ctx, failure == nil && number%aborted != 0); err != nil {
			return err
		}
		number++
	}
}

func (b bank) read(ctx context.Context) error {
	client, err := kgo.NewClient(b.consumer(b.entries)...)
	if err != nil {
		return err
	}
	defer client.Close()
	out := bufio.NewWriter(os.Stdout)
	for {
		client.PollFetches(ctx).EachRecord(func(entry *kgo.Record) {
			fmt.Fprintf(out, "%s %s\n", entry.Key, entry.Value)
		})
		if err := out.Flush(); err != nil {
			return err
		}
	}
}
