//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/drive"
)

// bench holds the options and the results of one invocation of the harness.
type bench struct {
	dir      string // of this run, removed at the end
	from     string // a bundle with all programs; empty: they are built
	programs programs
	// certificate is the PEM file with the TLS certificate and key of all brokers.
	certificate  string
	kafka        kafkaFiles
	javaProducer *client // nil until a scenario needs it

	args     []string // the command line
	jsonFile string
	resume   bool              // continue the interrupted run of jsonFile
	revision string            // Git commit of the server, if it was built here
	versions map[string]string // of the measured software
	sizes    sizes
	systems  []string // that take part
	rounds   int
	duration time.Duration // of one run
	readMiB  int
	warm     time.Duration
	maxWarm  time.Duration
	profile  bool
	actors   bool // report the CPU use of actors
	short    bool
	memory   bool // the folder may lie in memory

	longRounds int
	steady     time.Duration // of a steady-state run
	sustained  time.Duration // of the measured flood of a sustained run
	sortAfter  time.Duration // storage.sort_after where a scenario sorts by age
	fixedRate  time.Duration // of a run at a fixed rate; 0: four times duration
	storedMiB  int
	profileDir string // for CPU profiles; empty: none are taken

	scenario string // the current scenario; empty while nothing is measured
	round    int    // its current round, from 0

	on   testbed // the current testbed
	data string  // folder for the files of its nodes

	topics  int                // made so far
	peaks   map[string]float64 // most records of paceRecord bytes per second, by system
	reading map[string]string  // the topic that consumers read, by system
	rows    []row
	kinds   []kindUsage

	fastest  float64 // most bytes a second that a flood has written on this testbed
	wanted   []goal  // are reported even if they were not measured
	warmUps  []warmUpRecord
	seconds  map[string]float64 // by scenario
	failures []failure
}

