package frames

import (
	"encoding/base64"
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/javarun"
)

var samples = flag.Uint64("samples", 30_000, "how many batches to compare")

func TestVerdictsEqualThoseOfKafkasDecoders(t *testing.T) {
	if os.Getenv("CHRONIK_FRAMES_JAVA") == "" {
		t.Skip("set CHRONIK_FRAMES_JAVA=1 to compare with Kafka's decoders, which needs Java and Maven")
	}
	var all []sample
	var lines []string
	for seed := range *samples {
		all = append(all, generate(seed))
		lines = append(lines, base64.StdEncoding.EncodeToString(all[seed].batch))
	}
	counts := map[string]int{}
	for seed, theirs := range javarun.Ask(t, "Decode.java", lines) {
		s := all[seed]
		_, ours := batch.Rules{Deep: true}.Check(s.batch)
		outcome := "both refuse"
		switch {
		case ours == nil && theirs == "ok":
			outcome = "both accept"
		case ours == nil:
			t.Errorf("seed %d, %s %s: only Kafka refuses it: %s", seed, s.name, s.change, theirs)
		case theirs == "ok":
			if outcome = whyStricter(s, ours); outcome == "" {
				t.Errorf("seed %d, %s %s: only we refuse it: %v", seed, s.name, s.change, ours)
			}
		}
		counts[outcome]++
	}
	for _, outcome := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[outcome], outcome)
	}
	if min(counts["both accept"], counts["both refuse"]) < len(all)/5 {
		t.Error("want each verdict for a fifth of the batches")
	}
}

// whyStricter returns the reason to refuse a batch that the Java client reads, or "" if there is none.
func whyStricter(s sample, refusal error) string {
	switch text := refusal.Error(); {
	case strings.Contains(text, "has offset delta"):
		return "refused for its offsets, and not for its frame"
	case strings.Contains(text, "an empty lz4 block"):
		return "refused because only Kafka takes an empty block for the end mark"
	case s.codec == batch.Gzip && (s.change == followed || s.change == flipped && strings.Contains(text, "header")),
		s.codec == batch.Snappy && (s.change == followed || s.change == twice):
		if _, err := decompressor.Decompress(s.batch[batch.HeaderSize:], kgo.CompressionCodecType(s.codec)); err != nil {
			return "refused because franz-go cannot read it"
		}
	}
	return ""
}

var decompressor = kgo.DefaultDecompressor()
