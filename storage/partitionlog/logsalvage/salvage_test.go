package logsalvage

import (
	"bytes"
	"errors"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOnlyTheDamagedBatchBecomesAFiller(t *testing.T) {
	const dir, staged = "/data/topic-0", "/data/staged"
	fs, config := vfs.NewMem(), partitionlog.Config{TopicID: [16]byte{1}}
	must(t, vfs.MkdirAllSync(fs, "/data"))
	l, err := partitionlog.Open(fs, dir, config, nil, partitionlog.Boot)
	must(t, err)
	var batches []batch.Batch
	for offset := range protocol.Offset(3) {
		batches = append(batches, batch.Build(batch.Options{BaseOffset: offset}, batch.Record{Value: make([]byte, 50)}))
	}
	must(t, l.Append(batches))
	flush, err := l.Capture()
	must(t, err)
	state, err := flush()
	must(t, errors.Join(err, l.Close(), fs.FlipBit(format.LogPath(dir, 0), int64(len(batches[0]))+80, 1)))

	s, err := Examine(t.Context(), Input{FS: fs, Dir: dir, Config: config, State: state})
	must(t, err)
	if len(s.Findings) != 1 || s.Findings[0].Base != 1 || s.Findings[0].Next != 2 {
		t.Fatalf("got %+v, want offset 1", s.Findings)
	}
	state, _, err = s.Write(t.Context(), fs, staged)
	must(t, err)
	l, err = partitionlog.Open(fs, staged, config, state, partitionlog.Boot)
	must(t, err)
	batches[1] = batch.Filler(1, 1, 0)
	for offset, want := range batches {
		if got, err := l.View().ReadBatch(protocol.Offset(offset)); !bytes.Equal(got, want) {
			t.Errorf("offset %d: got %x, %v, want %x", offset, got, err, want)
		}
	}
}
