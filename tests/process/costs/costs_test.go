package costs

import (
	"flag"
	"fmt"
	"math"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	countsFile = "counts.txt"
	heading    = "# What the everyday path costs. Allocations may differ by 5 %, other counts not at all.\n"
	// allocationTolerance allows for the hash seeds of maps, and for patch releases of Go.
	allocationTolerance = 0.05
)

var (
	update = flag.Bool("update", false, "write the measured counts to "+countsFile)
	server string
)

func TestMain(m *testing.M) { os.Exit(node.Main(&server, m.Run)) }

type measurement func(*testing.T) float64

var costs = []struct {
	name      string
	measure   measurement
	tolerance float64
}{
	{"bytes sorted for a byte produced, batches of 16 KiB", virtual(sortedBytes(16 << 10)), 0},
	{"bytes sorted for a byte produced, batches of 256 KiB", virtual(sortedBytes(256 << 10)), 0},
	{"bytes read for a byte fetched, batches of 16 KiB", readBytes(16 << 10), 0},
	{"bytes read for a byte fetched, batches of 256 KiB", readBytes(256 << 10), 0},
	{"bytes read for a byte fetched at the end of the log", virtual(freshReadBytes), 0},
	{"actors spawned for a produce", virtual(produceSpawns), 0},
	{"messages for a produce", virtual(produceMessages), 0},
	{"messages for each waiting reader", virtual(readerMessages), 0},
	{"commit notices for a steady produce on three nodes", virtual(commitNotices), 0},
	{"ms until a reader at a follower has a record", virtual(followerDelay), 0},
	{"bytes allocated for a produce and a fetch of 1 partition", virtual(allocatedBytes(1)), allocationTolerance},
	{"bytes allocated for a produce and a fetch of 500 partitions", virtual(allocatedBytes(500)), allocationTolerance},
	{"buffers allocated for a batch of 256 KiB", virtual(allocatedBatches), 0},
	{"fsyncs for a record", virtual(recordSyncs), 0},
	{"fsyncs for a request to 50 partitions", virtual(requestSyncs), 0},
	{"fsyncs for a transaction", virtual(transactionSyncs), 0},
	{"fsyncs for a new WAL file", virtual(walFileSyncs), 0},
	{"fsyncs for the first start", virtual(startSyncs), 0},
	{"allocations of the package initialisers", initialiserAllocations, allocationTolerance},
	{"allocations of the first start", startAllocations, allocationTolerance},
}

func virtual(measure measurement) measurement {
	return func(t *testing.T) (count float64) {
		synctest.Test(t, func(t *testing.T) { count = measure(t) })
		return count
	}
}

func TestNoCostRises(t *testing.T) {
	if node.Race || runtime.GOOS != "linux" {
		t.Skip("the counts are those of Linux without the race detector")
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // Pools have a cache for each processor.
	recorded, text := readCounts(t), heading
	for _, cost := range costs {
		want, found := recorded[cost.name]
		delete(recorded, cost.name)
		t.Run(cost.name, func(t *testing.T) {
			got := math.Round(100*cost.measure(t)) / 100
			t.Log(got)
			switch {
			case found && math.Abs(got-want) <= want*cost.tolerance:
			case *update:
				want = got
			case found && got > want:
				t.Errorf("the cost has risen from %v to %v", want, got)
			default:
				t.Errorf("the cost is %v, and not %v as in %s: record it with -update", got, want, countsFile)
			}
		})
		text += fmt.Sprintf("%-8v %s\n", want, cost.name)
	}
	if *update {
		must(t, os.WriteFile(countsFile, []byte(text), 0o644))
	} else if len(recorded) > 0 {
		t.Errorf("%s has counts that nothing measures: %v", countsFile, recorded)
	}
}

func readCounts(t *testing.T) map[string]float64 {
	text, err := os.ReadFile(countsFile)
	must(t, err)
	counts := map[string]float64{}
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		if words := strings.Fields(line); len(words) > 0 && words[0][0] != '#' {
			counts[strings.Join(words[1:], " ")], err = strconv.ParseFloat(words[0], 64)
			must(t, err)
		}
	}
	return counts
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
