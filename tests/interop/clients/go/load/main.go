// Load generator and verifier for the interop suites, on franz-go with its defaults: idempotent, with acks=all.
//
//	load       writes until SIGTERM and prints a line for each acknowledged record
//	verify     reads a topic and compares it with what `load` printed
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	partitions        = 6
	replicationFactor = 3
)

type options struct {
	brokers  []string
	topic    string
	acked    string
	pause    time.Duration
	deadline time.Duration
}

func main() {
	if len(os.Args) < 2 {
		fail(fmt.Errorf("usage: load load|verify -brokers LIST -topic NAME ..."))
	}
	var opts options
	flags := flag.NewFlagSet(os.Args[1], flag.ExitOnError)
	brokers := flags.String("brokers", "", "bootstrap servers, as comma-separated HOST:PORT")
	flags.StringVar(&opts.topic, "topic", "", "topic, created by load")
	flags.StringVar(&opts.acked, "acked", "", "file with the output of load")
	flags.DurationVar(&opts.pause, "pause", 0, "pause before each record of load")
	flags.DurationVar(&opts.deadline, "deadline", 2*time.Minute, "overall timeout")
	_ = flags.Parse(os.Args[2:])
	opts.brokers = strings.Split(*brokers, ",")

	ctx, cancel := context.WithTimeout(context.Background(), opts.deadline)
	defer cancel()
	run := map[string]func(context.Context, options) error{"load": load, "verify": verify}[os.Args[1]]
	if run == nil {
		fail(fmt.Errorf("no command %q", os.Args[1]))
	}
	if err := run(ctx, opts); err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "load:", err)
	os.Exit(1)
}

func createTopic(ctx context.Context, opts options) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(opts.brokers...))
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = kadm.NewClient(client).CreateTopic(ctx, partitions, replicationFactor, nil, opts.topic)
	if err != nil {
		return fmt.Errorf("create topic %s: %w", opts.topic, err)
	}
	return nil
}
