package partitionlog

import (
	"fmt"
	"testing"
)

// TestAFewPartitionsTooManyReopenFewFiles writes to more partitions in turn than files may be open. Nearly all of
// them find theirs open: those that go are not always the next ones.
func TestAFewPartitionsTooManyReopenFewFiles(t *testing.T) {
	const partitions, open, rounds = 105, 100, 20
	fs, handles := newMem(t), NewHandleCache(open, 1)
	logs := make([]*Log, partitions)
	for i := range logs {
		var err error
		logs[i], err = Open(fs, fmt.Sprint("/data/turn-", i), Config{TopicID: testTopic, Handles: handles}, nil, Boot)
		must(t, err)
		appendTo(t, logs[i], 1)
	}
	closed := 0
	for range rounds {
		for _, l := range logs {
			if l.local.last().handle.Load() == nil {
				closed++
			}
			appendTo(t, l, 1)
		}
	}
	if share := float64(closed) / partitions / rounds; share > 0.25 {
		t.Errorf("%.0f %% of the appends found their file closed, want few", 100*share)
	}
	if n := handles.OpenFiles(); n > open {
		t.Errorf("got %d open files, want %d at most", n, open)
	}
}

// TestFilesBorrowDescriptorsOfConnections lets segments have half of the descriptors that clients do not use,
// and takes them back one by one as clients come.
func TestFilesBorrowDescriptorsOfConnections(t *testing.T) {
	const limit, connections = 10, 40
	fs, handles, open := newMem(t), NewHandleCache(limit, 1), 0
	handles.Borrow(func() int { return connections - open })
	var logs []*Log
	for i := range 50 {
		l, err := Open(fs, fmt.Sprint("/data/many-", i), Config{TopicID: testTopic, Handles: handles}, nil, Boot)
		must(t, err)
		appendTo(t, l, 1)
		logs = append(logs, l)
	}
	if n := handles.OpenFiles(); n != limit+connections/2 {
		t.Errorf("got %d open files without clients, want %d", n, limit+connections/2)
	}
	for open < connections {
		open++
		handles.Fit()
		if n := handles.OpenFiles() + open; n > limit+connections {
			t.Fatalf("files and %d clients take %d descriptors, there are %d", open, n, limit+connections)
		}
	}
	if n := handles.OpenFiles(); n != limit {
		t.Errorf("got %d open files beside all clients, want %d", n, limit)
	}
	for _, l := range logs {
		appendTo(t, l, 2)
		if batches, err := readAll(l.View(), 0, 1000); err != nil || len(batches) != 2 {
			t.Errorf("got %d batches, %v", len(batches), err)
		}
	}
}
