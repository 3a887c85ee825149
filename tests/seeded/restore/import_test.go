package restore

import (
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/imports"
)

// importAll imports the live cluster into the target, which may have the result of earlier imports.
func (h *history) importAll() {
	if len(h.model.topics) == 0 {
		return
	}
	h.logf("import")
	if h.target == nil {
		h.imported = map[string]*topic{}
		h.target = newCluster(h.ctx, 1, newBucket(h.seed).newDisk, func(s *config.Config) {
			h.configure(s)
			s.Log.RetentionTime = time.Second // A copy that inherits this default loses its records.
		})
		h.target.start()
	}
	command := &imports.Command{AtOnce: 2, Yes: true}
	command.From.Connect = func(...kgo.Opt) (*kgo.Client, error) { return h.live.client, nil }
	for err := h.target.run(command, nil); err != nil; err = h.target.run(command, nil) {
		h.logf("  failed: %v", err)
		h.deleteRefusedCopies(err)
		h.count("import named a difference")
	}
	time.Sleep(propagation)
	h.target.mustEqual(h.model)
	if h.count("import equal"); len(h.imported) > 0 {
		h.count("import equal when repeated")
	}
	for name, t := range h.model.topics {
		h.imported[name] = t.clone()
	}
}

// deleteRefusedCopies deletes the copies that an error rightly names, as an operator would. There must be one.
func (h *history) deleteRefusedCopies(err error) {
	before := len(h.imported)
	for _, name := range topicNames {
		copied := h.imported[name]
		if copied != nil && strings.Contains(err.Error(), name) && h.mayRefuse(copied, h.model.topics[name]) {
			h.target.deleteTopic(name)
			delete(h.imported, name)
		}
	}
	if len(h.imported) == before {
		failf("import failed without naming a copy that cannot be continued: %w", err)
	}
}

// mayRefuse reports whether an import may be unable to continue a copy: the source has deleted the topic, has
// purged a tombstone that the copy lacks, or has stopped compacting and keeps records that the copy has dropped.
func (h *history) mayRefuse(copied, source *topic) bool {
	if source == nil || copied.id != source.id {
		return true
	}
	for i, old := range copied.partitions {
		now := h.live.read(source.name, int32(i))
		if copied.compacted && !source.compacts() {
			kept := h.target.read(source.name, int32(i))
			if compareRecords(kept.between(now.start, old.end), now.between(0, old.end), false) != nil {
				return true
			}
		}
		for _, r := range source.partitions[i].between(old.end, now.end) {
			if source.compacted && r.tombstone && len(now.between(r.offset, r.offset+1)) == 0 {
				return true
			}
		}
	}
	return false
}
