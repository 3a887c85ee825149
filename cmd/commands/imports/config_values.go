package imports

import (
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

// translateConfigs rewrites the configs of the source's topics, and returns the topics of each translation.
func translateConfigs(all map[string]topicConfigs) map[rules.Translation][]string {
	topics := map[rules.Translation][]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, done := range all[name].Translate() {
			topics[done] = append(topics[done], name)
		}
	}
	return topics
}

// noteTranslations reports the translations that the copies get.
func (r *run) noteTranslations(translated map[rules.Translation][]string) {
	configs := map[string]map[string]string{}
	for _, topic := range r.Topics {
		configs[topic.Name] = topic.Configs
	}
	byText := func(a, b rules.Translation) int { return strings.Compare(a.From, b.From) }
	for _, done := range slices.SortedFunc(maps.Keys(translated), byText) {
		key, _, _ := strings.Cut(done.To, "=")
		names := rules.Filter(translated[done], func(name string) bool {
			_, set := configs[name][key]
			return set
		})
		if len(names) > 0 {
			r.note("The source's %s becomes %s for %s.", done.From, done.To, few(names))
		}
	}
}
