package datadir

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// shardsName is the file of a data directory that lists its further shards, by their directory ids, and the
// replicas on each. A replica that it does not list is in the data directory.
//
//	version=1                  of this format
//	shard.ID=FIRST,2,/disk2    the first shard of its disk, its number on that disk, and the disk
//	replicas.ID=17:5,21:5      Raft group and Raft id of each replica
//	retired.ID=true            only for a shard that is to be removed
const (
	shardsName    = "shards.properties"
	shardsVersion = "1"
)

// Shard is the record of a further shard.
type Shard struct {
	Disk     string            // the entry of data_dirs at which it was found last
	Number   int               // 0 is that directory itself
	First    string            // the directory id of number 0
	Replicas map[uint64]uint64 // Raft ids by Raft group
	Retired  bool              // it is empty, and is to be removed
}

// Shards has the records of a node's further shards, by directory id.
type Shards map[string]Shard

// Shards returns what SetShards has stored. A directory with replicas elsewhere is refused without that
// list, since nothing else shows whether a disk is missing.
func (d *Dir) Shards() (Shards, error) {
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	values, err := d.folder.read(shardsName)
	if err != nil && !isOwnFault(err) {
		if second, secondErr := d.folder.read(shardsName + copySuffix); secondErr == nil {
			values, err = second, nil
		}
	}
	var stored Shards
	if err == nil {
		stored, err = parseShards(values)
	}
	switch spread := d.identity().version >= shardedVersion; {
	case err == nil:
		d.shards = stored.encode()
		return stored, nil
	case isOwnFault(err):
		return nil, err
	case spread:
		return nil, d.folder.refuse("has lost both copies of %s, which lists its disks (%v); mount all disks, "+
			"and run chronik-server storage salvage", shardsName, err)
	}
	return Shards{}, nil // No shard has had a replica yet.
}

// SetShards durably replaces the list. After an error, a later start may find either list.
//
// Before the first replica is listed, the identity gets the version that older releases refuse. They would
// take the replicas on other shards for new ones.
func (d *Dir) SetShards(list Shards) error {
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	if list.hasReplicas() && d.identity().version < shardedVersion {
		if err := d.writeShards(list.withoutReplicas()); err != nil {
			return err
		}
		if err := d.set(func(m *meta) { m.version = shardedVersion }); err != nil {
			return err
		}
	}
	return d.writeShards(list)
}

func (d *Dir) writeShards(list Shards) error {
	d.shards = nil // The scrubber has nothing to compare with until both copies are known again.
	text := list.encode()
	for _, name := range []string{shardsName + copySuffix, shardsName} {
		if err := d.folder.writeProperties(name, text); err != nil {
			return fmt.Errorf("write the list of shards: %w", err)
		}
	}
	d.shards = text
	return nil
}

// restoreShards writes the list again if its copies differ.
func (d *Dir) restoreShards() error {
	if !d.folder.outdated[shardsName] {
		return nil
	}
	stored, err := d.Shards()
	if err != nil {
		return nil // The caller of Shards gets the error.
	}
	return d.SetShards(stored)
}

// Equal reports whether two lists say the same.
func (list Shards) Equal(other Shards) bool { return bytes.Equal(list.encode(), other.encode()) }

// PerDisk returns the most shards that a disk has in use: the configured ones, and those beyond that number
// which still have replicas.
func (list Shards) PerDisk(configured int) int {
	configured = max(configured, 1)
	surplus, most := map[string]int{}, 0
	for _, shard := range list {
		if shard.Number >= configured && len(shard.Replicas) > 0 {
			surplus[shard.First]++
			most = max(most, surplus[shard.First])
		}
	}
	return configured + most
}

func (list Shards) hasReplicas() bool {
	for _, shard := range list {
		if len(shard.Replicas) > 0 {
			return true
		}
	}
	return false
}

func (list Shards) withoutReplicas() Shards {
	bare := make(Shards, len(list))
	for id, shard := range list {
		shard.Replicas = nil
		bare[id] = shard
	}
	return bare
}

func (list Shards) encode() []byte {
	text := fmt.Appendf(nil, "version=%s\n", shardsVersion)
	for _, id := range slices.Sorted(maps.Keys(list)) {
		shard := list[id]
		text = fmt.Appendf(text, "shard.%s=%s,%d,%s\nreplicas.%s=", id, shard.First, shard.Number, shard.Disk, id)
		for i, group := range slices.Sorted(maps.Keys(shard.Replicas)) {
			if i > 0 {
				text = append(text, ',')
			}
			text = strconv.AppendUint(append(strconv.AppendUint(text, group, 10), ':'), shard.Replicas[group], 10)
		}
		text = append(text, '\n')
		if shard.Retired {
			text = fmt.Appendf(text, "retired.%s=true\n", id)
		}
	}
	return text
}

func parseShards(values map[string]string) (Shards, error) {
	if values["version"] != shardsVersion {
		return nil, fmt.Errorf("got version %q, want %s", values["version"], shardsVersion)
	}
	list := Shards{}
	for key, value := range values {
		id, isShard := strings.CutPrefix(key, "shard.")
		if !isShard {
			continue
		}
		fields := strings.SplitN(value, ",", 3)
		if len(fields) != 3 {
			return nil, fmt.Errorf("%s does not describe a shard", key)
		}
		number, err := strconv.ParseUint(fields[1], 10, 16)
		shard := Shard{First: fields[0], Number: int(number), Disk: fields[2], Retired: values["retired."+id] != ""}
		if err == nil {
			shard.Replicas, err = parseReplicas(values["replicas."+id])
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
		list[id] = shard
	}
	return list, nil
}

func parseReplicas(text string) (map[uint64]uint64, error) {
	replicas := map[uint64]uint64{}
	for entry := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		left, right, _ := strings.Cut(entry, ":")
		group, err := strconv.ParseUint(left, 10, 64)
		if err == nil {
			replicas[group], err = strconv.ParseUint(right, 10, 64)
		}
		if err != nil {
			return nil, err
		}
	}
	return replicas, nil
}

// marksName is the file with the durable positions of the further shards. It has the lines of peers.seen,
// without the node ids. A shard's own record would be as old as a copy of that shard.
const marksName = "shards.seen"

// ShardMarks returns what SetShardMarks has stored. A damaged file has no marks.
func (d *Dir) ShardMarks() map[string]Mark {
	marks := map[string]Mark{}
	values, err := d.folder.read(marksName)
	if err != nil {
		return marks
	}
	for id, value := range values {
		var m Mark
		if _, err := fmt.Sscanf(value, "%d,%d,%d", &m.Starts, &m.ID, &m.Frame); err == nil {
			marks[id] = m
		}
	}
	return marks
}

// SetShardMarks durably replaces the positions of the shards, which are by directory id. A full disk is no
// error: the last record is still true, only less recent.
func (d *Dir) SetShardMarks(marks map[string]Mark) error {
	text := []byte("version=1\n")
	for _, id := range slices.Sorted(maps.Keys(marks)) {
		text = fmt.Appendf(text, "%s=%d,%d,%d\n", id, marks[id].Starts, marks[id].ID, marks[id].Frame)
	}
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	d.marks = nil
	err := d.folder.writeProperties(marksName, text)
	if err == nil {
		d.marks = text
	}
	return unlessNoSpace(err)
}
