// Applications of the suite `chaos` on franz-go: APPLICATION buggy|corrected eager|cooperative|consumer.
//
// Two instances share the topic `orders` and a database. Each application has a bug that shows only if a partition changes
// its owner, and the word `corrected` removes it. The program checks its own result, and exits with 3 if that is wrong.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	topic      = "orders"
	partitions = 3
	// An order arrives every 20 ms for 25 seconds. With the cooperative protocol, a shorter run often ends before a partition moves.
	orders, interval = 1250, 20 * time.Millisecond
	// Time that an instance needs for an order.
	work  = 10 * time.Millisecond
	wrong = 3
)

// database is shared by all instances. Each access is a transaction.
type database struct {
	sync.Mutex
	// charges counts how often each order was charged.
	charges map[int]int
	// totals has the state of each partition.
	totals map[int32]total
}

// total is the number of orders in a partition below the offset `next`.
type total struct{ orders, next int64 }

type application interface {
	process(record *kgo.Record, order int)
	// release is called when the instance no longer owns the partitions.
	release(partitions []int32)
}

// billing charges each order once. The bug: it remembers the orders in the memory of one instance.
type billing struct {
	db          *database
	isCorrected bool
	seen        map[int]bool
}

func (b *billing) process(_ *kgo.Record, order int) {
	if b.seen[order] || b.isCorrected && b.db.charges[order] > 0 {
		return
	}
	b.seen[order] = true
	b.db.charges[order]++
}

func (*billing) release([]int32) {}

// counter counts the orders of each partition in a write-through cache. The bug: it keeps the entry of a lost partition.
type counter struct {
	db          *database
	isCorrected bool
	cache       map[int32]total
}

func (c *counter) process(record *kgo.Record, order int) {
	state, isCached := c.cache[record.Partition]
	if !isCached {
		state = c.db.totals[record.Partition]
	}
	if record.Offset < state.next {
		return
	}
	state = total{state.orders + 1, record.Offset + 1}
	c.cache[record.Partition], c.db.totals[record.Partition] = state, state
	c.db.charges[order] = 1
}

func (c *counter) release(partitions []int32) {
	if c.isCorrected {
		for _, partition := range partitions {
			delete(c.cache, partition)
		}
	}
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: ownership billing|counter buggy|corrected eager|cooperative|consumer")
	}
	name, isCorrected, protocol := os.Args[1], os.Args[2] == "corrected", os.Args[3]
	db := &database{charges: map[int]int{}, totals: map[int32]total{}}
	for range 2 {
		var app application = &billing{db, isCorrected, map[int]bool{}}
		if name == "counter" {
			app = &counter{db, isCorrected, map[int32]total{}}
		}
		go consume(app, db, protocol)
	}
	produce()
	for db.Lock(); len(db.charges) < orders; db.Lock() {
		db.Unlock()
		time.Sleep(interval)
	}
	var charged, counted int64
	for _, times := range db.charges {
		charged += int64(times)
	}
	for _, state := range db.totals {
		counted += state.orders
	}
	if charged > orders {
		fmt.Printf("%d orders were charged twice\n", charged-orders)
		os.Exit(wrong)
	}
	if name == "counter" && counted != orders {
		fmt.Printf("%d orders were not counted\n", orders-counted)
		os.Exit(wrong)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	seeds := kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...)
	client, err := kgo.NewClient(append(options, seeds, kgo.AlwaysRetryEOF())...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func produce() {
	client := connect(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	for order := range orders {
		record := &kgo.Record{Topic: topic, Partition: int32(order % partitions), Value: []byte(strconv.Itoa(order))}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			if err != nil {
				log.Fatal(err)
			}
		})
		time.Sleep(interval)
	}
}

// consume runs one instance, which commits after each batch.
func consume(app application, db *database, protocol string) {
	release := func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
		db.Lock()
		defer db.Unlock()
		app.release(topics[topic])
	}
	options := []kgo.Opt{
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsRevoked(release), kgo.OnPartitionsLost(release),
	}
	switch protocol {
	case "eager":
		options = append(options, kgo.Balancers(kgo.RangeBalancer()))
	case "consumer":
		options = append(options, kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()))
	}
	client := connect(options...)
	for {
		fetches := client.PollRecords(context.Background(), 20)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print("the client recovers from: ", err) })
		for _, record := range fetches.Records() {
			order, err := strconv.Atoi(string(record.Value))
			if err != nil {
				log.Fatal(err)
			}
			time.Sleep(work)
			db.Lock()
			app.process(record, order)
			db.Unlock()
		}
		if err := client.CommitUncommittedOffsets(context.Background()); err != nil {
			log.Print("a commit failed, which at most repeats work: ", err)
		}
		client.AllowRebalance()
	}
}
