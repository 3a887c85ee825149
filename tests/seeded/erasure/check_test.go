package erasure

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var markPattern = regexp.MustCompile(`<mark (\d+)>`)

func marksIn(data []byte) (marks []int) {
	for _, match := range markPattern.FindAllSubmatch(data, -1) {
		mark, _ := strconv.Atoi(string(match[1])) // The pattern allows only digits.
		marks = append(marks, mark)
	}
	return marks
}

// read returns the marks that a topic serves. It fails if a record has changed, or is gone without a reason.
func (h *history) read(kind int) (marks []int) {
	topic := h.topics[kind]
	end := int64(len(topic.records))
	if kind == expiring {
		starts, err := topics.Offsets(h.ctx, h.client, topic.name, 1, -2)
		if h.must(err); starts[0] != end {
			h.t.Fatalf("%s starts at %d, but all %d records have expired", topic.name, starts[0], end)
		}
		return nil
	}
	reader := h.Client(h.t, kgo.ConsumeTopics(topic.name), kgo.MetadataMinAge(100*time.Millisecond))
	defer reader.Close()
	for next := topic.start; next < end; {
		fetches := reader.PollFetches(h.ctx)
		h.must(fetches.Err())
		for _, got := range fetches.Records() {
			for ; next < got.Offset; next++ {
				if kind != compacted || !topic.obsolete(next) {
					h.t.Fatalf("%s has lost offset %d", topic.name, next)
				}
			}
			if got.Offset != next || !bytes.Equal(got.Value, topic.records[next].Value) {
				h.t.Fatalf("%s has a wrong record at offset %d", topic.name, got.Offset)
			}
			marks, next = append(marks, marksIn(got.Value)...), next+1
		}
	}
	return marks
}

// obsolete reports whether compaction may remove a record.
func (t *topic) obsolete(offset int64) bool {
	record := t.records[offset]
	return record.Value == nil || slices.ContainsFunc(t.records[offset+1:], func(later *kgo.Record) bool {
		return bytes.Equal(later.Key, record.Key)
	})
}

func (h *history) readAll() (marks []int) {
	for kind := range kinds {
		marks = append(marks, h.read(kind)...)
	}
	return marks
}

// awaitErasure lets the deadline pass on idle or busy nodes, and returns the files that still have a value
// that was no longer served before.
func (h *history) awaitErasure() (leaks []string) {
	time.Sleep(2 * time.Second)
	h.produce(compacted, 1, 0) // This closes the active segment.
	time.Sleep(settleTime)
	served, last := h.readAll(), h.serial
	end, busy := time.Now().Add(h.eraseAfter), h.random.IntN(2) == 0
	if time.Sleep(time.Duration(h.random.Int64N(int64(h.eraseAfter / 2)))); h.random.IntN(2) == 0 {
		h.restart()
	}
	for ; busy && time.Until(end) > time.Second; time.Sleep(time.Second) {
		h.produce(archive, 1, 40<<10)
	}
	time.Sleep(time.Until(end))
	for _, n := range h.Nodes {
		h.checkCopied(n)
		for _, disk := range n.Config.Disks() {
			h.must(sharedlogtest.EachFile(n.Disk, disk, func(name string, data []byte) {
				erased := slices.DeleteFunc(marksIn(data), func(mark int) bool {
					return mark > last || slices.Contains(served, mark)
				})
				if len(erased) > 0 {
					leaks = append(leaks, fmt.Sprintf("node %d, %s: %v", n.Config.NodeID, name, slices.Compact(erased)))
				}
			}))
		}
	}
	h.readAll()
	return leaks
}

// checkCopied checks the present run of a node, since a restart may undo copies.
func (h *history) checkCopied(n *testcluster.Node) {
	if copied := h.observers[n.Config.NodeID].Counts().SortedBytes; int64(copied) > h.produced.Load() {
		h.t.Errorf("node %d has copied %d bytes, and %d were produced", n.Config.NodeID, copied, h.produced.Load())
	}
}
