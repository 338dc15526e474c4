// Package steps runs the steps of ../../scenario.toml that a client library offers and prints the result of each as a
// line of JSON. A step fails by panicking, which Check and Equal do.
package steps

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"time"
)

// Partitions of the topic that every step uses.
const Partitions = 3

// Client holds the arguments of a program.
type Client struct {
	Bootstrap []string
	// Prefix of every topic and group.
	Prefix string
	Orders string
	Group  string
}

// Step is one call, or a few that belong together.
type Step struct {
	Name string
	Run  func(ctx context.Context)
}

// Arguments reads the bootstrap servers and the prefix.
func Arguments() Client {
	prefix := os.Args[2]
	return Client{strings.Split(os.Args[1], ","), prefix, prefix + "-orders", prefix + "-readers"}
}

// Run runs every step; one that fails does not stop the others.
func Run(steps []Step) {
	out := json.NewEncoder(os.Stdout)
	for _, step := range steps {
		began := time.Now()
		failure := run(step)
		Check(out.Encode(map[string]any{"step": step.Name, "seconds": time.Since(began).Seconds(), "error": failure}))
	}
}

func run(step Step) (failure any) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	defer func() {
		if thrown := recover(); thrown != nil {
			failure = fmt.Sprint(thrown)
		}
	}()
	step.Run(ctx)
	return nil
}

// Check fails the step if there is an error.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns the value of a call that succeeded.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Equal fails the step unless both are the same.
func Equal[T any](want, got T, what string) {
	if !reflect.DeepEqual(want, got) {
		panic(fmt.Sprintf("%s: got %v, want %v", what, got, want))
	}
}

// Until polls a condition that the cluster meets a moment after its answer, such as new metadata on every broker.
func Until(ctx context.Context, what string, met func() bool) {
	for !met() {
		select {
		case <-ctx.Done():
			panic("waited until " + what)
		case <-time.After(20 * time.Millisecond):
		}
	}
}
