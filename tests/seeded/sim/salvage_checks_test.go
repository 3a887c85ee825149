package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/logcheck"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// salvageRun tells the checker what a run with damaged disks does.
type salvageRun struct {
	world    *world
	logs     logcheck.Checker
	damaged  map[*node]bool         // since the cluster was last repaired
	ends     map[replicaPlace]int64 // the high watermark of each replica, when it was last seen
	reports  map[image.Loss]bool
	compared map[history.Place]leadership // the last one whose log was compared
	advice   []advice
	waiting  map[*node]bool // the nodes that have said that their metadata waits for the others

	hasLostMetadata bool
	needsRestore    bool // All nodes were damaged, and one has said that none has any metadata.
}

type replicaPlace struct {
	node  *node
	place history.Place
}

type leadership struct {
	process processID
	epoch   int32
}

func newSalvageRun(w *world) *salvageRun {
	return &salvageRun{
		world: w, damaged: map[*node]bool{}, ends: map[replicaPlace]int64{}, reports: map[image.Loss]bool{},
		compared: map[history.Place]leadership{}, waiting: map[*node]bool{},
	}
}

func (r *salvageRun) noteEnds(n *node) {
	for _, place := range r.world.places {
		if view := n.view(place); view != nil {
			r.ends[replicaPlace{n, place}] = int64(view.End())
		}
	}
}

// endanger permits the loss of the records that no intact majority of the replicas has.
func (r *salvageRun) endanger(nodes []*node) {
	w := r.world
	for _, n := range nodes {
		r.damaged[n] = true
	}
	for _, n := range w.cluster {
		r.noteEnds(n)
	}
	r.noteOutdated()
	for _, place := range w.places {
		var offsets logcheck.Range
		p, _ := w.image.Topic(place.Topic).Partition(place.Partition)
		intact := make([]int64, len(p.Voters())) // A witness has no records.
		for _, n := range w.cluster {
			end := r.ends[replicaPlace{n, place}]
			if at := slices.Index(targetOf(p), n.id); at >= 0 && !r.damaged[n] {
				intact[at] = end
			}
			offsets.End = max(offsets.End, end)
		}
		if slices.Sort(intact); len(intact) > 0 {
			offsets.First = intact[(len(intact)-1)/2]
		}
		w.log("%s may lose the offsets %v", place, offsets)
		r.logs.Endanger(place.String(), offsets)
	}
}

// noteOutdated names the records that only a deposed leader may have. One that was frozen or cut off takes
// records until a new group replaces its own, so this is repeated at each report.
func (r *salvageRun) noteOutdated() {
	for _, sent := range r.world.ledger.transactions {
		if write := sent.Writes[0]; sent.Outcome != history.Committed {
			r.logs.Outdated(write.Place.String(), write.Value)
		}
	}
}

// noteReports passes on the reports of loss that no node has had before.
func (r *salvageRun) noteReports(i *image.Image) {
	losses, _ := image.Losses(i)
	for _, loss := range losses {
		if r.reports[loss] {
			continue
		}
		r.reports[loss] = true
		r.noteOutdated()
		r.world.log("the cluster reports: %s", loss.Text)
		if strings.Contains(loss.Text, metadataName) { // Its versions have gone back.
			r.world.image, r.hasLostMetadata = i, true
		}
		for _, place := range r.world.places {
			if strings.Contains(loss.Text, place.String()) {
				r.logs.Reported(place.String())
			}
		}
	}
}

// hasLostTopic reports whether the creation of a topic is among the lost changes that the metadata has reported.
func (r *salvageRun) hasLostTopic() bool {
	return r.needsRestore || r.hasLostMetadata && slices.ContainsFunc(r.world.options.topics, func(t topic) bool {
		return r.world.image.Topic(t.name) == nil
	})
}

// acknowledged notes a promise, and compares the log of a leader when it begins to serve.
func (r *salvageRun) acknowledged(leader *node, write history.Write) {
	r.logs.Promise(write.Place.String(), logcheck.Entry{Offset: write.Offset, Record: write.Value})
	if leader.process != nil {
		now := leadership{leader.process.name(), r.world.hints[write.Place].epoch}
		if r.compared[write.Place] != now && r.compare(leader, write.Place, write.Offset+1) == nil {
			r.compared[write.Place] = now
		}
	}
	r.check()
}

func (r *salvageRun) check() {
	if err := r.logs.Err(); err != nil {
		r.world.violate("%v", err)
	}
}

// compare gives the log of a replica to the checker, if it can be read and has reached an offset.
func (r *salvageRun) compare(n *node, place history.Place, end int64) error {
	view := n.view(place)
	if view == nil || int64(view.End()) < end {
		return fmt.Errorf("node %d lacks offset %d of %s", n.id, end-1, place)
	}
	data, err := sharedlogtest.ReadAll(view)
	var entries []logcheck.Entry
	for err == nil && len(data) > 0 {
		var b batch.Batch
		if b, data, err = batch.Split(data); err == nil && b.Count() > 0 {
			err = b.Records(func(record batch.Record) bool {
				text, _, _ := strings.Cut(string(record.Value), "|")
				value, _ := history.Parse(text) // Nobody has been promised the zero value.
				entries = append(entries, logcheck.Entry{Offset: int64(b.BaseOffset()), Record: value})
				return true
			})
		}
	}
	if err != nil {
		return fmt.Errorf("node %d cannot read %s: %w", n.id, place, err)
	}
	r.logs.Compare(place.String(), fmt.Sprint("node ", n.id), logcheck.Range{End: int64(view.End())}, entries)
	return nil
}

// waitsFor returns what keeps the cluster from being repaired, or "". Each writer needs an acknowledgement
// from after a time, and each replica all the records up to it.
func (r *salvageRun) waitsFor(load writers, since time.Time) string {
	w := r.world
	if !w.serving() {
		return w.describe()
	}
	for _, writer := range load {
		p, found := w.image.Topic(writer.place.Topic).Partition(writer.place.Partition)
		if !found || writer.acks[len(writer.acks)-1].sent.Before(since) || p.Reassigning() {
			return fmt.Sprintf("%s takes no records, or moves: %+v", writer.place, p)
		}
	}
	for _, place := range w.places {
		p, _ := w.image.Topic(place.Topic).Partition(place.Partition)
		for _, id := range p.Brokers() {
			err := r.compare(w.nodes[id-1], place, r.logs.End(place.String()))
			if r.check(); err != nil {
				return err.Error()
			}
		}
	}
	return ""
}

func (r *salvageRun) repaired() {
	r.world.log("the cluster is repaired")
	r.advice = nil
	clear(r.damaged)
	clear(r.waiting)
	clear(r.ends)
	for _, place := range r.world.places {
		r.logs.Repaired(place.String())
	}
}
