package refetch

import (
	"encoding/binary"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// readOlder answers like a replica of an older version, whose log has a letter for each offset: a record, a
// filler, a marker, damage, a trimmed offset, a batch that is too large, or one that has yet to be downloaded.
func readOlder(log string, offset protocol.Offset) ([]byte, error) {
	refuse := func(err error) ([]byte, error) { return nil, link.RemoteError{Text: err.Error()} }
	switch {
	case int(offset) == len(log):
		return nil, nil
	case int(offset) > len(log) || log[offset] == 't':
		return refuse(partitionlog.ErrOffsetOutOfRange)
	case log[offset] == 'd':
		return refuse(&partitionlog.CorruptError{})
	case log[offset] == 'l':
		return refuse(errTooLarge)
	case log[offset] == 'w':
		return refuse(&partitionlog.NotCachedError{})
	case log[offset] == 'f':
		return batch.Filler(offset, offset, 0), nil
	}
	return batch.Build(batch.Options{BaseOffset: offset, Control: log[offset] == 'm'}, batch.Record{}), nil
}

func TestAReplicaOfAnOlderVersionIsAskedForItsBatches(t *testing.T) {
	for log, want := range map[string]*holding{ // The range has the offsets 1 to 3.
		"rrrrr": {HasRecords: true}, "rfmrr": {HasRecords: true}, "rddrr": {HasRecords: true},
		"tttrr": {HasRecords: true}, "rlffr": {HasRecords: true}, "rrr": {HasRecords: true, IsBehind: true},
		"rdddr": {}, "rfmfr": {}, "r": {IsBehind: true}, "rwwwr": nil,
	} {
		question, answered := request{Version: versionRecords, Offset: 1, Bytes: 3}, answer{err: link.ErrTooOld}
		for read := followUp(question, &answered); read != nil; read = followUp(question, &answered) {
			if read.Version != version {
				t.Fatalf("%s: got a read of version %d", log, read.Version)
			}
			answered.body, answered.err = readOlder(log, read.Offset)
		}
		var got holding
		_, err := binary.Decode(answered.body, binary.BigEndian, &got)
		if (err != nil) != (want == nil) || want != nil && got != *want {
			t.Errorf("%s: got %+v (%v), want %+v", log, got, answered.err, want)
		}
	}
}
