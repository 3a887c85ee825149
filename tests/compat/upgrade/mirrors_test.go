package upgrade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// TestDirectoriesWithMirrors opens a source and its standby. Each topic keeps its phase, and then goes on from it.
func TestDirectoriesWithMirrors(t *testing.T) {
	recordRelease(t, recorder.writeMirrors,
		recorder{kind: mirrorsKind, nodes: 1, end: "stopped", walFileBytes: "1MiB"},
		recorder{kind: mirrorsKind, nodes: 3, end: "killed", walFileBytes: "1MiB"})
	eachRecordingOf(t, mirrorsKind, describedSuffix, func(t *testing.T, r recording) {
		want, dir := strings.Split(r.want, sectionBreak), r.dir
		start := func(site string) *cluster {
			r.dir = filepath.Join(dir, site)
			return r.start(t, expectFiles(t, 1, r.dir, "node*.toml")...)
		}
		// The standby comes first, so that it cannot copy again what it has lost.
		standby := start(west)
		standby.awaitDescription(want[1], false)
		r.network = standby.Network
		source := start(east)
		source.awaitDescription(want[0], false)
		standby.awaitMirror(east, westStates())
		source.awaitMirror(west, map[string]api.State{"reversed": api.Current})
		standby.awaitDescription(want[1], false)

		standby.expectRefusal(kerr.PolicyViolation, "following", "paused", "failed", "recreated", "importing")
		source.expectRefusal(kerr.PolicyViolation, "reversed")
		source.expectRefusal(kerr.NotEnoughReplicas, "promoting", "promoted")
		resumeMirrors(source, standby)

		losses, err := standby.endpoint.losses(t.Context())
		if err != nil || losses != want[2] || !strings.Contains(losses, "skipped") {
			t.Errorf("got the reports of loss %q, %v, want %q about the topic skipped", losses, err, want[2])
		}
	})
}

// resumeMirrors takes the next step from each phase. The promotion needs only the end of its transaction.
func resumeMirrors(source, standby *cluster) {
	t, there, here := source.t, source.filler(), standby.filler()
	must(t, errors.Join(commitOpenTransaction(there.ctx, there.client), allow(there.ctx, there.client, "later"),
		there.write(there.client, "following", 1, 1, 1), there.write(there.client, "skipped", 1, 1, 1),
		here.changeMirror(api.Change{Action: api.Resume, Topics: []string{"paused"}}),
		here.changeMirror(api.Change{Action: api.Failover, Topics: []string{"failed"}, AsIs: true, NoFence: true})))
	states := westStates()
	states["paused"], states["promoting"], states["failed"] = api.Current, api.Promoted, api.Promoted
	standby.awaitMirror(east, states)
	for topic, state := range states {
		if state == api.Promoted {
			must(t, here.write(here.client, topic, 1, 1, 1))
		}
	}
	standby.awaitLines("following-0 0-76,", "skipped-0 75-81,", "paused-0 0-75,", "failed-0 0-76,", "promoted-0 0-71,",
		"promoting-0 0-76, stable to 76, aborted []", `failed-over-0 0-76, stable to 76, aborted ["`,
		"  offset of following-0: 7,", "acl TOPIC LITERAL later:")
	source.awaitLines("reversed-0 0-76,")
}

func (c *cluster) awaitMirror(name string, want map[string]api.State) {
	c.t.Helper()
	c.until(func(ctx context.Context) error { return c.endpoint.checkMirror(ctx, name, want) })
}

// checkMirror fails unless a mirror has exactly the given topics, in the given states.
func (e endpoint) checkMirror(ctx context.Context, name string, want map[string]api.State) error {
	status, err := nodeapi.Over(e, 1).Mirrors(ctx, name)
	if err != nil {
		return err
	}
	got := map[string]api.State{}
	for _, topic := range status.Mirrors[0].Topics {
		got[topic.Name] = topic.State
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("mirror %s: got %v and the problems %q, want %v", name, got, status.Mirrors[0].Problems, want)
	}
	return nil
}

// losses returns the reports of loss, with a line for each. An unpacked recording is a copy, so it also has a
// report that only suspends removals from the bucket.
func (e endpoint) losses(ctx context.Context) (text string, err error) {
	status, err := nodeapi.Over(e, 1).Status(ctx)
	for _, loss := range status.Losses {
		if !loss.OnlySuspends() {
			text += fmt.Sprintf("loss %d: %s\n", loss.ID, loss.Text)
		}
	}
	return text, err
}

// expectRefusal checks the error that a producer gets from each topic.
func (c *cluster) expectRefusal(want error, topics ...string) {
	c.t.Helper()
	client, err := c.endpoint.connect(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
	must(c.t, err)
	defer client.Close()
	for _, topic := range topics {
		if err := client.ProduceSync(c.t.Context(), &kgo.Record{Topic: topic}).FirstErr(); !errors.Is(err, want) {
			c.t.Errorf("write to %s: got %v, want %v", topic, err, want)
		}
	}
}
