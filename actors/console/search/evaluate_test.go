package search

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// mixedLogs returns partitions whose values are 1, 2 or no JSON, and how many there are of each.
func mixedLogs(random *rand.Rand) (l logs, parts []Part, counts map[string]int64) {
	l, counts = make(logs, 1+random.IntN(3)), map[string]int64{}
	for partition := range l {
		next := int64(0)
		for range 1 + random.IntN(6) {
			next += int64(random.IntN(2) * random.IntN(1000))
			records := make([]batch.Record, 1+random.IntN(100))
			for i := range records {
				value := []string{"1", "2", "2", "text"}[random.IntN(4)]
				records[i] = batch.Record{Timestamp: 1000 + next + int64(i), Value: []byte(value), Key: make([]byte, 2000)}
				counts[value]++
			}
			l[partition] = append(l[partition], batch.Build(batch.Options{BaseOffset: protocol.Offset(next)}, records...))
			next += int64(len(records))
		}
		parts = append(parts, Part{Partition: int32(partition), Until: next})
	}
	return l, parts, counts
}

// Steps scan some records twice, and end within a batch if their records are slow. Each is counted once.
func TestEachRecordIsEvaluatedOrCountedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seed := rand.Uint64()
		t.Logf("seed %d", seed)
		random := rand.New(rand.NewPCG(seed, 0))
		for round := range 6 {
			l, parts, want := mixedLogs(random)
			delay := time.Duration(round%3) * firstTime / 60
			query := Query{Topic: "things", Parts: parts, Newest: round%2 == 0, Where: ". == 1", Columns: ". + 1", Cut: 4}
			query.Most = 1 + random.IntN(80)
			var hits, unevaluated int64
			for len(query.Parts) > 0 {
				ours, theirs := memnet.Pipe("person:1", "node-1:1")
				go l.serve(theirs)
				s := &step{socket: ours, query: query, cpuThrottle: newCPUThrottle(noRequests), begun: time.Now()}
				// A step ends the record at its deadline, and takes one more so that it advances. A record is decoded
				// up to three times.
				const maxLate = 2 * 3
				late := 0
				s.decoder = func(serde.Field) (none serde.Decoded, err error) {
					if time.Sleep(delay); time.Since(s.begun) > firstTime {
						late++
					}
					return none, nil
				}
				if err := s.search(); err != nil || late > maxLate {
					t.Errorf("got %v, and %d decodings after the deadline", err, late)
				}
				_ = ours.Close() // That ends serve.
				for _, hit := range Order(query.Parts, query.Most, query.Newest) {
					if hits++; string(hit.Cells[0].Text.Data) != "2" {
						t.Fatalf("got %+v", hit)
					}
				}
				for i, part := range query.Parts {
					unevaluated += part.Unevaluated
					query.Parts[i] = Part{Partition: part.Partition, From: part.From, Until: part.Until}
				}
				query.Parts = slices.DeleteFunc(query.Parts, func(part Part) bool { return part.From >= part.Until })
			}
			if hits != want["1"] || unevaluated != want["text"] {
				t.Errorf("round %d: got %d hits and %d failures, want %v", round, hits, unevaluated, want)
			}
		}
	})
}

func TestALeaderWithoutTheRegistrySaysWhyItCannotEvaluate(t *testing.T) {
	s := &step{query: Query{Where: ".a"}, cpuThrottle: newCPUThrottle(noRequests)}
	s.program, _ = CompileExpressions(&s.query, nil)
	var count int64
	_, matches := s.examine(&kgo.Record{Value: []byte("\x00\x00\x00\x00\x03\x54\x08Oslo")}, &count)
	if matches || count != 1 || s.unevaluated.Problem != "the value is not decoded: "+errNoDecoder.Error() {
		t.Errorf("got %t, %d, %+v", matches, count, s.unevaluated)
	}
}

func TestExpressionsGetTheNumbersThatASchemaQuotes(t *testing.T) {
	s := step{decoder: func(serde.Field) (serde.Decoded, error) {
		return serde.Decoded{JSON: []byte(`"7"`), Unquote: func(any) any { return 7 }}, nil
	}}
	program, err := CompileExpressions(&Query{Where: `type == "number"`}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if matches, _, err := program.Evaluate(new(kgo.Record), s.decodeIf(false, serde.Field{}), s.decodeIf(true, serde.Field{})); !matches {
		t.Errorf("got no match, and %v", err)
	}
}
