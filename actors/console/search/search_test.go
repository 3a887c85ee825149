package search

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// logs are partitions as a broker has them: batches of all sizes, with gaps between them.
type logs [][]batch.Batch

// throttle is what all answers say about the client's quota, in milliseconds.
var throttle int32

// emptyOneIn, unless it is 0, makes one in so many answers come without its records.
var emptyOneIn int32

var answers atomic.Int32

// serve answers fetch requests on a connection as a broker does: from the batch that has the offset, at least
// one batch, and the last one may be cut.
func (l logs) serve(socket net.Conn) {
	defer socket.Close()
	for {
		var prefix [4]byte
		if _, err := io.ReadFull(socket, prefix[:]); err != nil {
			return
		}
		frame := make([]byte, binary.BigEndian.Uint32(prefix[:]))
		if _, err := io.ReadFull(socket, frame); err != nil {
			return
		}
		asked, err := protocol.ParseRequest(frame)
		if err != nil {
			panic(err)
		}
		answer := l.answer(asked.Body.(*kmsg.FetchRequest))
		body := answer.AppendTo(append(binary.BigEndian.AppendUint32(make([]byte, 4), uint32(asked.CorrelationID)), 0))
		binary.BigEndian.PutUint32(body, uint32(len(body)-4))
		if _, err := socket.Write(body); err != nil {
			return
		}
	}
}

func (l logs) answer(asked *kmsg.FetchRequest) *kmsg.FetchResponse {
	answer := kmsg.NewPtrFetchResponse()
	answer.Version, answer.ThrottleMillis = asked.Version, throttle
	wanted := asked.Topics[0].Partitions[0]
	one := kmsg.NewFetchResponseTopicPartition()
	one.Partition = wanted.Partition
	own := l[wanted.Partition]
	if len(own) > 0 {
		one.LastStableOffset = int64(own[len(own)-1].NextOffset())
	}
	one.RecordBatches = []byte{}
	if emptyOneIn > 0 && answers.Add(1)%emptyOneIn == 0 {
		own = nil
	}
	for _, b := range own {
		if int64(b.LastOffset()) >= wanted.FetchOffset && len(one.RecordBatches) < int(wanted.PartitionMaxBytes) {
			if len(one.RecordBatches) > 0 {
				b = b[:min(len(b), int(wanted.PartitionMaxBytes)-len(one.RecordBatches))]
			}
			one.RecordBatches = append(one.RecordBatches, b...)
		}
	}
	topic := kmsg.NewFetchResponseTopic()
	topic.Topic = asked.Topics[0].Topic
	topic.Partitions = append(topic.Partitions, one)
	answer.Topics = append(answer.Topics, topic)
	return answer
}

// randomLogs returns partitions, and the offsets of all records with the value "lamp", as partition.offset.
func randomLogs(random *rand.Rand) (l logs, lamps []string) {
	l = make(logs, 1+random.IntN(3))
	for partition := range l {
		next := int64(random.IntN(100))
		for range random.IntN(12) {
			var records []batch.Record
			for i := range 1 + random.IntN(100) {
				value := "chair"
				if random.IntN(20) == 0 {
					value = "lamp"
					lamps = append(lamps, fmt.Sprintf("%d.%d", partition, next+int64(i)))
				}
				if random.IntN(100) == 0 {
					value += strings.Repeat(".", random.IntN(100_000))
				}
				records = append(records, batch.Record{Timestamp: 1000 + next + int64(i), Value: []byte(value)})
			}
			l[partition] = append(l[partition], batch.Build(batch.Options{BaseOffset: protocol.Offset(next)}, records...))
			next += int64(len(records))
			if random.IntN(4) == 0 {
				next += int64(random.IntN(1000)) // compacted away
			}
		}
	}
	return l, lamps
}

func noRequests() int64 { return 0 }

