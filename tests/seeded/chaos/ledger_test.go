package chaos

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/logcheck"
)

// ledger records and verifies the responses that the clients received. Values are "<producer>/<number>".
type ledger struct {
	logs   logcheck.Checker
	mu     sync.Mutex
	acked  int
	sent   map[string]int  // numbers given to a producer
	read   map[int32]int64 // by partition of the topic orders: the next offset of its reader
	high   map[int32]int64 // the highest high watermark that the reader of the partition saw
	told   []string        // violations
	commit commits
	txns   map[string]string // by transaction: committed, aborted or unknown
}

// commits are the offsets of a group: the last one that was tried, and the last one that was acked.
type commits struct{ tried, acked int64 }

// mostViolations bounds what is told: one is enough to fail.
const mostViolations = 20

func newLedger() *ledger {
	return &ledger{
		sent: map[string]int{}, read: map[int32]int64{}, high: map[int32]int64{}, txns: map[string]string{},
		commit: commits{acked: -1},
	}
}

func (l *ledger) violation(format string, values ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tell(format, values...)
}

func (l *ledger) tell(format string, values ...any) {
	if len(l.told) < mostViolations {
		l.told = append(l.told, time.Now().Format(clock)+": "+fmt.Sprintf(format, values...))
	}
}

// next returns the next value of a producer.
func (l *ledger) next(producer string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sent[producer]++
	return fmt.Sprintf("%s/%d", producer, l.sent[producer])
}

func (l *ledger) ack(value string, partition int32, offset int64) {
	l.glimpse(partition, offset, value)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acked++
}

func (l *ledger) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acked
}

// see notes what the one reader of a partition was given: offset by offset, and what it saw stays.
func (l *ledger) see(partition int32, offset, high int64, value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if want := l.read[partition]; offset != want {
		l.tell("partition %d: the reader got offset %d after %d", partition, offset, want-1)
		return
	}
	l.read[partition]++
	l.glimpse(partition, offset, value)
	if high < l.high[partition] {
		l.tell("partition %d: the high watermark went back from %d to %d", partition, l.high[partition], high)
	}
	l.high[partition] = max(high, l.high[partition])
	if high <= offset {
		l.tell("partition %d: offset %d was read above the high watermark %d", partition, offset, high)
	}
}

// glimpse notes that a client has learned the offset of a value.
func (l *ledger) glimpse(partition int32, offset int64, value string) {
	l.logs.Promise(fmt.Sprint(orders, "-", partition), entryOf(offset, value))
}

// anywhere returns an offset of each partition that is there, or will soon be.
func (l *ledger) anywhere() []int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := make([]int64, partitions)
	for p := range from {
		from[p] = rand.Int64N(l.read[int32(p)] + 1)
	}
	return from
}

// verify compares everything with what is in the log at the end: content by partition and offset.
func (l *ledger) verify(content map[int32][]string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for partition := range int32(partitions) {
		var log []logcheck.Entry
		for offset, value := range content[partition] {
			log = append(log, entryOf(int64(offset), value))
		}
		l.logs.Compare(fmt.Sprint(orders, "-", partition), "the last reader", logcheck.Everything, log)
	}
	if l.commit.tried > 0 && l.commit.acked < 0 {
		l.tell("of %d offsets none was committed", l.commit.tried)
	}
}

// report fails the test if anything was wrong.
func (l *ledger) report(t *testing.T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, one := range l.told {
		t.Error("VIOLATION:", one)
	}
	for _, violation := range l.logs.Violations() {
		t.Error("VIOLATION:", violation)
	}
}

// verifyTransactions looks at what a reader of committed records gets.
func (l *ledger) verifyTransactions(counts map[string]int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for txn, n := range counts {
		if _, begun := l.txns[txn]; !begun {
			l.tell("transaction %s was read and never begun", txn)
		}
		if n != recordsPerTransaction {
			l.tell("transaction %s: %d of %d records were read", txn, n, recordsPerTransaction)
		}
	}
	for txn, end := range l.txns {
		if n := counts[txn]; end == "committed" && n == 0 || end == "aborted" && n > 0 {
			l.tell("transaction %s was %s and has %d records", txn, end, n)
		}
	}
}

func entryOf(offset int64, value string) logcheck.Entry {
	at := strings.LastIndex(value, "/")
	number, _ := strconv.ParseInt(value[at+1:], 10, 64) // The checker notices a value that nobody has written.
	return logcheck.Entry{Offset: offset, Record: logcheck.Record{Writer: value[:max(at, 0)], Number: number}}
}