func main() {
	stats.MaybeExecDelayed()
	drive.Main()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench-peers:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	b := &bench{
		args: args, sizes: fullSizes, peaks: map[string]float64{}, reading: map[string]string{},
		seconds: map[string]float64{},
	}
	var wanted, systems, folder, bundle string
	flags := flag.NewFlagSet("bench-peers", flag.ContinueOnError)
	b.defineLengths(flags)
	flags.StringVar(&wanted, "scenarios", "peers", "comma-separated names, glob patterns, or the sets "+
		"peers, broker, goals and published; list prints the names")
	flags.StringVar(&systems, "systems", "chronik,kafka,kafka-flush,nats,nats-always,floor", "systems to run")
	flags.StringVar(&b.profileDir, "cpuprofile", "", "save Chronik's CPU profiles in this directory")
	flags.BoolVar(&b.profile, "pprof", false, "let Chronik serve profiles and print where")
	flags.BoolVar(&b.actors, "actors", false, "report the CPU use of each kind of actor; best with -for 10s")
	flags.BoolVar(&b.short, "short", false, "one node beside the floor; fails on gross regressions")
	flags.StringVar(&b.programs.server, "server", "", "take this chronik-server and do not build one")
	flags.StringVar(&b.programs.before, "before", "", "the chronik-server of the last release, or a later one")
	flags.StringVar(&bundle, "bundle", "", "only gather here what a machine without Go and Maven needs")
	flags.StringVar(&b.from, "from", "", "take all programs from such a bundle")
	flags.StringVar(&folder, "dir", "tests/bench/results", "folder on the disk to measure")
	flags.BoolVar(&b.memory, "memory", false, "let -dir lie in memory, to see what is left without a disk")
	flags.StringVar(&b.jsonFile, "json", "", "write the results to this file, and not to standard output")
	flags.BoolVar(&b.resume, "resume", false, "if -json has an interrupted run of this command, complete it")
	small := flags.Bool("small", false, "use little data on dedicated nodes, to check that the scenarios work")
	timeout := flags.Duration("timeout", 24*time.Hour, "stop after this time and report what was measured")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if wanted == "list" {
		printScenarios(os.Stdout)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, *timeout)
	defer cancel()
	if *small {
		b.sizes = smallSizes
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
	if slices.Contains(strings.Split(wanted, ","), goalsSet) {
		b.wanted = goals
	}
	b.systems = slices.DeleteFunc(b.systems, func(name string) bool { return !anyIncludes(chosen, name) })
	return b.measure(ctx, folder, chosen)
}

// defineLengths defines the flags for the length and the size of runs.
func (b *bench) defineLengths(flags *flag.FlagSet) {
	flags.IntVar(&b.rounds, "rounds", 5, "alternating runs of a scenario; without a goal at most three")
	flags.DurationVar(&b.duration, "for", 3*time.Second, "length of one run")
	flags.DurationVar(&b.fixedRate, "fixed-rate-for", 0, "length of a run at a fixed rate; 0: four times -for")
	flags.DurationVar(&b.steady, "steady", 5*time.Minute, "length of a steady-state run, with its warm-up")
	flags.DurationVar(&b.sustained, "sustained", 30*time.Second, "length of the flood of a sustained run")
	flags.DurationVar(&b.sortAfter, "sort-after", 2*time.Second, "storage.sort_after where a scenario sets it")
	flags.IntVar(&b.longRounds, "long-rounds", 3, "most rounds of a long scenario")
	flags.IntVar(&b.storedMiB, "stored-mib", 2048, "MiB of records for start-stored and consume-cold*-p1000")
	flags.IntVar(&b.sizes.retainedMiB, "retained-mib", b.sizes.retainedMiB, "MiB retained in the steady state")
	flags.IntVar(&b.readMiB, "mib", 1024, "MiB that consumers read")
	flags.DurationVar(&b.warm, "warm", 3*time.Second, "length of the first flood of each system; 0: no warm-up")
	flags.DurationVar(&b.maxWarm, "max-warm", 5*time.Minute, "longest warm-up for a scenario, per Kafka node")
}

// measure runs the chosen scenarios with their files in folder, and reports the results.
func (b *bench) measure(ctx context.Context, folder string, chosen []*scenario) (err error) {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp(folder, "peers-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.dir)
	defer b.stopJavaProducer()
	if err := b.prepare(ctx); err != nil {
		return err
	}
	b.versions = b.findVersions()
	if b.resume {
		if chosen, err = b.resumeRun(chosen); err != nil {
			return err
		}
	}
	if !b.short && b.warm > 0 {
		// The kernel usually reuses the pages that were freed last, so this is enough for a flood.
		if err := stats.TouchMemory(int64(2 * b.duration.Seconds() * maxBytesPerSecond)); err != nil {
			return err
		}
	}
	for _, on := range testbeds {
		if ctx.Err() == nil {
			b.runTestbed(ctx, on, chosen)
		}
	}
	return errors.Join(ctx.Err(), b.report(ctx.Err() != nil))
}

// result returns what was measured so far.
func (b *bench) result(interrupted bool) (*result, error) {
	machine, err := describeMachine()
	rows := slices.Concat(b.rows, floodMeans(b.rows))
	return &result{
		Command: b.command(), Date: time.Now().UTC().Format(time.DateOnly), Machine: machine, Versions: b.versions,
		Rounds: b.rounds, Seconds: b.duration.Seconds(), Rows: rows,
		Goals:  evaluateGoals(slices.Concat(meanGoals, goals), rows),
		Actors: b.kinds, WarmUps: b.warmUps, ScenarioSeconds: b.seconds, Failures: b.failures,
		Interrupted: interrupted,
	}, err
}

func (b *bench) command() string {
	return "go run ./tests/bench/peers " + strings.Join(withoutPaths(b.args), " ")
}

// withoutPaths replaces the absolute paths among args, which mean nothing on another machine, by their last
// element.
func withoutPaths(args []string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		if filepath.IsAbs(arg) {
			args[i] = filepath.Base(arg)
		}
	}
	return args
}

// saveProgress writes the file of -json, so that a run that is killed keeps what it has.
func (b *bench) saveProgress() {
	if b.jsonFile == "" {
		return
	}
	r, err := b.result(true)
	if err == nil {
		err = r.write(b.jsonFile)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "the results so far are not saved:", err) // The last attempt fails the command.
	}
}

// report prints the results, also of an interrupted run. It fails if a scenario failed, and with -short if
// there is a regression.
func (b *bench) report(interrupted bool) error {
	r, err := b.result(interrupted)
	printTable(os.Stdout, r.Rows, b.systems)
	printFailures(os.Stdout, b.failures)
	printWorseThanBefore(os.Stdout, b.rows)
	printActorUsage(os.Stdout, b.kinds)
	printGoals(os.Stdout, r.Goals, b.wanted)
	fmt.Println()
	if err := errors.Join(err, r.write(b.jsonFile)); err != nil {
		return err
	}
	for _, f := range b.failures {
		err = errors.Join(err, fmt.Errorf("%s failed in %s", f.System, f.Scenario))
	}
	if err != nil {
		return err
	}
	if worse := regressions(b.rows); b.short && len(worse) > 0 {
		slices.Sort(worse)
		return errors.New("gross regressions:\n  " + strings.Join(worse, "\n  "))
	}
	return nil
}
