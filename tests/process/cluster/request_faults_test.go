package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

// A script arms faults at a node that does not lead, and learns from the exit status whether they have fired.
func TestFaultsOnRequestsReachTheWholeCluster(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Env: []string{"CHRONIK_ADMIN_FAULTS=true"}, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	c.CreateAssigned(topic, [][]int32{{2, 1, 3}})
	c.AwaitPreferred(lab.Patience, topic)
	run := func(succeeds bool, line, want string) string {
		t.Helper()
		output, err := c.Node(1).Command(strings.Fields("fault request " + line)...)
		if (err == nil) != succeeds || !strings.Contains(output, want) {
			t.Fatalf("%s: got %v and %q, want %q", line, err, output, want)
		}
		return output
	}
	produce := func(options ...kgo.Opt) (offset int64, err error) {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.Seeds()...), kgo.MetadataMinAge(10*time.Millisecond))...)
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		record, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).First()
		return record.Offset, err
	}

	run(false, "check", "there is no fault")
	run(true, "add drop-response produce --topic orders --times 2 --name lost", "fault lost is armed on nodes 1,2,3")
	run(false, "check", "fault lost has never fired")
	if offset, err := produce(); err != nil || offset != 0 {
		t.Errorf("the idempotent producer got the offset %d and %v", offset, err)
	}
	var checked admin.RequestFaults
	if err := json.Unmarshal([]byte(run(true, "check lost --json", "")), &checked); err != nil ||
		checked.Faults[0].Fired < 2 || len(checked.Faults[0].Nodes) != 3 {
		t.Errorf("got %+v, %v", checked, err)
	}
	run(true, "remove lost", "fault lost is removed from nodes 1,2,3")
	run(false, "remove lost", `no fault is named "lost"`)

	response, err := http.Post("http://"+c.Node(3).HTTP+admin.RequestFaultsPath, "application/json",
		strings.NewReader(`{"name": "late", "action": "FAIL_AFTER", "api": 0, "code": 44, "times": -1}`))
	if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("got %+v, %v", response, err)
	}
	if _, err := produce(); !errors.Is(err, kerr.PolicyViolation) {
		t.Errorf("got %v, want the injected error", err)
	}
	if fields := strings.Fields(run(true, "list", "late")); !slices.Contains(fields, "POLICY_VIOLATION") {
		t.Errorf("got the list %q", fields)
	}
	run(true, "clear", "fault late is removed")
	if offset, err := produce(); err != nil || offset != 2 {
		t.Errorf("got the offset %d and %v, want one record from each producer before", offset, err)
	}

	// Node 3 refuses the name, so the fault must not stay on the other nodes.
	run(true, "add delay Fetch --for 1s --node 3 --name taken", "fault taken is armed on node 3")
	run(false, "add delay Fetch --for 1s --name taken", `a fault named "taken" already`)
	run(true, "clear", "fault taken is removed from node 3\n")
	run(false, "add fail Heartbeat --code 27 --topic orders", "cannot be limited to a topic")

	c.Node(3).Stop()
	c.Until(lab.Patience, "node 3 is left out", func(context.Context) error {
		output, err := c.Node(1).Command("fault", "request", "list")
		if err == nil && !strings.Contains(output, "node 3 is down") {
			err = errors.New(output)
		}
		return err
	})
	run(true, "add drop-request Fetch", "is armed on nodes 1,2\nnode 3 is down")
}
