package sim

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// Environment of a soak run: its duration, and for each worker process its number and how many there are.
const (
	timeVariable   = "CHRONIK_SIM_TIME"
	workerVariable = "CHRONIK_SIM_WORKER"
)

// outcome is what a worker tells.
type outcome struct {
	Sum    *exported
	Broken []string
}

// exported is a total as JSON.
type exported struct {
	Seeds    int
	Virtual  map[int]time.Duration
	Turns    uint64
	Crashes  int
	Pulls    int
	Counts   [16]int
	Faults   map[string]int
	Used     map[int]time.Duration
	Moves    map[string]int
	Records  int
	Length   time.Duration
	Sorter   sharedlogtest.Counts
	Exposure map[string]int
}

func (s *total) export() *exported {
	c := s.counts
	return &exported{s.seeds, s.virtual, s.turns, s.crashes, s.pulls,
		[16]int{
			c.plain, c.idempotent, c.repeated, c.committed, c.aborted, c.commits, c.offsets, c.read, c.compared, c.handed,
			c.logins, c.refused, c.changed, c.shared, c.schemas, c.compacted,
		}, s.faults, s.used, s.moves, s.records, s.length, s.sorter, s.exposure}
}

func (s *total) merge(e *exported) {
	s.seeds += e.Seeds
	s.turns += e.Turns
	s.crashes += e.Crashes
	s.pulls += e.Pulls
	for nodes, d := range e.Virtual {
		s.virtual[nodes] += d
		s.used[nodes] += e.Used[nodes]
	}
	s.sorter.Add(e.Sorter)
	s.records += e.Records
	s.length += e.Length
	addCounts(s.faults, e.Faults)
	addCounts(s.moves, e.Moves)
	addCounts(s.exposure, e.Exposure)
	c := e.Counts
	s.counts.add(counts{
		c[0], c[1], c[2], c[3], c[4], c[5], c[6], c[7], c[8], c[9], c[10], c[11], c[12], c[13], c[14], c[15],
	})
}

// soakTime returns the duration of a soak run.
func soakTime(t *testing.T) time.Duration {
	length, err := time.ParseDuration(os.Getenv(timeVariable))
	if err != nil {
		t.Fatalf("%s: %v", timeVariable, err)
	}
	return length
}

// soak runs new seeds for a time, in as many processes as there are processors: the random numbers of a process
// come from one seed at a time.
func soak(t *testing.T) {
	length := soakTime(t)
	begun, sum := time.Now(), newTotal()
	first := *firstSeed
	if first == 1 {
		first = uint64(begun.Unix()) * 1000
	}
	t.Logf("seeds from %d on", first)
	var mu sync.Mutex
	var all sync.WaitGroup
	workers := runtime.NumCPU()
	for i := range workers {
		all.Go(func() {
			out, err := work(t, first, i, workers, length)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Errorf("worker %d: %v", i, err)
				return
			}
			sum.merge(out.Sum)
			for _, broken := range out.Broken {
				t.Error(broken)
			}
		})
	}
	all.Wait()
	if sum.seeds == 0 {
		t.Errorf("no seed was run, with %d nodes (0: any number) and %v", *nodeCount, length)
	}
	if sum.length.Hours() < *soakHours {
		t.Errorf("got %.0f virtual hours within %v, want %.0f", sum.length.Hours(), length, *soakHours)
	}
	t.Log(sum.report(time.Since(begun)))
}

// mark begins the line with the outcome of a worker.
const mark = "outcome: "

// work runs one worker.
func work(t *testing.T, first uint64, i, workers int, length time.Duration) (*outcome, error) {
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v", "-seed", fmt.Sprint(first),
		"-hours", fmt.Sprint(*soakHours/float64(workers)),
		"-nodes", fmt.Sprint(*nodeCount), fmt.Sprintf("-people=%t", *onlyPeople), fmt.Sprintf("-every=%t", *every), "-test.timeout", flag.Lookup("test.timeout").Value.String())
	command.Env = append(os.Environ(), "GOMAXPROCS=1", fmt.Sprintf("%s=%d/%d", workerVariable, i, workers),
		fmt.Sprintf("%s=%v", timeVariable, length))
	output, err := command.CombinedOutput()
	for line := range bytes.Lines(output) {
		if text, is := bytes.CutPrefix(line, []byte(mark)); is {
			out := new(outcome)
			return out, json.Unmarshal(text, out)
		}
	}
	return nil, fmt.Errorf("%v without an outcome:\n%s", err, output[max(0, len(output)-4000):])
}

// soakWorker runs this process's share of the seeds of a soak run, and prints the outcome.
func soakWorker(t *testing.T, optionsOf func(seed uint64) options) {
	var i, workers uint64
	if _, err := fmt.Sscanf(os.Getenv(workerVariable), "%d/%d", &i, &workers); err != nil {
		t.Fatalf("%s: %v", workerVariable, err)
	}
	length := soakTime(t)
	// A run keeps little, and how much changes all the time. With a ballast the heap keeps its size, and memory is
	// not given to the system and fetched again, which takes a tenth of the time.
	defer runtime.KeepAlive(make([]byte, 64<<20))
	debug.SetGCPercent(200)
	runtime.MemProfileRate = 0
	begun, sum := time.Now(), newTotal()
	var broken []string
	wanted := uint64(0)
	enough := func() bool { return *soakHours > 0 && sum.length.Hours() >= *soakHours }
	for seed := *firstSeed; time.Since(begun) < length && !enough(); seed++ {
		o := optionsOf(seed)
		if *nodeCount != 0 && o.kind() != *nodeCount || *onlyPeople && o.kind() != 0 {
			continue
		}
		if wanted++; wanted%workers != i {
			continue
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			defer func() { // the other seeds go on
				if reason := recover(); reason != nil {
					broken = append(broken, fmt.Sprintf("seed %d: panic: %v\n%s\n%s", seed, reason, debug.Stack(), o.again()))
				}
			}()
			r := simulate(t, o)
			sum.add(r)
			if r.broken != nil {
				last := r.story[max(0, len(r.story)-10):]
				broken = append(broken, fmt.Sprintf("seed %d: %v\n%s\n%s", seed, r.broken, strings.Join(last, "\n"), o.again()))
			}
		})
	}
	text, err := json.Marshal(outcome{Sum: sum.export(), Broken: broken})
	if err != nil {
		t.Fatal(err)
	}
	fmt.Println(mark + string(text))
}
