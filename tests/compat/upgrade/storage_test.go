package upgrade

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestDirectoriesOnSeveralDisks opens nodes with disks and shards. The move between disks ends without a further
// request, and neither erased nor salvaged records come back, also after storage sort.
func TestDirectoriesOnSeveralDisks(t *testing.T) {
	recordRelease(t, recorder.writeStorage,
		recorder{kind: storageKind, nodes: 3, end: salvagedLast, walFileBytes: "1MiB"},
		recorder{kind: storageKind, nodes: 1, end: "killed", walFileBytes: "1MiB"})
	eachRecordingOf(t, storageKind, describedSuffix, func(t *testing.T, r recording) {
		r.sharded = true
		r.expectStorageStates(t)
		files, data := expectFiles(t, 1, r.dir, "node*.toml"), filepath.Join(r.dir, "data1")
		c := r.start(t, files...)
		c.awaitDescription(r.want, false)
		c.finishMove(data)
		c.awaitDescription(r.want, false)
		c.stop()
		for _, file := range files {
			_, err := offline.Sort(t.Context(), vfs.OS(), new(r.load(t, file)))
			must(t, err)
		}

		c = r.start(t, files...)
		c.awaitDescription(r.want, false)
		f := c.filler()
		must(t, errors.Join(f.writeSpread(), checkPlaces(f.ctx, f.client, data+secondDisk, "")))
		for _, topic := range []string{erasedRecord.topic, damagedRecord.topic, moving} {
			must(t, f.write(f.client, topic, 1, 1, 1))
		}
		c.awaitLines("spread-3 0-15,", "erased-0 4-11,", "salvaged-0 0-12,", "moving-0 0-31,")
		c.stop()
		must(t, checkErased(r.dir))
		expectSalvageReport(t, data)
	})
}

// finishMove checks that the recorded move is under way, and lifts its rate.
func (c *cluster) finishMove(data string) {
	f := c.filler()
	defer f.client.Close()
	c.until(func(ctx context.Context) error { return checkPlaces(ctx, f.client, data, data+secondDisk) })
	must(c.t, f.configure(kmsg.ConfigResourceTypeBroker, "1", diskMoveRate, "1000000000"))
	c.until(func(ctx context.Context) error {
		if left := onShards(data, "topics", moving+"-0*"); len(left) > 0 {
			return fmt.Errorf("the first disk still has %q", left)
		}
		return checkPlaces(ctx, f.client, data+secondDisk, "")
	})
}

// expectStorageStates looks at the files of a recording, without any help from the code under test.
func (r recording) expectStorageStates(t *testing.T) {
	data := filepath.Join(r.dir, "data1")
	for _, shard := range []string{data, data + "/shard-1", data + secondDisk, data + secondDisk + "/shard-1"} {
		expectFiles(t, 1, shard, "topics", "*", "*.log")
	}
	expectFiles(t, 1, data, "moves.properties")
	must(t, errors.Join(checkPartialCopy(data), checkErased(r.dir), checkErasedState(data)))
	expectSalvageReport(t, data)
	must(t, checkLines(r.want, "erased-0 4-10, stable to 10, aborted []: 6 records",
		"salvaged-0 0-11, stable to 11, aborted []: 10 records"))
}

// onShards returns the files that match a pattern in any shard of the disks that match another one.
func onShards(disks string, pattern ...string) (files []string) {
	for _, shard := range []string{"", "shard-*"} {
		found, _ := filepath.Glob(filepath.Join(disks, shard, filepath.Join(pattern...))) // The patterns are valid.
		files = append(files, found...)
	}
	return files
}

func expectSalvageReport(t *testing.T, data string) {
	t.Helper()
	for _, report := range onShards(data+"*", ".salvaged-*", "salvage.json") {
		if text, err := os.ReadFile(report); err == nil && bytes.Contains(text, []byte(damagedRecord.topic+"-0")) {
			return
		}
	}
	t.Errorf("no report of a salvage in %s names the damaged partition", data)
}

// checkPartialCopy fails unless the second disk of a node has records of the topic moving.
func checkPartialCopy(data string) error {
	for _, segment := range onShards(data+secondDisk, "topics", moving+"-0*", "*.log") {
		if info, err := os.Stat(segment); err == nil && info.Size() > 0 {
			return nil
		}
	}
	return errors.New("the second disk has no part of the copy")
}

// checkErased fails if any file below a folder has erasedRecord.
func checkErased(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(erasedRecord.value)) {
			return fmt.Errorf("%s has the erased record", path)
		}
		return err
	})
}

// checkErasedState fails unless a node has a segment with a hole, and a checkpoint that announces it. That state
// begins with the version 8 and the log start, and ends with its checksum.
func checkErasedState(data string) error {
	if len(onShards(data+"*", "topics", erasedRecord.topic+"-0", "*.erased")) == 0 {
		return errors.New("no segment has a hole")
	}
	const longest = 512
	head := []byte{8, erasedBefore}
	for _, file := range onShards(data+"*", "wal", "*.wal") {
		rest, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		for ; bytes.Contains(rest, head); rest = rest[1:] {
			rest = rest[bytes.Index(rest, head):]
			for end := len(head); end+4 <= min(len(rest), longest); end++ {
				if crc32.Checksum(rest[:end], castagnoli) == binary.BigEndian.Uint32(rest[end:]) {
					return nil
				}
			}
		}
	}
	return errors.New("no checkpoint has a state of version 8")
}
