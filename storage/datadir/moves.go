package datadir

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
)

// movesName is the file of a data directory with the moves between its disks that clients have requested.
// It has no copy, since its loss costs no data.
//
//	version=1                 of this format
//	move.orders-3=/disk2      a partition, and the entry of data_dirs or the shard to which it is to go
const (
	movesName    = "moves.properties"
	movesVersion = "1"
)

// Moves returns what SetMoves has stored. After an error the result is empty, and not nil.
func (d *Dir) Moves() (map[string]string, error) {
	moves := map[string]string{}
	values, err := d.folder.read(movesName)
	switch {
	case vfs.IsNotExist(err):
		return moves, nil
	case err != nil:
		return moves, fmt.Errorf("read %s: %w", d.Path(movesName), err)
	case values["version"] != movesVersion:
		return moves, fmt.Errorf("%s has version %q, want %s", d.Path(movesName), values["version"], movesVersion)
	}
	for key, disk := range values {
		if partition, isMove := strings.CutPrefix(key, "move."); isMove {
			moves[partition] = disk
		}
	}
	return moves, nil
}

// SetMoves durably replaces the requested moves, which are disks by the name of a partition.
func (d *Dir) SetMoves(moves map[string]string) error {
	if len(moves) == 0 {
		if err := d.folder.fsys.Remove(d.Path(movesName)); err != nil && !vfs.IsNotExist(err) {
			return err
		}
		return d.folder.fsys.SyncDir(d.folder.path)
	}
	text := fmt.Appendf(nil, "version=%s\n", movesVersion)
	for _, partition := range slices.Sorted(maps.Keys(moves)) {
		text = fmt.Appendf(text, "move.%s=%s\n", partition, moves[partition])
	}
	return d.folder.writeProperties(movesName, text)
}
