package batch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/chronik-go/chronik/protocol"
)

// withBudget lowers the budget of the process until the test ends.
func withBudget(t *testing.T, bytes int) {
	real := budget
	real()
	budget = func() int { return bytes }
	t.Cleanup(func() { budget = real })
}

// recordsAroundTheWindow have fields on both sides of the size of the window.
func recordsAroundTheWindow(random *rand.Rand) []Record {
	text := prose(3 * windowBytes)
	field := func() []byte {
		sizes := []int{-1, 0, random.IntN(200), random.IntN(200), windowBytes - 12 + random.IntN(24), random.IntN(len(text))}
		if size := sizes[random.IntN(len(sizes))]; size >= 0 {
			return text[:size]
		}
		return nil
	}
	records := make([]Record, 1+random.IntN(6))
	for i := range records {
		records[i] = Record{Offset: protocol.Offset(i), Timestamp: random.Int64N(1 << 41), Key: field(), Value: field()}
		for range random.IntN(3) {
			records[i].Headers = append(records[i].Headers, RecordHeader{Key: string(field()), Value: field()})
		}
	}
	return records
}

func TestEveryWayToReadABatchAgreesWithItsRecords(t *testing.T) {
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			want := recordsAroundTheWindow(random)
			b := Build(Options{Codec: codecs[seed%5]}, want...)
			if _, err := (Rules{Deep: true}).Check(bytes.Clone(b)); err != nil {
				t.Fatal(err)
			}
			sameRecords(t, recordsOf(t, b), want)
			limit := random.IntN(4 * windowBytes)
			must(b.Read(limit, func(r *Record) bool {
				one := want[r.Offset]
				if r.Omitted > 0 {
					one.Key, one.Value, one.Headers, one.Omitted = one.Key[:0:0], one.Value[:0:0], nil, r.Omitted
				}
				if r.Omitted > 0 && want[r.Offset].MaxSize()+2*headerBytes < limit || !reflect.DeepEqual(clone(*r), one) {
					t.Errorf("record %d differs under the limit %d", r.Offset, limit)
				}
				return true
			}))
			must(b.Entries(func(e Entry) bool {
				if one := want[e.Offset]; !reflect.DeepEqual(e.Key, one.Key) || e.Tombstone != (one.Value == nil) {
					t.Errorf("entry %d differs", e.Offset)
				}
				return true
			}))
			from := random.IntN(len(want))
			rest, err := b.From(protocol.Offset(from))
			must(err)
			other, err := rest.Recompress(codecs[random.IntN(5)], 0, 0)
			if must(err); !rest.VerifyCRC() || !other.VerifyCRC() {
				t.Error("a rewritten batch has a wrong CRC")
			}
			sameRecords(t, recordsOf(t, other), want[from:])

			damaged := Build(Options{}, want...)[HeaderSize:]
			damaged[random.IntN(min(len(damaged), 24))] ^= 1 << random.IntN(8)
			checkSkimming(t, damaged)
			checkCodecsAgree(t, damaged, int32(len(want)))
		})
	}
}

// checkSkimming compares the two ways to read the first record of some data.
func checkSkimming(t *testing.T, data []byte) {
	body, _, ok := cutRecord(data)
	if !ok {
		return
	}
	var held, skimmed raw
	s := stream{window: body, end: len(body)}
	defer s.close()
	parsed, err := held.parse(body), s.skim(&skimmed, len(body), true)
	if parsed != (err == nil) || parsed && (held.outline() != skimmed.outline() || !bytes.Equal(held.key, skimmed.key)) {
		t.Errorf("a held record is sound: %v, and a skimmed one gives %v", parsed, err)
	}
}

func checkCodecsAgree(t *testing.T, data []byte, count int32) {
	_, want := Check(withRecords(NoCompression, count, data), 0)
	for _, codec := range codecs[1:] {
		_, got := Rules{Deep: true}.Check(withRecords(codec, count, compress(codec, 0, data)))
		if (got == nil) != (want == nil) {
			t.Errorf("%s: got %v, and without compression %v", codec, got, want)
		}
	}
}

// bombs are small batches with two records, of which the first decompresses to much.
func bombs(codec Codec) map[string]Batch {
	const size, headers = 48 << 20, 4 << 20
	last := appendRecord(nil, &Record{Timestamp: 7, Key: []byte("last")}, 0, 1)
	body := append(binary.AppendVarint([]byte{2, 'k', 1}, headers), bytes.Repeat([]byte{0, 1}, headers)...)
	manyHeaders := append(appendHead(nil, 0, 0, len(body)), body...)
	largeValue := appendRecord(nil, &Record{Key: []byte("k"), Value: make([]byte, size)}, 0, 0)
	return map[string]Batch{
		"a large value": withRecords(codec, 2, compress(codec, 0, append(largeValue, last...))),
		"many headers":  withRecords(codec, 2, compress(codec, 0, append(manyHeaders, last...))),
	}
}

