package downgrade

import (
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// History records what a node's snapshot and log of the metadata have that the newest image may no longer
// show. The zero value is empty, and any goroutine may use it.
type History struct {
	rules atomic.Uint64 // It has a bit for each of metadataRules.
}

// AddSnapshot records a snapshot that the node has loaded.
func (h *History) AddSnapshot(i *image.Image) {
	for at, rule := range metadataRules {
		if rule.inCommand != nil && rule.inImage(i) {
			h.rules.Or(1 << at)
		}
	}
}

// AddCommand records a command that the node has applied.
func (h *History) AddCommand(c *metadatapb.Command) {
	for at, rule := range metadataRules {
		if rule.inCommand != nil && rule.inCommand(c) {
			h.rules.Or(1 << at)
		}
	}
}

func (h *History) has(rule int) bool { return h != nil && h.rules.Load()&(1<<rule) != 0 }
