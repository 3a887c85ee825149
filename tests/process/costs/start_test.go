package costs

import (
	"context"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/node"
)

func startSyncs(t *testing.T) float64 {
	return median(func() int64 {
		// A start syncs each parent directory, so the path on the disk in memory must not be that of the checkout.
		n := startNode(t, 0, func(n *testcluster.Node) { n.Config.DataDir = "/var/lib/chronik" })
		synctest.Wait()
		syncs := n.syncs.Load()
		must(t, n.Kill())
		return syncs
	})
}

func initialiserAllocations(t *testing.T) float64 {
	command := exec.Command(server, "version")
	command.Env = []string{"GODEBUG=inittrace=1"}
	trace, err := command.CombinedOutput()
	must(t, err)
	return sumMatches(t, `(?m)^init .* (\d+) allocs$`, trace)
}

// startAllocations counts from the start of the process to the first request for its metrics.
func startAllocations(t *testing.T) float64 {
	start := func() float64 {
		ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
		defer cancel()
		address, err := node.FreeAddress()
		must(t, err)
		process, err := node.Start(ctx, node.Options{
			Binary: server, Data: t.TempDir(), Address: "127.0.0.1:0", HTTP: address,
			Env: []string{"GOMAXPROCS=2", "GOMEMLIMIT=1GiB"}, // The node sizes itself by the machine.
		})
		must(t, err)
		defer process.Kill()
		response, err := (&http.Client{Timeout: node.Deadline}).Get("http://" + address + "/metrics")
		must(t, err)
		defer response.Body.Close()
		metrics, err := io.ReadAll(response.Body)
		must(t, err)
		return sumMatches(t, `(?m)^go_memstats_mallocs_total (\S+)$`, metrics)
	}
	return min(start(), start(), start())
}

func sumMatches(t *testing.T, pattern string, text []byte) (sum float64) {
	for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
		number, err := strconv.ParseFloat(string(match[1]), 64)
		must(t, err)
		sum += number
	}
	if sum == 0 {
		t.Fatalf("nothing matches %s in:\n%s", pattern, text)
	}
	return sum
}
