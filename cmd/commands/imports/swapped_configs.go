package imports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

// swapped are the configs that an import of version 0.3.0 or earlier gives a topic while it copies it. The
// topic keeps them if that import is killed.
var swapped = map[string]string{
	policy: "delete", retentionTime: "-1", retentionBytes: "-1", maxMessageBytes: "104857600",
}

// isSwapped reports whether a topic has all of the swapped configs.
func isSwapped(configs map[string]string) bool {
	return maps.Equal(configs, rules.Merged(configs, swapped))
}

// withoutSwap returns the configs that a topic would have if no import had swapped them. A config that
// somebody has changed since then keeps its new value. known is nil if no import has recorded the topic.
func withoutSwap(own map[string]string, known *stateValue) map[string]string {
	if known == nil {
		known = &stateValue{Held: isSwapped(own)}
	}
	configs := rules.Merged(own)
	for key, value := range swapped {
		if !known.Held || own[key] != value {
			continue
		}
		delete(configs, key)
		if saved, set := known.Saved[key]; set {
			configs[key] = saved
		}
	}
	return configs
}

// withSwapHint adds to the refusal of a topic that it keeps the swapped configs, if it does.
func withSwapHint(refusal error, own map[string]string, known *stateValue) error {
	if known == nil || !known.Held || !isSwapped(own) {
		return refusal
	}
	var before []string
	for _, key := range slices.Sorted(maps.Keys(swapped)) {
		before = append(before, key+"="+cmp.Or(known.Saved[key], "(default)"))
	}
	return fmt.Errorf("%w. An interrupted import has left its retention and compaction off; if you keep the "+
		"copy, set %s", refusal, strings.Join(before, ", "))
}
