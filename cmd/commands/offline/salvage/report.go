package salvage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/protocol"
)

// Effect says what a piece of damage costs.
type Effect string

const (
	// Harmless damage is in bytes that are not needed, or that follow from others.
	Harmless Effect = "harmless"
	// Replicated damage is left to the cluster, which repairs it from other replicas.
	Replicated Effect = "replicated"
	// Lost is what Salvage gives up.
	Lost Effect = "lost"
)

// Finding is one piece of damage.
type Finding struct {
	Effect Effect `json:"effect"`
	// Topic is empty, and Partition is -1, unless the damage belongs to one partition.
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// FirstOffset and LastOffset are inclusive. Both are -1 unless records are affected.
	FirstOffset protocol.Offset `json:"first_offset"`
	LastOffset  protocol.Offset `json:"last_offset"`
	// Estimated says that the true end of the partition is not known, and LastOffset is safely above it.
	Estimated bool   `json:"estimated"`
	File      string `json:"file"`
	Reason    string `json:"reason"`
}

// Report is the result of Verify and of Salvage.
type Report struct {
	Partitions int       `json:"partitions"`
	Findings   []Finding `json:"findings"`
	// Notes are the consequences of a salvage beyond the lost records.
	Notes []string `json:"notes"`
	// NeedsSalvage says that Salvage has, or had, something to do.
	NeedsSalvage bool `json:"needs_salvage"`
	// AccessLost says that the lost metadata may have kept somebody out.
	AccessLost bool `json:"access_lost"`
	// NeededBytes is the free space that Salvage needs in the data directory.
	NeededBytes int64 `json:"needed_bytes"`
	// SetAside is the folder in which Salvage has kept the damaged files.
	SetAside string `json:"set_aside"`
}

// Has reports whether any finding has an effect.
func (r *Report) Has(effect Effect) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Effect == effect })
}

// String returns the finding as one line.
func (f Finding) String() string {
	var where []string
	if f.Topic != "" {
		where = append(where, fmt.Sprintf("%s-%d", f.Topic, f.Partition))
	}
	if f.Estimated {
		where = append(where, fmt.Sprintf("offsets %d to at most %d", f.FirstOffset, f.LastOffset))
	} else if f.FirstOffset >= 0 {
		where = append(where, fmt.Sprintf("offsets %d to %d", f.FirstOffset, f.LastOffset))
	}
	if f.File != "" {
		where = append(where, f.File)
	}
	return fmt.Sprintf("%s: %s: %s", f.Effect, strings.Join(where, ", "), f.Reason)
}
