package cluster

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

func TestAScrubReachesEveryNodeOrFails(t *testing.T) {
	inCluster(t, 3, nil, func(w *world) {
		w.create("orders", 2, 3)
		w.run(1, &statusCommand{Wait: deadline}).succeeds("SCRUBBED", "never")
		w.run(1, &Scrub{Node: new(int32(9))}).fails("has no node 9")
		w.run(1, &Scrub{Node: new(int32(2)), Wait: true}).succeeds("node 2 has read all")
		w.run(1, &Scrub{Wait: true}).succeeds("node 1 has read all", "node 2 has read all", "node 3 has read all")
		time.Sleep(2 * time.Second)
		status, err := w.node(3).Status(w.t.Context())
		w.must(nil, err)
		for i, want := range []uint64{1, 2, 1} {
			if got := status.Nodes[i].Scrub; got == nil || got.Ended != want || got.LastPass.IsZero() {
				w.t.Errorf("node %d: got %+v, want %d passes", i+1, got, want)
			}
		}
		w.run(3, &statusCommand{}).succeeds("s ago")
		w.kill(3)
		time.Sleep(10 * time.Second)
		w.run(1, &Scrub{Wait: true}).fails("node 2 has read all", "node 3 could not be scrubbed")
	})
}

// scriptedScrubber is a node that gives its reports in order, and then repeats the last one.
type scriptedScrubber []string

func (s *scriptedScrubber) RoundTrip(r *http.Request) (*http.Response, error) {
	body := `{"node_id": 1}`
	if r.URL.Path == "/admin/scrub" {
		if body = (*s)[0]; len(*s) > 1 {
			*s = (*s)[1:]
		}
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestAScrubWaitsForItsOwnPassAndForRepairs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const running, clean = `{"pass": 2, "ended": 1}`, `{"pass": 2, "ended": 2}`
		const damaged = `{"pass": 2, "ended": 2, "problems": ["damage in orders-0"]}`
		run := func(reports ...string) *invocation {
			return invoke(t, nodeapi.Over(new(scriptedScrubber(reports)), 1), &Scrub{Wait: true})
		}
		run(running, running, damaged).fails("orders-0")
		run(running, `{"pass": 2, "ended": 2, "checking": true}`, damaged).fails("orders-0")
		run(running, damaged, damaged, clean).succeeds("no damage remains")
		var copying []string
		for step := range int(3 * repairPatience / changeEvery) {
			copying = append(copying, fmt.Sprintf(`{"repair_progress": %d, %s`, step, damaged[1:]))
		}
		run(copying...).fails("orders-0")
		run(append(copying, clean)...).succeeds("no damage remains")
		run(running, `{}`, `{"pass": 1}`, `{"pass": 1, "ended": 1}`).succeeds("no damage remains")
	})
}
