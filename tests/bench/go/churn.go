package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Number of rounds that run at once. Each of them mostly waits.
const churnWorkers = 8

// churn imitates a test suite that leaves nothing behind, except for what Kafka offers no way to delete.
func churn(ctx context.Context, bootstrap string, rounds int) time.Duration {
	began := time.Now()
	var workers sync.WaitGroup
	for worker := range churnWorkers {
		workers.Go(func() {
			for round := worker; round < rounds; round += churnWorkers {
				churnRound(ctx, bootstrap, fmt.Sprint("churn-", os.Getpid(), "-", round))
			}
		})
	}
	workers.Wait()
	return time.Since(began)
}

// churnRound uses a new name for its client id, transactional id, topic and group.
func churnRound(ctx context.Context, bootstrap, name string) {
	producer := connect(bootstrap, kgo.ClientID(name), kgo.TransactionalID(name))
	defer producer.Close()
	create(ctx, producer, name, 3)
	for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		must(0, producer.BeginTransaction())
		write(ctx, producer, name, []byte(name))
		must(0, producer.EndTransaction(ctx, end))
	}

	consumer := connect(bootstrap, kgo.ClientID(name), kgo.ConsumerGroup(name), kgo.ConsumeTopics(name),
		kgo.FetchMaxWait(100*time.Millisecond))
	must(0, consumer.PollFetches(ctx).Err())
	must(0, consumer.CommitUncommittedOffsets(ctx))
	consumer.Close()

	admin := kadm.NewClient(producer)
	must(admin.DeleteGroup(ctx, name))
	must(admin.DeleteTopic(ctx, name))
}
