package answers

import (
	"slices"
	"testing"
)

// TestWhatIsWrongIsNamed: an answer that differs, and a mark that is not true or has no reason on the page.
func TestWhatIsWrongIsNamed(t *testing.T) {
	const page = "| nothing | a code | it names the cause |"
	sound := []string{"Topics[a].Partitions[0] HighWatermark=3", "Topics[a].Partitions[1] ErrorCode=CORRUPT_MESSAGE Rack=a b"}
	for _, c := range []struct {
		name, marks string
		here        []string
		want        []string
	}{
		{"the same", "", sound, nil},
		{"a field", "", []string{sound[0], sound[1][:len(sound[1])-2]}, []string{
			"Topics[a].Partitions[1].Rack: Kafka a b, here a",
		}},
		{"a code, which stands for the rest", "", []string{sound[0], "Topics[a].Partitions[1] HighWatermark=5"}, []string{
			"Topics[a].Partitions[1].ErrorCode: Kafka CORRUPT_MESSAGE, here NONE",
		}},
		{"an element", "", sound[:1], []string{"Topics[a].Partitions[1]: Kafka an element, here nothing"}},
		{"no answer", "", []string{closed}, []string{
			"answer: Kafka " + sound[0] + ", " + sound[1] + ", here closed",
		}},
		{"on purpose", "HighWatermark=4 here: it names the cause", []string{"Topics[a].Partitions[0] HighWatermark=4", sound[1]}, nil},
		{"another value than on purpose", "HighWatermark=4 here: it names the cause", []string{"Topics[a].Partitions[0] HighWatermark=5", sound[1]}, []string{
			"Topics[a].Partitions[0].HighWatermark: Kafka 3, here 5",
			"HighWatermark=4 does not differ any more: take the mark out",
		}},
		{"a reason of its own", "HighWatermark=4 here: I like it", []string{"Topics[a].Partitions[0] HighWatermark=4", sound[1]}, []string{
			`../../../docs/reference/differences.md does not give the reason "I like it"`,
		}},
	} {
		one := &step{answer: sound}
		if c.marks != "" {
			var err error
			if one.marks, err = parseMarks(c.marks); err != nil {
				t.Fatal(err)
			}
		}
		if got := one.mismatches(c.here, page); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
