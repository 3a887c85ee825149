//test:race

package records

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

// Records of several partitions come in order of time, and those of one in order of offset, even where its
// times are wrong.
func TestMergeKeepsTheOrderWithinAPartition(t *testing.T) {
	minutes := [][]int64{{1, 9, 3}, {2, 4}, {}, {4, 5}}
	m := &merged{}
	for number, times := range minutes {
		one := &stream{of: &partition{}, rank: number, chunks: make(chan chunk, len(times))}
		for offset, minute := range times {
			one.chunks <- chunk{records: []*kgo.Record{{
				Partition: int32(number), Offset: int64(offset), Timestamp: time.UnixMilli(minute),
			}}}
		}
		close(one.chunks)
		m.opening = append(m.opening, one)
	}
	var got []int64
	for {
		record, err := m.next(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		if record == nil {
			break
		}
		got = append(got, record.Timestamp.UnixMilli())
	}
	if want := []int64{1, 2, 4, 4, 5, 9, 3}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// Letters of kcat mean what they mean there, except where they belong to a letter before them.
func TestFormatTakesTheLettersOfKcat(t *testing.T) {
	for text, want := range map[string]string{
		`%t %s\n`: `%t %v\n`, `%S%T`: `%V%d`, `%%s`: `%%s`, `%d{strftime[%T]} %s`: `%d{strftime[%T]} %v`,
		`%h{%k=%v }%s`: `%h{%k=%v }%v`, `\%s`: `\%s`, `%`: `%`,
	} {
		if got := likeKcat(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// Progress has a total only where it is known: what JSON holds is shorter than its file.
func TestTotalOfAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "records")
	if err := os.WriteFile(file, []byte("{}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for asJSON, want := range map[bool]int64{false: 3, true: 0} {
		opened, size, err := (&Write{File: file, Flags: session.Flags{JSON: asJSON}}).open(nil)
		if err != nil || size != want {
			t.Fatalf("with JSON %t: got %d, %v, want %d", asJSON, size, err, want)
		}
		_ = opened.Close()
	}
}
