package upgrade

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/topics"
)

// The topic halfSorted has its first records in a segment file, and the rest of that segment only in the shared
// log. The topic unsorted has all its records only there.
const halfSorted, unsorted = "half-sorted", "unsorted"

// A marker is a record with a unique value. A search for its bytes tells where a recording has it, without any
// help from the code under test.
type marker struct{ topic, value string }

var (
	sortedRecord = marker{halfSorted, "This record was sorted."}
	sharedTail   = marker{halfSorted, "This record follows the sorted ones."}
	sharedRecord = marker{unsorted, "This record is only in the shared log."}
)

func (f *filler) mark(m marker) error {
	return errors.Join(f.write(f.client, m.topic, 1, 10, 5),
		f.client.ProduceSync(f.ctx, &kgo.Record{Topic: m.topic, Value: []byte(m.value)}).FirstErr())
}

// earlyCheckpoints returns the settings with which a few megabytes make a node hand a file of its write-ahead log
// over to the sorter.
func earlyCheckpoints() []string {
	return []string{"CHRONIK_STORAGE_WAL_FILE_BYTES=1MiB", "CHRONIK_STORAGE_CHECKPOINT_BYTES=1MiB"}
}

// pad writes large records, of which ten fill a file of the write-ahead log.
func (f *filler) pad(topic string, records int) (err error) {
	for i := 0; i < records && err == nil; i++ {
		record := &kgo.Record{Topic: topic, Value: bytes.Repeat(fmt.Appendf(nil, "%10d", i), largeBytes/10)}
		err = f.client.ProduceSync(f.ctx, record).FirstErr()
	}
	return err
}

// addSorted returns when the sorter of each node has copied a record into its segment.
func (f *filler) addSorted() error {
	const padding = "padding"
	err := errors.Join(f.create(halfSorted, 1, 3, kept("remote.backup.enable", "true")), f.mark(sortedRecord),
		f.create(padding, 1, 3, kept()), f.pad(padding, 40))
	for _, n := range f.cluster.Members() {
		err = errors.Join(err, f.until("sorting", func() error { return checkSorted(n.Data, sortedRecord) }))
	}
	return errors.Join(err, topics.Delete(f.ctx, f.client, padding))
}

// addUnsorted surrounds its markers with so many live records that sorting their file would free no space.
func (f *filler) addUnsorted() error {
	err := errors.Join(f.create(unsorted, 1, 3, kept()), f.pad(unsorted, 12), f.mark(sharedTail), f.mark(sharedRecord),
		f.pad(unsorted, 35))
	for _, n := range f.cluster.Members() {
		err = errors.Join(err, f.until("an index", func() error { return checkOnlyShared(n.Data, sharedRecord) }))
	}
	f.restart()
	return err
}

// filesWith returns the files that match a pattern and contain the marker.
func filesWith(m marker, pattern ...string) (found []string, err error) {
	files, err := filepath.Glob(filepath.Join(pattern...))
	for _, file := range files {
		content, readErr := os.ReadFile(file)
		if err = errors.Join(err, readErr); bytes.Contains(content, []byte(m.value)) {
			found = append(found, file)
		}
	}
	return found, err
}

// checkSorted fails unless the markers are in the segment files of a data directory.
func checkSorted(dir string, markers ...marker) error {
	for _, m := range markers {
		if segments, err := filesWith(m, dir, "topics", m.topic+"-0", "*.log"); len(segments) == 0 {
			return errors.Join(fmt.Errorf("no segment in %s has %q", dir, m.value), err)
		}
	}
	return nil
}

// checkOnlyShared fails unless the only copy of the markers is in an indexed file of the write-ahead log.
func checkOnlyShared(dir string, markers ...marker) error {
	for _, m := range markers {
		files, err := filesWith(m, dir, "wal", "*.wal")
		if len(files) == 0 {
			return errors.Join(fmt.Errorf("the write-ahead log in %s lacks %q", dir, m.value), err)
		}
		if _, err := os.Stat(strings.TrimSuffix(files[0], ".wal") + ".index"); err != nil {
			return err
		}
		if checkSorted(dir, m) == nil {
			return fmt.Errorf("a segment in %s has %q", dir, m.value)
		}
	}
	return nil
}
