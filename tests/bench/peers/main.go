//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// bench is one run of the driver.
type bench struct {
	dir      string // of this run, removed at the end
	from     string // a bundle with all programs; empty: they are built
	programs programs
	// certificate is a file with the one that all brokers use for TLS, and its key.
	certificate string
	kafka       kafkaFiles

	systems  []string // that take part
	rounds   int
	duration time.Duration // of one run
	readMiB  int
	warm     time.Duration
	profile  bool
	actors   bool // tell which worked most
	short    bool
	memory   bool // the folder may lie in memory

	on   testbed // where it is now
	data string  // folder for the files of its nodes

	topics  int                // made so far
	peaks   map[string]float64 // most records of paceRecord bytes per second, by system
	reading map[string]string  // the topic that consumers read, by system
	rows    []row
	kinds   []kindUsage

	failures []failure
}

func main() {
	stats.MaybeExecDelayed()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench-peers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	b := &bench{peaks: map[string]float64{}, reading: map[string]string{}}
	var wanted, systems, folder, bundle string
	flags := flag.NewFlagSet("bench-peers", flag.ContinueOnError)
	flags.StringVar(&wanted, "scenarios", "", "scenarios, with commas between; all if empty; "+
		"goals: those that have one; list prints them")
	flags.StringVar(&systems, "systems", "chronik,kafka,kafka-flush,nats,nats-always,floor", "who takes part")
	flags.IntVar(&b.rounds, "rounds", 5, "alternating runs of a scenario; without a goal at most three")
	flags.DurationVar(&b.duration, "for", 3*time.Second, "length of one run; at a fixed rate four times as long")
	flags.IntVar(&b.readMiB, "mib", 1024, "MiB that consumers read")
	flags.DurationVar(&b.warm, "warm", 5*time.Second, "load on each system before it is measured; 0: none")
	flags.BoolVar(&b.profile, "pprof", false, "let Chronik serve profiles and print where")
	flags.BoolVar(&b.actors, "actors", false, "tell which actors worked most; best with -for 10s")
	flags.BoolVar(&b.short, "short", false, "one node beside the floor; fails on gross regressions")
	flags.StringVar(&b.programs.server, "server", "", "take this chronik-server and do not build one")
	flags.StringVar(&b.programs.before, "before", "", "a chronik-server that takes part too, as before")
	flags.StringVar(&bundle, "bundle", "", "only gather here what a machine without Go and Maven needs")
	flags.StringVar(&b.from, "from", "", "take all programs from such a bundle")
	flags.StringVar(&folder, "dir", "tests/bench/results", "folder on the disk to measure")
	flags.BoolVar(&b.memory, "memory", false, "let -dir lie in memory, to see what is left without a disk")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if wanted == "list" {
		list(os.Stdout)
		return nil
	}
	if b.short {
		wanted, systems = "produce-1k,consume,serial", "chronik,floor"
		b.rounds, b.duration, b.readMiB, b.warm = 3, 3*time.Second, 256, 2*time.Second
	}
	b.systems = strings.Split(systems, ",")
	if b.programs.before != "" {
		b.systems = append(b.systems, beforeName)
	}
	if bundle != "" {
		return b.bundle(ctx, bundle)
	}
	chosen, err := choose(wanted)
	if err != nil {
		return err
	}
	return b.measure(ctx, folder, chosen)
}

// measure runs scenarios with their files in a folder, and prints what there is to tell.
func (b *bench) measure(ctx context.Context, folder string, chosen []*scenario) (err error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp(folder, "peers-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	if err := b.prepare(ctx); err != nil {
		return err
	}
	if !b.short && b.warm > 0 {
		// As a rule what was freed last is used again first, so this much does for a flood.
		if err := stats.TouchMemory(int64(2 * b.duration.Seconds() * maxBytesPerSecond)); err != nil {
			return err
		}
	}
	for _, on := range testbeds {
		if err = b.runTestbed(ctx, on, chosen); err != nil {
			break
		}
	}
	return errors.Join(err, b.report())
}

// list prints what there is.
func list(w *os.File) {
	for i := range scenarios {
		fmt.Fprintf(w, "%-20s nodes: %d  %s\n", scenarios[i].name, scenarios[i].on.nodes, scenarios[i].about)
	}
}

// choose returns the scenarios of these names, in the order in which they run.
func choose(names string) ([]*scenario, error) {
	var chosen []*scenario
	wanted := map[string]bool{}
	for _, name := range strings.Split(names, ",") {
		wanted[name] = name != ""
	}
	withGoal := wanted["goals"]
	delete(wanted, "goals")
	for i := range scenarios {
		if names == "" || wanted[scenarios[i].name] || withGoal && hasGoal(scenarios[i].name) {
			chosen = append(chosen, &scenarios[i])
			delete(wanted, scenarios[i].name)
		}
	}
	for name, left := range wanted {
		if left {
			return nil, fmt.Errorf("there is no scenario %s; -scenarios list prints them", name)
		}
	}
	return chosen, nil
}

// report prints everything there is, also of a run that was interrupted. It fails when the short form saw a
// regression.
func (b *bench) report() error {
	printTable(os.Stdout, b.rows, b.systems)
	printFailures(os.Stdout, b.failures)
	printActorUsage(os.Stdout, b.kinds)
	evaluated := evaluateGoals(b.rows)
	printGoals(os.Stdout, evaluated)
	machine, err := describeMachine()
	if err != nil {
		return err
	}
	r := result{
		Machine: machine, Versions: b.versions(), Rounds: b.rounds, Seconds: b.duration.Seconds(), Rows: b.rows,
		Goals: evaluated, Actors: b.kinds, Failures: b.failures,
	}
	fmt.Println()
	if err := r.print(os.Stdout); err != nil {
		return err
	}
	if worse := regressions(b.rows); b.short && len(worse) > 0 {
		slices.Sort(worse)
		return errors.New("gross regressions:\n  " + strings.Join(worse, "\n  "))
	}
	return nil
}
