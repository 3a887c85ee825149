package sim

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// checkEnd looks at a cluster to which nothing happens any more.
func (w *world) checkEnd() {
	c := &caller{world: w, name: "end"}
	replicas := w.checkInSync(c)
	if w.options.logins {
		w.checkAccounts(c)
	}
	if w.broken != nil {
		return
	}
	final, ends := w.readAll(c)
	if w.broken == nil {
		w.checkReplicas(replicas, ends)
	}
	w.checkHistory(final)
	if w.shareGroup != nil {
		w.shareGroup.check(final)
	}
	for _, one := range w.clients {
		if committer, is := one.(*committer); is && w.broken == nil {
			looked := false
			committer.look(func() { looked = true })
			if !w.await(recoveryTimeout, func() bool { return looked }) {
				w.violate("%s cannot fetch its offset", committer.name)
			}
		}
	}
}

// checkInSync waits until all replicas of all partitions are in sync, and returns where they are.
func (w *world) checkInSync(c *caller, internal ...string) map[history.Place][]int32 {
	replicas := map[history.Place][]int32{}
	whole, last := false, "nothing"
	var look func()
	look = func() {
		r := kmsg.NewPtrMetadataRequest()
		for _, t := range w.options.topics {
			one := kmsg.NewMetadataRequestTopic()
			one.Topic = kmsg.StringPtr(t.name)
			r.Topics = append(r.Topics, one)
		}
		for _, name := range internal {
			r.Topics = append(r.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		r.SetVersion(9)
		c.request(c.anyNode(), r, func(body kmsg.Response, err error) {
			if err == nil {
				whole, last = wholeTopics(body.(*kmsg.MetadataResponse), replicas)
				whole = whole && len(replicas) >= len(w.places)
			}
			if !whole {
				w.scheduler.after(time.Second, look)
			}
		})
	}
	look()
	if !w.await(recoveryTimeout, func() bool { return whole }) {
		w.violate("not all replicas get in sync: %s", last)
	}
	return replicas
}

// wholeTopics notes where the replicas are, and tells whether all are in sync and led by somebody.
func wholeTopics(m *kmsg.MetadataResponse, replicas map[history.Place][]int32) (whole bool, text string) {
	whole = true
	for _, topic := range m.Topics {
		for _, p := range topic.Partitions {
			replicas[history.Place{Topic: *topic.Topic, Partition: p.Partition}] = p.Replicas
			if p.Leader <= 0 || len(p.ISR) != len(p.Replicas) {
				whole = false
				text += fmt.Sprintf("%s-%d: %+v; ", *topic.Topic, p.Partition, p)
			}
		}
	}
	return whole, text
}

// checkReplicas compares the bytes of all replicas: up to the end of the log they soon are the same.
func (w *world) checkReplicas(replicas map[history.Place][]int32, ends map[history.Place]int64) {
	for _, place := range w.places {
		difference := ""
		for range 30 {
			if difference = w.difference(place, replicas[place], ends[place]); difference == "" {
				break
			}
			w.pass(time.Second)
			// The reconciler may have moved a replica meanwhile.
			replicas[place] = w.image.Topic(place.Topic).Partitions[place.Partition].Brokers()
		}
		if difference != "" && w.broken == nil {
			w.violate("the replicas of %s do not become the same: %s", nameOf(place), difference)
		}
	}
}

// difference tells in what the replicas of a partition on some nodes differ before an end, "" if in nothing.
func (w *world) difference(place history.Place, nodes []int32, end int64) string {
	var first []byte
	for i, id := range nodes {
		log := w.nodes[id-1].batches(place, end)
		switch {
		case w.nodes[id-1].view(place) == nil:
			return fmt.Sprintf("node %d has no open log", id)
		case i == 0:
			first = log
		case len(log) != len(first):
			return fmt.Sprintf("%d bytes on node %d, %d on node %d", len(first), nodes[0], len(log), id)
		case !bytes.Equal(log, first):
			return fmt.Sprintf("those on nodes %d and %d differ at byte %d", nodes[0], id, differ(first, log))
		}
	}
	return ""
}

func differ(a, b []byte) int {
	for i := range a {
		if a[i] != b[i] {
			return i
		}
	}
	return len(a)
}

// view returns the log of a partition's replica on a node, or nil if the node is off or has no such replica.
func (n *node) view(place history.Place) *partitionlog.View {
	if n.process == nil {
		return nil
	}
	return n.process.observer.View(nameOf(place))
}

// batches reads the replica of a partition on a node from its disk, up to an end.
func (n *node) batches(place history.Place, end int64) []byte {
	view := n.view(place)
	if view == nil {
		return nil
	}
	all, err := sharedlogtest.ReadAll(view)
	if err != nil {
		n.world.violate("node %d cannot read its replica of %s: %v", n.id, nameOf(place), err)
	}
	for data := all; len(data) > 0; {
		b, rest, err := batch.Split(data)
		if err != nil || int64(b.NextOffset()) > end {
			return all[:len(all)-len(data)]
		}
		data = rest
	}
	return all
}

// readAll reads all partitions to their ends, which it returns too.
func (w *world) readAll(c *caller) (final []history.Seen, ends map[history.Place]int64) {
	ends = map[history.Place]int64{}
	for _, place := range w.places {
		ends[place] = w.readToEnd(c, place, func(r *broker.Record) {
			seen, err := seenOf(place, r)
			if err != nil {
				w.violate("a record that nobody wrote stands at %d: %v", r.Offset, err)
			}
			final = append(final, seen)
		})
	}
	return final, ends
}

// readToEnd passes each committed record of a partition to take, and returns the end offset.
func (w *world) readToEnd(c *caller, place history.Place, take func(*broker.Record)) int64 {
	return w.readFrom(c, place, 0, take)
}

// readFrom is like readToEnd, but begins at an offset.
func (w *world) readFrom(c *caller, place history.Place, next int64, take func(*broker.Record)) int64 {
	ended := false
	var read func()
	read = func() {
		c.ask(c.node(place), func(replyTo kit.Address) any {
			return broker.Fetch{
				Topic: place.Topic, Partition: place.Partition, Offset: next, Committed: true, ReplyTo: replyTo,
			}
		}, func(message any, err error) {
			m, is := message.(broker.Fetched)
			if err != nil || !is || m.Err != nil {
				c.again(read)
				return
			}
			for i := range m.Records {
				take(&m.Records[i])
			}
			moved := m.Next > next
			next = m.Next
			switch {
			case next >= m.HighWatermark:
				ended = true
			case moved:
				read()
			default: // a transaction is open yet; it will be aborted
				c.again(read)
			}
		})
	}
	read()
	if !w.await(recoveryTimeout, func() bool { return ended }) {
		w.violate("%s cannot be read to its end, only to %d", nameOf(place), next)
	}
	return next
}

// checkHistory looks for what must not be in the history.
func (w *world) checkHistory(final []history.Seen) {
	if w.broken != nil {
		return
	}
	if found := history.Check(w.ledger.history(final)); len(found) > 0 {
		for _, place := range w.places {
			w.draw(place)
		}
		w.violate("%d anomalies: %v", len(found), found[0])
	}
}

// draw puts the batches of a partition into the story, for who looks at an anomaly.
func (w *world) draw(place history.Place) {
	for _, n := range w.nodes {
		data := n.batches(place, math.MaxInt64)
		if len(data) == 0 {
			continue
		}
		w.log("%s on node %d:", nameOf(place), n.id)
		for len(data) > 0 {
			b, rest, _ := batch.Split(data) // These are whole batches.
			first := ""
			_ = b.Records(func(r batch.Record) bool { // what cannot be read is shown as that
				first, _, _ = strings.Cut(string(r.Value), "|")
				return false
			})
			if commit, ends := b.Ends(); ends {
				first = fmt.Sprintf("marker, commit: %t", commit)
			}
			w.log("  %d to %d, epoch %d, producer %d epoch %d sequence %d: %q", b.BaseOffset(), b.LastOffset(), b.LeaderEpoch(),
				b.ProducerID(), b.ProducerEpoch(), b.BaseSequence(), first)
			data = rest
		}
		return
	}
}
