package upgrade

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const (
	// recoveredKind is the folder of the recordings of a node that has continued after the loss of two others.
	recoveredKind = "recovered"
	// lostTopic had its only replica on a lost node, and survivor had one on each node.
	lostTopic, survivor = "lost", "survivor"
	// leastSkip is how far the offsets of a partition skip after a loss, at least.
	leastSkip = 1 << 30
)

// lostPeers matches the lost nodes in a configuration file. A copy of a data directory would wait for them.
var lostPeers = regexp.MustCompile(`\[\[peers]]\nid = [23]\n(.+\n)+`)

// TestDirectoriesAfterARecovery opens metadata with skipped offsets and skipped ids of Raft groups. The reports
// of loss and the events stay, and no offset is given out again.
func TestDirectoriesAfterARecovery(t *testing.T) {
	recordRelease(t, recorder.writeRecovered,
		recorder{kind: recoveredKind, nodes: 3, end: "stopped", walFileBytes: "1MiB"},
		recorder{kind: recoveredKind, nodes: 3, end: "killed", walFileBytes: "1MiB"})
	eachRecordingOf(t, recoveredKind, describedSuffix, func(t *testing.T, r recording) {
		described, wantLosses, _ := strings.Cut(r.want, sectionBreak)
		earlier := events.Query{Topic: lostTopic, Until: time.Now()}
		file := filepath.Join(r.dir, "node1.toml")
		text, err := os.ReadFile(file)
		must(t, errors.Join(err, os.WriteFile(file, lostPeers.ReplaceAll(text, nil), 0o600)))
		c := r.start(t, file)
		c.awaitDescription(described, false)
		losses, err := c.endpoint.losses(t.Context())
		if err != nil || losses != wantLosses || !strings.Contains(losses, lostTopic+"-0") {
			t.Errorf("got the reports of loss %q, %v, want %q about %s-0", losses, err, wantLosses, lostTopic)
		}
		if got, err := nodeapi.Over(c.endpoint, 1).Events(t.Context(), earlier); err != nil || len(got.Events) == 0 {
			t.Errorf("got %v, %v, want the recorded events of the topic %s", got, err, lostTopic)
		}
		f := c.filler()
		for _, topic := range []string{lostTopic, survivor} {
			record, err := f.client.ProduceSync(f.ctx, &kgo.Record{Topic: topic}).First()
			if err != nil || record.Offset < leastSkip {
				t.Errorf("%s: got the offset %d and %v, want one after the skip", topic, record.Offset, err)
			}
		}
		must(t, topics.CreateReplicated(f.ctx, f.client, "later", 1, 1, nil))
		must(t, f.write(f.client, "later", 1, 1, 1))
	})
}

func (r recorder) writeRecovered(t *testing.T) {
	f := r.newFiller(t, r.nodes)
	f.cluster.CreateAssigned(lostTopic, [][]int32{{2}})
	write := func() error {
		return errors.Join(f.write(f.client, lostTopic, 1, 10, checkpointed),
			f.write(f.client, survivor, 1, 10, checkpointed))
	}
	must(t, f.run(t.Context(), func() error { return f.create(survivor, 1, 3, kept("leader.racks", "a,b")) }, write))
	for _, n := range f.cluster.Nodes {
		n.Kill()
	}
	must(t, f.command("recover --yes --without 2,3"))
	f.cluster.Node(1).Start()
	removed := make(chan error, r.nodes)
	for _, lost := range f.cluster.Nodes[1:] {
		must(t, errors.Join(os.RemoveAll(lost.Data), os.Remove(filepath.Join(f.dir, fmt.Sprintf("node%d.toml", lost.ID)))))
		// The partition of survivor waits until both nodes are given up.
		go func() {
			removed <- f.command(fmt.Sprintf("cluster remove-node %d --force --yes --within 10s", lost.ID))
		}()
	}
	must(t, errors.Join(<-removed, <-removed))
	client, err := f.endpoint.connect()
	must(t, err)
	defer client.Close()
	f.client = client
	must(t, f.run(t.Context(), write, f.changeMetadataOften))
	described := settledDescription(f.cluster, f.endpoint, false)
	losses, err := f.endpoint.losses(t.Context())
	must(t, err)
	now, files := r.endNodes(t, f.cluster), t.TempDir()
	must(t, copyRelocatable(f.dir, files))
	r.save(t, files, now+described+sectionBreak+losses)
}

// changeMetadataOften makes a node that stops write a snapshot of the metadata. A killed one has the commands.
func (f *filler) changeMetadataOften() error {
	for i := range checkpointed {
		if err := allow(f.ctx, f.client, fmt.Sprint("topic-", i)); err != nil {
			return err
		}
	}
	return nil
}
