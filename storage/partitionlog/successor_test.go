package partitionlog

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestAFlushLeavesTheNextTopicOfTheNameAlone deletes a topic and makes it anew at each place in turn where a
// flush of the old one makes, writes or names a file; but for those places at which that has to wait.
func TestAFlushLeavesTheNextTopicOfTheNameAlone(t *testing.T) {
	for place := 1; ; place++ {
		mem, handles := newMem(t), NewHandleCache(0, 0)
		config := smallConfig()
		config.Handles = handles
		var old, next *Log
		left := -1 // places until the topic is deleted
		old = openLog(t, vfs.NewFaulty(mem, func(op vfs.Op) error {
			if !isSmall(op.Name) {
				return nil
			}
			if left--; left != 0 || !handles.owning.TryLock() {
				return nil
			}
			handles.owning.Unlock()
			must(t, old.Delete())
			config := config
			config.TopicID = [16]byte{9}
			next = openLog(t, mem, config, nil, Boot)
			appendTo(t, next, 100, 200)
			return nil
		}), config, nil, Boot)
		for i := range int32(20) {
			must(t, old.Append([]batch.Batch{sent(old.View().End(), 1, 0, i, 1)}))
		}
		flush, err := old.Capture()
		must(t, err)
		left = place
		_, err = flush()
		if left > 0 { // it was over before
			if must(t, err); place < 10 {
				t.Errorf("got %d places, want three or four for each of manifest, metadata and producers", place-1)
			}
			return
		}
		if next == nil {
			continue
		}
		if id, err := TopicIDOf(mem, testDir); err != nil || id != [16]byte{9} {
			t.Errorf("place %d: the directory is that of topic %x, %v; want the new one", place, id, err)
		}
		state := checkpoint(t, next)
		config.TopicID = [16]byte{9}
		same(t, openLog(t, mem.DurableClone(), config, state, Boot), next)
	}
}

// isSmall reports whether a name is that of a file that a flush writes whole.
func isSmall(name string) bool {
	return strings.HasSuffix(name, format.SuffixTemp) || strings.HasSuffix(name, format.SuffixSnapshot) ||
		strings.HasSuffix(name, format.NameMetadata)
}