func TestNoReaderTakesTheMemoryThatABatchAsksFor(t *testing.T) {
	if !measured {
		t.Skip("the race detector allocates too")
	}
	withBudget(t, 2*sharedBytes)
	count := func(b Batch, limit int) error {
		omitted := 0
		err := b.Read(limit, func(r *Record) bool { omitted += min(r.Omitted, 1); return true })
		if omitted == 0 {
			return fmt.Errorf("no record is omitted: %v", err)
		}
		return err
	}
	readers := map[string]func(Batch) error{
		"Check":        func(b Batch) error { _, err := Rules{Deep: true, NeedKeys: true}.Check(b); return err },
		"Read nothing": func(b Batch) error { return count(b, 0) },
		"Read all":     func(b Batch) error { return count(b, Any) },
		"Entries":      func(b Batch) error { return b.Entries(func(Entry) bool { return true }) },
		"Retain":       func(b Batch) error { _, err := b.Retain([]bool{true, false}, 1); return err },
		"Slice":        func(b Batch) error { _, err := b.Slice(0, 1); return err },
		"Recompress":   func(b Batch) error { _, err := b.Recompress(Gzip, 0, 1<<20); return err },
		"Decompressed": func(b Batch) error {
			_, err := b.Recompress(NoCompression, 0, 1<<20)
			return wantCode(err, protocol.MessageTooLarge)
		},
		"Records": func(b Batch) error {
			return wantCode(b.Records(func(Record) bool { return true }), protocol.MessageTooLarge)
		},
	}
	for _, codec := range codecs[1:] {
		for shape, b := range bombs(codec) {
			for name, read := range readers {
				before := allocated()
				err := read(b)
				if taken := allocated() - before; err != nil || taken > 40<<20 {
					t.Errorf("%s of %s with %s: took %d MiB, %v", name, codec, shape, taken>>20, err)
				}
			}
		}
	}
	if len(largeTurn) > 0 {
		t.Error("a turn was not given back")
	}
}

func TestACodecThatNeedsMoreThanTheBudgetMakesABatchTooLarge(t *testing.T) {
	withBudget(t, 2*sharedBytes)
	plain := Build(Options{}, Record{Value: make([]byte, 2*sharedBytes)})[HeaderSize:]
	w, err := zstd.NewWriter(nil, zstd.WithSingleSegment(true), zstd.WithEncoderConcurrency(1))
	must(err)
	for codec, data := range map[Codec][]byte{Snappy: snappy.Encode(nil, plain), Zstd: w.EncodeAll(plain, nil)} {
		_, err := Rules{Deep: true}.Check(withRecords(codec, 1, data))
		if wantCode(err, protocol.MessageTooLarge) != nil || !strings.Contains(err.Error(), "memory.limit") {
			t.Errorf("%s: got %v, want MESSAGE_TOO_LARGE with the setting", codec, err)
		}
	}
}

func wantCode(err error, want protocol.Code) error {
	if protocol.CodeOf(err) != want {
		return fmt.Errorf("got %v, want %v", err, want)
	}
	return nil
}

func TestLargeRecordsAreHeldOneAtATime(t *testing.T) {
	b := Build(Options{Codec: LZ4}, Record{Value: make([]byte, sharedBytes+1)})
	var holding atomic.Int32
	var readers sync.WaitGroup
	for range 6 {
		readers.Go(func() {
			must(b.Records(func(r Record) bool {
				defer holding.Add(-1)
				if holding.Add(1) > 1 || bytes.IndexByte(r.Value, 1) >= 0 || len(largeTurn) == 0 {
					t.Error("two readers hold a large record")
				}
				return true
			}))
		})
	}
	readers.Wait()
}

func TestAProduceTakesNoTurnOfOtherReaders(t *testing.T) {
	budget()
	for _, codec := range codecs {
		others := len(readerTurns)
		w := rewrite{codec: Gzip, produced: true, keeps: func(int, protocol.Offset) bool {
			if len(readerTurns) > others {
				t.Errorf("the recompression from %s would wait for slow readers", codec)
			}
			return true
		}}
		_, err := w.apply(Build(Options{Codec: codec}, Record{}), nil)
		must(err)
	}
}

func TestFramesThatKafkaRefusesAreRefusedAndStayReadable(t *testing.T) {
	want := []Record{{Timestamp: NoTimestamp, Value: bytes.Repeat([]byte("x"), 40)}}
	plain := Build(Options{}, want...)[HeaderSize:]
	linked := compress(LZ4, 0, plain)
	linked[4] &^= lz4Independent
	linked[6] = byte(xxh32(linked[4:6]) >> 8)
	var legacy bytes.Buffer
	w := lz4.NewWriter(&legacy)
	must(w.Apply(lz4.LegacyOption(true)))
	mustWrite(w.Write(plain))
	must(w.Close())
	at := bytes.IndexByte(plain, 'x') + 1
	repeats := append([]byte{byte(len(plain)), byte(at-1) << 2}, plain[:at]...)
	repeats = append(append(repeats, 0x11, 1, 0x11, 0, byte(len(plain)-at-17)<<2), plain[at+16:]...)
	half := append(bytes.Clone(linked[:7]), 0, 0, 0, 0)
	half = append(half, 0x05, 0x5d, 0xcc, 0x02) // the checksum of no content
	for name, b := range map[string]Batch{
		"lz4 with linked blocks": withRecords(LZ4, 1, linked),
		"lz4's legacy frame":     withRecords(LZ4, 1, legacy.Bytes()),
		"several lz4 frames":     withRecords(LZ4, 1, append(half, linked...)),
		"the repeats of S2":      withRecords(Snappy, 1, repeats),
	} {
		if _, err := (Rules{Deep: true}).Check(b); protocol.CodeOf(err) != protocol.UnknownServerError {
			t.Errorf("%s: got %v, want it refused", name, err)
		}
		sameRecords(t, recordsOf(t, b), want)
		if _, err := (Rules{Deep: true, Sparse: true}).Check(b.Copied()); err != nil {
			t.Errorf("%s: a copy is refused: %v", name, err)
		}
	}
}
