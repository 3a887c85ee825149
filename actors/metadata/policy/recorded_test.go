package policy

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/config/settingtags"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Operators and tools rely on what follows from the tags of a setting. A new setting needs no line.
func TestWhatFollowsFromTheTagsStaysAsRecorded(t *testing.T) {
	recorded, err := os.ReadFile("testdata/settings.txt")
	if err != nil {
		t.Fatal(err)
	}
	present := map[string]string{}
	for _, s := range settingtags.All {
		present[s.Key] = derivedFacts(s)
	}
	for line := range strings.Lines(string(recorded)) {
		key, want, _ := strings.Cut(strings.TrimSpace(line), " | ")
		if present[key] != want {
			t.Errorf("%s:\n got %s\nwant %s", key, present[key], want)
		}
	}
}

// extremes has values whose refusals name the bounds of a range.
var extremes = map[string][]string{
	"number": {"-1", "0"}, "size": {"0", "1", "4GiB", "unlimited"}, "duration": {"0s", "1ns", "36500d", "unlimited"},
}

// derivedFacts describes the range, the broker config and the rule of a setting.
func derivedFacts(s settingtags.Setting) string {
	var facts []string
	for _, value := range extremes[s.Kind] {
		c := config.Default()
		err := c.Set(s.Key, value)
		if err == nil {
			_, err = c.Complete()
		}
		if refused, is := errors.AsType[*config.Error](err); is && refused.Problems[0].Key == s.Key {
			facts = append(facts, refused.Problems[0].Reason)
		}
	}
	if d := kafka.Broker.Lookup(s.Kafka); d != nil {
		facts = append(facts, fmt.Sprintf("%s type=%d default=%s dynamic=%v", d.Name, d.Type, d.Default, d.Dynamic))
	}
	if properties := s.Tag.Get("property"); properties != "" {
		facts = append(facts, "property="+properties)
	}
	if r, inheritable := rules[s.Key]; inheritable {
		facts = append(facts, fmt.Sprintf("stricter=%s guards=%v grows=%v keeps_all=%s under=%s separator=%s",
			s.Tag.Get("stricter"), r.guards, r.grows, r.keepsAll, r.under, r.separator))
	}
	return strings.Join(facts, " | ")
}

func TestAListOfStricterValuesHasOnlyValuesOfItsSetting(t *testing.T) {
	for key, r := range rules {
		order := r.setting.Tag.Get("stricter")
		if slices.Contains([]string{"none", "higher", "lower", "intersection", "union"}, order) {
			continue
		}
		for value := range strings.SplitSeq(order, ",") {
			state := State{Config: config.Default()}
			state.Config.Remote.URL = "s3://bucket"
			if got, err := state.validate(key, value); err != nil || got != value {
				t.Errorf("%s: the stricter value %q becomes %q: %v", key, value, got, err)
			}
		}
	}
}
