package broker

import (
	"testing"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestReplicasHaveToBeOpen: a node is not ready while a log of its own waits to be opened.
func TestReplicasHaveToBeOpen(t *testing.T) {
	fs, table := vfs.NewMem(), partition.NewTable()
	if err := vfs.MkdirAllSync(fs, "/data"); err != nil {
		t.Fatal(err)
	}
	if !opened(table) {
		t.Error("a node without replicas waits for some")
	}
	config := &partition.Config{Log: partitionlog.Config{SegmentBytes: 32 << 10, RetentionBytes: -1, RetentionMs: -1}}
	replica := partition.NewReplica("orders", [16]byte{1}, 0, 7, config)
	replica.Dir = "/data/" + replica.Name()
	elsewhere := []*partition.Replica{nil, replica} // partition 0 has none here
	table.Put(&partition.Topic{Name: "orders", ID: replica.TopicID, Replicas: elsewhere})
	if opened(table) {
		t.Error("a log that is not open is passed over")
	}
	if _, err := partition.OpenMachine(replica, &partition.Options{FS: fs, LogDir: "/data"}, nil, false); err != nil {
		t.Fatal(err)
	}
	if !opened(table) {
		t.Error("an open log is waited for")
	}
}