// scan runs one step, in a system of its own: the name of a search is free once it has ended, which is after it answers.
func (l logs) scan(t *testing.T, query Query) Found {
	t.Helper()
	system := kit.NewSystem(kit.SystemConfig{})
	defer system.Shutdown()
	ours, theirs := memnet.Pipe("person:1", "node-1:1")
	go l.serve(theirs)
	answer := make(chan Found, 1)
	caller := kit.AddressFor("caller", func(m any) { answer <- m.(Found) })
	system.Spawn("search-1", Spec(ours, query, nil, caller, noRequests, nil))
	select {
	case found := <-answer:
		if found.Err != nil {
			t.Fatal(found.Err)
		}
		return found
	case <-time.After(time.Minute):
		t.Fatal("no answer")
		return Found{}
	}
}

// TestEachRecordIsFoundOnce: whatever the batches look like, in whatever chunks one asks, and from whichever
// end, a search finds all records that fit, each once, and those of a partition in their order.
func TestEachRecordIsFoundOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		findAll(t, 30)
	})
}

// TestAQuotaOnlyDelaysASearch: each answer tells the person to wait, and still all is found in the end.
func TestAQuotaOnlyDelaysASearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		throttle = 1
		defer func() { throttle = 0 }()
		findAll(t, 10)
	})
}

func TestAnEmptyAnswerOnlyDelaysASearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		emptyOneIn = maxFetches + 1
		defer func() { emptyOneIn = 0 }()
		findAll(t, 10)
	})
}

func findAll(t *testing.T, times int) {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	value := "lamp"
	for range times {
		l, lamps := randomLogs(random)
		query := Query{
			Topic: "things", Newest: random.IntN(2) == 0, Filter: Filter{Value: &value}, Most: 1 + random.IntN(40), Cut: 4,
		}
		for partition, own := range l {
			if len(own) > 0 {
				end := int64(own[len(own)-1].NextOffset())
				query.Parts = append(query.Parts, Part{Partition: int32(partition), Until: end})
			}
		}
		var found []string
		last := map[int32]int64{}
		for steps := 0; len(query.Parts) > 0; steps++ {
			if steps > 10_000 {
				t.Fatalf("the search does not end: %+v", query.Parts)
			}
			answer := l.scan(t, query)
			for _, hit := range Order(answer.Parts, query.Most, query.Newest) {
				before, some := last[hit.Partition]
				if some && (hit.Offset > before) == query.Newest {
					t.Fatalf("offset %d of partition %d comes after %d", hit.Offset, hit.Partition, before)
				}
				last[hit.Partition] = hit.Offset
				found = append(found, fmt.Sprintf("%d.%d", hit.Partition, hit.Offset))
			}
			query.Parts = nil
			for _, one := range answer.Parts {
				if one.Hits = nil; one.From < one.Until {
					query.Parts = append(query.Parts, one)
				}
			}
		}
		slices.Sort(found)
		slices.Sort(lamps)
		if !slices.Equal(found, lamps) {
			t.Fatalf("newest first %t, %d at a time: got %d records, want %d: %v, %v", query.Newest, query.Most,
				len(found), len(lamps), found, lamps)
		}
	}
}

