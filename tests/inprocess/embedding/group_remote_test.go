package embedding

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
)

// TestRemoteGroupFailures runs against the Apache Kafka at CHRONIK_KAFKA_ADDRESS, and otherwise against Chronik.
func TestRemoteGroupFailures(t *testing.T) {
	address := os.Getenv("CHRONIK_KAFKA_ADDRESS")
	if address == "" {
		synctest.Test(t, func(t *testing.T) {
			p, _ := connectRemote(startCluster(t, 1)[0], broker.RemoteOptions{})
			runGroupFailures(p)
		})
		return
	}
	p := newProgram(t, nil)
	p.kafka = p.system.Root.Spawn(broker.Remote(broker.RemoteOptions{Seeds: []string{address}}))
	must(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err)
	runGroupFailures(p)
}

// runGroupFailures takes a static member through a poison record, a kill, a log that lacks its committed
// records, and a topic that is created again.
func runGroupFailures(p *program) {
	t, admin, events := p.t, p.admin(), p.groupEvents()
	options := p.temporaryTopic()
	options.ExactlyOnce, options.InstanceID, options.DeadLetterTopic = true, "till-7", p.temporaryTopic().Name
	write := func(from, to int) {
		client := p.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		for n := from; n < to; n++ {
			must(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: options.Name, Value: fmt.Append(nil, n)}).FirstErr())
		}
	}
	var got collector
	handle := func(c actor.Context, batch broker.Batch) {
		if first := batch.Records[0]; string(first.Value) == "-1" {
			c.Respond(batch.Reject(first.Offset, errors.New("negative")))
			return
		}
		got.handle(c, batch)
	}
	write(-1, 20)
	group := p.group(options, handle)
	got.expectNumbers(t, 0, 20)
	expectCaughtUp(p, group)
	if n := len(p.readTopic(options.DeadLetterTopic)); n != 1 {
		t.Errorf("got %d dead letters, want 1", n)
	}

	abort(p, group)
	began := time.Now()
	group = p.group(options, handle)
	expectCaughtUp(p, group)
	members, err := admin.DescribeConsumerGroups(t.Context(), options.Name)
	if t.Logf("the successor has caught up after %v", time.Since(began)); err != nil || len(members[options.Name].Members) != 1 {
		t.Errorf("got the members %+v and %v, want only the successor", members[options.Name].Members, err)
	}

	// The commit is that of a member which has consumed nine records that the log does not have.
	must(t, ask[broker.Stopped](p, group, broker.Stop{Within: time.Minute}).Err)
	offsets, err := admin.FetchOffsets(t.Context(), options.Name)
	must(t, err)
	commitAhead(p, options, offsets[options.Name][0].Offset, 9)
	group = p.group(options, handle)
	eventually(t, "the truncation is reported", func() bool { return len(events.of(broker.RecordsLost)) > 0 })
	if event := events.of(broker.RecordsLost)[0]; event.Offset != 21 {
		t.Errorf("got %+v, want a truncation at offset 21", event)
	}
	expectCaughtUp(p, group)

	_, err = admin.DeleteTopic(t.Context(), options.Name)
	must(t, err)
	eventually(t, "the topic exists again", func() bool {
		_, err := admin.CreateTopic(t.Context(), 1, -1, nil, options.Name)
		return err == nil
	})
	write(20, 70)
	got.expectNumbers(t, 0, 70)
	must(t, ask[broker.Stopped](p, group, broker.Stop{Within: time.Minute}).Err)
}

// commitAhead removes the static member of a group, and moves one of its commits with the metadata.
func commitAhead(p *program, o broker.GroupOptions, commit kadm.Offset, by int64) {
	left, err := p.admin().LeaveGroup(p.t.Context(), kadm.LeaveGroup(o.Name).InstanceIDs(o.InstanceID))
	must(p.t, errors.Join(err, left.Error()))
	commit.Metadata = strings.Replace(commit.Metadata, fmt.Sprintf(" %d ", commit.At), fmt.Sprintf(" %d ", commit.At+by), 1)
	commit.At += by
	var offsets kadm.Offsets
	offsets.Add(commit)
	must(p.t, p.admin().CommitAllOffsets(p.t.Context(), o.Name, offsets))
}
