package refetch

import (
	"testing"

	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const topic = "0123456789abcdef"
	linktest.Golden(t, readMethod, 12, request{version, [16]byte([]byte(topic)), 3, 9, 256},
		"\x01"+topic+"\x00\x00\x00\x03\x00\x00\x00\x00\x00\x00\x00\x09\x00\x00\x01\x00", []byte("batch"), "batch")
}

func TestAnAnswerOfVersion2BeginsWithTheCompaction(t *testing.T) {
	const zeros = "\x00\x00\x00\x00\x00\x00\x00"
	r, state := request{Version: 2}, partitionlog.CompactionState{Compacted: 2, Mapped: 3, Purged: 1}
	body := r.encodeAnswer(partitionlog.Copy{Batches: []byte("x"), Compaction: &state})
	got := r.decodeAnswer(body)
	if string(body) != zeros+"\x02"+zeros+"\x03"+zeros+"\x01x" || *got.Compaction != state || len(got.Batches) != 1 {
		t.Errorf("got %q and %+v", body, got)
	}
}