// TestWhoAsksIsAnswered: also when the connection ends in the middle, when the actor is stopped, and when the
// question makes no sense.
func TestWhoAsksIsAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := kit.NewSystem(kit.SystemConfig{})
		defer system.Shutdown()
		answers := make(chan Found, 1)
		caller := kit.AddressFor("caller", func(m any) { answers <- m.(Found) })
		query := Query{Topic: "things", Most: 1, Parts: []Part{{Until: 10}}}
		broken := "/(/"
		for name, test := range map[string]struct {
			query Query
			upset func(theirs net.Conn, actor func() kit.Address)
		}{
			"the connection ends": {query, func(theirs net.Conn, actor func() kit.Address) {
				actor()
				_ = theirs.Close()
			}},
			"the actor is stopped": {query, func(_ net.Conn, actor func() kit.Address) {
				one := actor()
				system.Spawn("end", kit.Spec{New: func() kit.Actor {
					return kit.Func(func(c *kit.Context) {
						if _, is := c.Message().(kit.Started); is {
							c.Stop(one)
							c.Stop(c.Self())
						}
					})
				}})
			}},
			"no expression": {Query{Topic: "things", Most: 1, Filter: Filter{Key: &broken}},
				func(_ net.Conn, actor func() kit.Address) { actor() }},
			"no bound": {Query{Topic: "things", Most: 1 << 30}, func(_ net.Conn, actor func() kit.Address) { actor() }},
		} {
			ours, theirs := memnet.Pipe("person:1", "node-1:1")
			test.upset(theirs, func() kit.Address {
				return system.Spawn("search-"+strings.ReplaceAll(name, " ", "."), Spec(ours, test.query, nil, caller, noRequests, nil))
			})
			select {
			case found := <-answers:
				if found.Err == nil {
					t.Errorf("%s: got %+v, want an error", name, found)
				}
			case <-time.After(time.Minute):
				t.Errorf("%s: no answer", name)
			}
			_ = theirs.Close()
		}
	})
}

// TestABatchTakesLittleMemory, whatever it opens to: the node that is searched has other things to do
// with it.
func TestABatchTakesLittleMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		records := make([]batch.Record, 80_000)
		for i := range records {
			records[i].Value = make([]byte, 800)
		}
		small := batch.Build(batch.Options{Codec: batch.Zstd}, records...)
		value := "lamp"
		for _, newest := range []bool{false, true} {
			query := Query{Topic: "things", Newest: newest, Filter: Filter{Value: &value}, Most: 10, Cut: 100,
				Parts: []Part{{Until: int64(len(records))}}}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			found := logs{{small}}.scan(t, query)
			runtime.ReadMemStats(&after)
			if taken := after.TotalAlloc - before.TotalAlloc; taken > 16<<20 || found.Parts[0].From < found.Parts[0].Until {
				t.Errorf("newest first %t: a batch of %d bytes took %d, and left %+v", newest, len(small), taken, found.Parts)
			}
		}
	})
}

// TestAbortedRecordsAreNotFound: neither they nor the marks of transactions, also when another transaction of
// the same producer was committed later.
func TestAbortedRecordsAreNotFound(t *testing.T) {
	one := func(offset protocol.Offset, value string, producer int64) batch.Batch {
		options := batch.Options{BaseOffset: offset, Transactional: true, Producer: &batch.Producer{ID: producer}}
		return batch.Build(options, batch.Record{Value: []byte(value)})
	}
	mark := func(offset protocol.Offset, commit bool, producer int64) batch.Batch {
		return batch.Build(batch.Options{
			BaseOffset: offset, Transactional: true, Control: true,
			Producer: &batch.Producer{ID: producer, Sequence: batch.NoSequence},
		}, batch.Marker(commit, 0, 0))
	}
	answer := kmsg.NewFetchResponseTopicPartition()
	for _, b := range []batch.Batch{
		one(0, "dead", 7), one(1, "alive", 8), mark(2, false, 7), one(3, "later", 7), mark(4, true, 7), mark(5, true, 8),
	} {
		answer.RecordBatches = append(answer.RecordBatches, b...)
	}
	aborted := kmsg.NewFetchResponseTopicPartitionAbortedTransaction()
	aborted.ProducerID = 7
	answer.AbortedTransactions = append(answer.AbortedTransactions, aborted)
	var values []string
	next, err := new(step).scanBatches(&answer, 0, func(record *kgo.Record) bool {
		values = append(values, string(record.Value))
		return true
	})
	if err != nil || next != 6 || !slices.Equal(values, []string{"alive", "later"}) {
		t.Errorf("got %v, next %d, %v", values, next, err)
	}
}
