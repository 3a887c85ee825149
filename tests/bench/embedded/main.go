//go:build unix

package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

var (
	systemList = flag.String("systems", "actors,franz-go,franz-go-tuned,nats", "what to measure")
	loadList   = flag.String("loads", "100x5000,1024x5000,1024x100,1024x1", "BYTESxUNACKNOWLEDGED of each load")
	rounds     = flag.Int("rounds", 5, "runs of each system and load; the table has their medians")
	duration   = flag.Duration("for", 2*time.Second, "length of one run")
	before     = flag.String("before", "", "this program of another version, for -systems actors,before")
	single     = flag.Bool("single", false, "run one system and one load in this process, and print JSON")
	profile    = flag.String("cpuprofile", "", "with -single, write a CPU profile to this file")
)

// systems start a broker in a directory, with a consumer and a producer that serve the load.
var systems = map[string]func(dir string, l *load){
	"actors": startActors, "franz-go": startFranz, "franz-go-tuned": startTunedFranz, "nats": startNATS,
}

func main() {
	flag.Parse()
	if *single {
		runSingle()
		return
	}
	names := strings.Split(*systemList, ",")
	if slices.Contains(names, "before") != (*before != "") {
		check(errors.New("the system before and the flag -before need each other"))
	}
	fmt.Printf("| load | system | records/s | CPU per record | p99 | %s / this: rate; CPU; p99 |\n", names[0])
	fmt.Println("| --- | --- | --- | --- | --- | --- |")
	for shape := range strings.SplitSeq(*loadList, ",") {
		results := make([][]result, len(names))
		for range *rounds {
			for i, name := range names {
				results[i] = append(results[i], runProcess(name, shape))
			}
		}
		first := median(results[0])
		for i, name := range names {
			r := median(results[i])
			fmt.Printf("| %s | %s | %.0f | %.1f µs | %.1f ms | %.2f; %.2f; %.2f |\n",
				shape, name, r.Rate, r.CPU*1e6, r.P99*1e3, first.Rate/r.Rate, first.CPU/r.CPU, first.P99/r.P99)
		}
	}
}

// runProcess gives each run a process of its own, so that no run inherits the heap of another.
func runProcess(system, shape string) (r result) {
	dir, err := os.MkdirTemp("", "chronik-bench-")
	check(err)
	ctx, cancel := context.WithTimeout(context.Background(), *duration+2*time.Minute)
	defer cancel()
	program := os.Args[0]
	if system == "before" {
		program, system = *before, "actors"
	}
	command := exec.CommandContext(ctx, program,
		"-single", "-systems", system, "-loads", shape, "-for", duration.String(), dir)
	command.Stderr = os.Stderr
	output, err := command.Output()
	check(os.RemoveAll(dir))
	check(err)
	check(json.Unmarshal(output, &r))
	return r
}

func runSingle() {
	var size, window int
	_, err := fmt.Sscanf(*loadList, "%dx%d", &size, &window)
	if err != nil || size < 8 || window < 1 || systems[*systemList] == nil || flag.NArg() != 1 {
		check(fmt.Errorf("want a known system, a load such as 1024x100, and a directory; got %q", os.Args[1:]))
	}
	l := newLoad(size, window)
	systems[*systemList](flag.Arg(0), l)
	check(json.NewEncoder(os.Stdout).Encode(l.measure()))
}

func median(results []result) result {
	var rate, cpu, p99 []float64
	for _, r := range results {
		rate, cpu, p99 = append(rate, r.Rate), append(cpu, r.CPU), append(p99, r.P99)
	}
	middle := func(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
	return result{Rate: middle(rate), CPU: middle(cpu), P99: middle(p99)}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
