package datadir

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// pinsName is the file of a data directory with the replicas that stay on their shards, because an operator
// has put them there. A node with several shards always has it. It has no copy, since its loss costs no data.
//
//	version=1             of this format
//	pin.orders-3=true     a partition
//	unknown.through=57    see Pins.UnknownThrough
const (
	pinsName    = "pins.properties"
	pinsVersion = "1"
)

// Pins are the replicas that an operator has placed.
type Pins struct {
	Partitions map[string]bool // by name
	// UnknownThrough is the highest Raft group that had its place while the node recorded no pins, or 0.
	UnknownThrough uint64
}

// Pins returns what SetPins has stored. After an error Pins.Partitions is empty, and not nil. vfs.IsNotExist
// recognises the error of a directory in which nothing was stored.
func (d *Dir) Pins() (Pins, error) {
	pins := Pins{Partitions: map[string]bool{}}
	values, err := d.folder.read(pinsName)
	if err == nil && values["version"] != pinsVersion {
		err = fmt.Errorf("it has version %q, want %s", values["version"], pinsVersion)
	}
	if err == nil {
		pins.UnknownThrough, err = strconv.ParseUint(values["unknown.through"], 10, 64)
	}
	if err != nil {
		return pins, fmt.Errorf("read %s: %w", d.Path(pinsName), err)
	}
	for key := range values {
		if partition, isPin := strings.CutPrefix(key, "pin."); isPin {
			pins.Partitions[partition] = true
		}
	}
	return pins, nil
}

// SetPins durably replaces the pins.
func (d *Dir) SetPins(pins Pins) error {
	text := fmt.Appendf(nil, "version=%s\nunknown.through=%d\n", pinsVersion, pins.UnknownThrough)
	for _, partition := range slices.Sorted(maps.Keys(pins.Partitions)) {
		text = fmt.Appendf(text, "pin.%s=true\n", partition)
	}
	return d.folder.writeProperties(pinsName, text)
}
