package tiered

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// payments is a topic of one partition that is written in transactions.
const payments = "payments"

// ledger has the values of the committed records, by offset.
type ledger map[int64][]byte

// transact lets two producers write so many records. Their transactions overlap, span segments, and are aborted
// half of the time.
func (s *site) transact(random *rand.Rand, records int) ledger {
	s.t.Helper()
	ctx := bounded(s.t)
	type writer struct {
		*kgo.Client
		open []*kgo.Record
	}
	committed, writers := ledger{}, [2]writer{}
	for i := range writers {
		writers[i].Client = s.Client(s.Running()[0], kgo.TransactionalID(fmt.Sprint("teller-", i)), kgo.ProducerLinger(0),
			kgo.DefaultProduceTopic(payments), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer writers[i].Close()
	}
	end := func(w *writer, commit bool) {
		must(s.t, w.EndTransaction(ctx, kgo.TransactionEndTry(commit)))
		for _, record := range w.open {
			if commit {
				committed[record.Offset] = record.Value
			}
		}
		w.open = nil
	}
	for number := range records {
		w := &writers[random.IntN(len(writers))]
		if w.open == nil {
			must(s.t, w.BeginTransaction())
		}
		record := &kgo.Record{Value: bytes.Repeat(fmt.Appendf(nil, "%07d ", number), 3000)}
		must(s.t, w.ProduceSync(ctx, record).FirstErr())
		if w.open = append(w.open, record); random.IntN(6) == 0 {
			end(w, random.IntN(2) == 0)
		}
	}
	for i := range writers {
		end(&writers[i], true)
	}
	return committed
}

// check reads what is committed, from the start and from offsets in the middle of transactions.
func (l ledger) check(t *testing.T, s *site) {
	t.Helper()
	var last int64
	for offset := range l {
		last = max(last, offset)
	}
	for _, from := range []int64{0, last / 3, last / 2} {
		ctx := bounded(t)
		client := s.reader(payments, from, kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
		for next := from; next <= last; {
			fetches := client.PollFetches(ctx)
			must(t, fetches.Err())
			for _, record := range fetches.Records() {
				for ; next < record.Offset; next++ {
					if l[next] != nil {
						t.Fatalf("from %d on: the committed record at %d is lost", from, next)
					}
				}
				if !bytes.Equal(record.Value, l[next]) {
					t.Fatalf("from %d on: the record at %d was aborted or is changed", from, next)
				}
				next++
			}
		}
		client.Close()
	}
}
