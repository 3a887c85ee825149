//go:build linux

package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/bench/jobs"
)

// task is what the command line asks for.
type task struct {
	broker, topic string
	keptTopic     string
	ca            string
	partitions    int
	mib, record   int
	passes        int
	connections   int
	inFlight      int
	duration      time.Duration

	acks, compression  string
	spread             bool
	batch              int
	rate               float64
	groups             int
	keys, lagMiB       int
	active, perRequest int // partitions

	retention, segment int // bytes for each partition

	jobs jobs.Load
}

var commands = map[string]func(task) (any, error){
	"produce":  produce,
	"consume":  consume,
	"small":    small,
	"commit":   commit,
	"transact": transact,
	"poll":     poll,
	"hold":     hold,
	"flood":    flood,
	"pace":     pace,
	"acked":    paceAcknowledged,
	"groups":   groups,
	"tail":     tail,
	"steady":   steady,
	"phases":   phases,
	"batches":  batches,
	"behind":   behind,
	"light":    light,
	"fill":     fill,
	"saturate": saturate,
	"skim":     skim,
	"first":    first,
	"probe":    probe,
	"share":    share,
	"shares":   shares,
	"queue":    queue,
	"state":    state,
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "load:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 || commands[args[0]] == nil {
		return fmt.Errorf("want one of %s", strings.Join(slices.Sorted(maps.Keys(commands)), ", "))
	}
	var t task
	flags := flag.NewFlagSet(args[0], flag.ContinueOnError)
	flags.StringVar(&t.broker, "broker", "", "address of the broker, or of several with commas between")
	flags.StringVar(&t.ca, "ca", "", "file with the certificate of the brokers, for those with TLS")
	flags.StringVar(&t.topic, "topic", "", "topic")
	flags.StringVar(&t.keptTopic, "kept", "", "topic with a long retention")
	flags.IntVar(&t.retention, "retention", 0, "retention.bytes of the topic")
	flags.IntVar(&t.segment, "segment", 0, "segment.bytes of the topic")
	flags.IntVar(&t.partitions, "partitions", 1, "partitions of the topic")
	flags.IntVar(&t.mib, "mib", 1, "MiB of record values")
	flags.IntVar(&t.passes, "passes", 1, "times that as much is consumed")
	flags.IntVar(&t.record, "record", 1024, "bytes of a record value")
	flags.IntVar(&t.connections, "connections", 1, "connections")
	flags.DurationVar(&t.duration, "for", time.Second, "how long")
	flags.StringVar(&t.acks, "acks", "all", "all or 1")
	flags.StringVar(&t.compression, "compression", "none", "none or lz4; for the light client, none or zstd")
	flags.BoolVar(&t.spread, "spread", false, "give each record to the next partition, not each batch")
	flags.IntVar(&t.batch, "batch", 0, "most bytes in a batch; 0: as many as the client likes")
	flags.Float64Var(&t.rate, "rate", 1000, "records per second")
	flags.IntVar(&t.groups, "groups", 1, "consumer groups, or share groups")
	flags.IntVar(&t.keys, "keys", 0, "how many keys the records have; 0: none")
	flags.IntVar(&t.lagMiB, "lag-mib", 0, "MiB that a consumer may be behind the producers; 0: no consumer")
	flags.IntVar(&t.active, "active", 0, "how many of the first partitions get batches; 0: all")
	flags.IntVar(&t.perRequest, "per-request", 1, "batches in a request")
	flags.IntVar(&t.inFlight, "in-flight", 5, "requests that a light producer has in flight")
	t.jobs.DefineFlags(flags)
	if err := flags.Parse(args[1:]); err != nil {
		return err
	}
	result, err := commands[args[0]](t)
	if err != nil || result == nil {
		return err
	}
	return bench.Print(result)
}
