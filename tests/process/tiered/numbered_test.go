package tiered

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// noise is what the values of numbered records are cut from, so that making one costs nothing.
var noise = sync.OnceValue(func() []byte {
	noise := make([]byte, 5<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
	return noise
})

// numbered returns the value of a record, of at most 1 MiB. The first four million numbers have one each.
func numbered(number, size int) []byte {
	const starts, stride = 4 << 20, 1_000_003
	return noise()[number*stride%starts:][:size]
}

// readNumbered reads until the last acknowledged record has come. acked has the offsets by number; those from an
// offset on have to be there with their values. Records between them, which got no answer, are passed over.
func readNumbered(ctx context.Context, reader *kgo.Client, acked []int64, from int64) error {
	number := 0
	for number < len(acked) && acked[number] < from {
		number++
	}
	for number < len(acked) {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("read offset %d: %w", acked[number], err)
		}
		for records := fetches.RecordIter(); !records.Done() && number < len(acked); {
			switch record := records.Next(); {
			case record.Offset < acked[number]:
				continue
			case record.Offset > acked[number]:
				return fmt.Errorf("the record at %d is lost", acked[number])
			case len(record.Value) == 0 || !bytes.Equal(record.Value, numbered(number, len(record.Value))):
				return fmt.Errorf("the record at %d is changed", record.Offset)
			}
			number++
		}
	}
	return nil
}
