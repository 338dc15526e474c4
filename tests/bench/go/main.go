// Load generator and peer of `kr-bench --only peer`: franz-go as the client, and kfake as a cluster.
//
//	bench serve PORT             runs kfake with three brokers until it is killed
//	bench sink DIRECTORY         prints an address, and appends the batches that arrive there to three files
//	bench first BOOTSTRAP        prints "waiting", then "done" after the first acknowledged record
//	bench latency BOOTSTRAP      prints the median time of one write, in nanoseconds
//	bench rate BOOTSTRAP BYTES   prints the time to write 400 MB in records of that size after a warm-up, in nanoseconds
//	bench create BOOTSTRAP       prints the time to create 10,000 partitions, in nanoseconds
//	bench churn BOOTSTRAP COUNT  uses and deletes that many topics and groups, and prints the time, in nanoseconds
//	bench silence BOOTSTRAP      prints the leader of a partition, writes to it for two seconds, and prints the longest
//	                             time without an acknowledgement, in nanoseconds
//
// All topics have three replicas, and all writes use acks=all, idempotence and no compression.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	replicas       = 3
	rateBytes      = 400_000_000
	ratePartitions = 6
	retry          = 500 * time.Microsecond
)

func main() {
	if len(os.Args) < 3 {
		log.Fatal("usage: bench serve|sink|first|latency|rate|create|churn|silence ADDRESS [NUMBER]")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	switch address := os.Args[2]; os.Args[1] {
	case "serve":
		port := must(strconv.Atoi(address))
		must(kfake.NewCluster(kfake.Ports(port, port+1, port+2)))
		fmt.Println("ready")
		select {}
	case "sink":
		sink(address)
	case "first":
		first(ctx, address)
	case "latency":
		fmt.Println(latency(ctx, connect(address)).Nanoseconds())
	case "rate":
		fmt.Println(rate(ctx, connect(address), must(strconv.Atoi(os.Args[len(os.Args)-1]))).Nanoseconds())
	case "create":
		fmt.Println(createMany(ctx, connect(address)).Nanoseconds())
	case "churn":
		fmt.Println(churn(ctx, address, must(strconv.Atoi(os.Args[len(os.Args)-1]))).Nanoseconds())
	case "silence":
		fmt.Println(silence(ctx, connect(address)).Nanoseconds())
	default:
		log.Fatalf("unknown command %q", os.Args[1])
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(bootstrap string, options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(bootstrap, ",")...),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerLinger(0),
		kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return retry }),
	)...))
}

// create retries until the cluster has three brokers.
func create(ctx context.Context, client *kgo.Client, topic string, partitions int32) {
	for {
		_, err := kadm.NewClient(client).CreateTopic(ctx, partitions, replicas, nil, topic)
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			log.Fatal(err)
		}
		time.Sleep(retry)
	}
}

func write(ctx context.Context, client *kgo.Client, topic string, value []byte) {
	must(client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: value}).First())
}

func first(ctx context.Context, bootstrap string) {
	fmt.Println("waiting")
	addresses := strings.Split(bootstrap, ",")
	for ctx.Err() == nil {
		if conn, err := net.Dial("tcp", addresses[len(addresses)-1]); err == nil {
			conn.Close()
			break
		}
		time.Sleep(retry)
	}
	client := connect(bootstrap)
	create(ctx, client, "first", 1)
	write(ctx, client, "first", []byte("the first record"))
	fmt.Println("done")
}

func latency(ctx context.Context, client *kgo.Client) time.Duration {
	const warmUp, count = 500, 5000
	create(ctx, client, "peer-latency", 1)
	value := make([]byte, 1000)
	var times []time.Duration
	for range warmUp + count {
		began := time.Now()
		write(ctx, client, "peer-latency", value)
		times = append(times, time.Since(began))
	}
	times = times[warmUp:]
	slices.Sort(times)
	return times[count/2]
}

// rate returns the time of the last of three rounds, because a server's first ones mostly take memory from the system.
func rate(ctx context.Context, client *kgo.Client, size int) (took time.Duration) {
	value := make([]byte, size)
	for round := range 3 {
		topic := fmt.Sprint("peer-rate-", size, "-", round)
		if round > 0 {
			must(kadm.NewClient(client).DeleteTopic(ctx, fmt.Sprint("peer-rate-", size, "-", round-1)))
		}
		create(ctx, client, topic, ratePartitions)
		write(ctx, client, topic, value)

		began := time.Now()
		for range rateBytes / size {
			client.Produce(ctx, &kgo.Record{Topic: topic, Value: value}, func(record *kgo.Record, err error) { must(record, err) })
		}
		must(0, client.Flush(ctx))
		took = time.Since(began)
	}
	return took
}

func silence(ctx context.Context, client *kgo.Client) (longest time.Duration) {
	topic := fmt.Sprint("peer-silence-", os.Getpid())
	create(ctx, client, topic, 1)
	write(ctx, client, topic, nil)
	fmt.Println(must(kadm.NewClient(client).ListTopics(ctx, topic))[topic].Partitions[0].Leader)
	var longestAt time.Duration
	for start := time.Now(); time.Since(start) < 2*time.Second; {
		began := time.Now()
		write(ctx, client, topic, nil)
		if took := time.Since(began); took > longest {
			longest, longestAt = took, began.Sub(start)
		}
	}
	// This tells a failover from another stall.
	log.Printf("the slowest write began after %v, and took %v", longestAt, longest)
	return longest
}

// createMany ends when the metadata shows a leader for every partition.
func createMany(ctx context.Context, client *kgo.Client) time.Duration {
	const topics, partitions, perRequest = 1000, 10, 500
	admin := kadm.NewClient(client)
	create(ctx, client, "peer-warm-up", 1)
	var names []string
	for number := range topics {
		names = append(names, fmt.Sprint("peer-many-", number))
	}
	began := time.Now()
	for some := range slices.Chunk(names, perRequest) {
		must(0, must(admin.CreateTopics(ctx, partitions, replicas, nil, some...)).Error())
	}
	for led := 0; led < topics*partitions; {
		led = 0
		must(admin.ListTopics(ctx, names...)).EachPartition(func(partition kadm.PartitionDetail) {
			if partition.Err == nil && partition.Leader >= 0 {
				led++
			}
		})
	}
	return time.Since(began)
}
