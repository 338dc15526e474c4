// Writes each line of its input to a topic with franz-go, and prints it when it is acknowledged.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"kr.invalid/interop/steps"
)

func main() {
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.DefaultProduceTopic(os.Args[2]),
		// A retry waits for new metadata, which takes up to 5 seconds by default.
		kgo.MetadataMinAge(100 * time.Millisecond),
	}
	if os.Args[3] != "idempotent" {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	client := steps.Must(kgo.NewClient(options...))
	defer client.Close()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		steps.Must(client.ProduceSync(context.Background(), kgo.StringRecord(input.Text())).First())
		fmt.Println(input.Text())
	}
}
