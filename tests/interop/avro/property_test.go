package avro

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/twmb/avro"
)

func pairCount() uint64 {
	if testing.Short() {
		return 200
	}
	return 2000
}

// withoutLogicalTypes parses a schema with the library. Compatibility concerns only the underlying types.
func withoutLogicalTypes(v version) *avro.Schema {
	return avro.MustParse(strings.ReplaceAll(v.text, "logicalType", "ignored"))
}

func TestCompatibleReaderReadsGeneratedPayloads(t *testing.T) {
	compatible := uint64(0)
	for seed := *firstSeed; seed < *firstSeed+pairCount(); seed++ {
		reader, writer := generatePair(t, seed)
		if len(reader.CheckReads(writer.Schema)) > 0 {
			continue
		}
		compatible++
		resolved, err := avro.Resolve(withoutLogicalTypes(writer), withoutLogicalTypes(reader))
		r := rand.New(rand.NewPCG(seed, 0))
		var rest []byte
		for i := 0; i < 20 && err == nil && len(rest) == 0; i++ {
			rest, err = resolved.Decode(writer.model.appendValue(nil, r, 0), new(any))
		}
		if err != nil || len(rest) > 0 {
			t.Fatalf("seed %d: %v, %d bytes left\nreader %s\nwriter %s", seed, err, len(rest), reader.text, writer.text)
		}
	}
	if compatible < pairCount()/4 {
		t.Errorf("only %d of %d pairs are compatible", compatible, pairCount())
	}
}

func TestGeneratedPayloadsSurviveConversionToJSON(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+pairCount(); seed++ {
		_, writer := generatePair(t, seed)
		r := rand.New(rand.NewPCG(seed, 0))
		for range 5 {
			payload := writer.model.appendValue(nil, r, 0)
			text, err := writer.Decode(payload)
			if err != nil {
				t.Fatalf("seed %d: %x: %v\n%s", seed, payload, err, writer.text)
			}
			if again, err := writer.Encode(text, ""); err != nil || !bytes.Equal(again, payload) {
				t.Fatalf("seed %d: %x became %s and then %x, %v\n%s", seed, payload, text, again, err, writer.text)
			}
		}
	}
}
