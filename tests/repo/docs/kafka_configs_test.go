package docs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/tests/harness/page"
)

// The page of differences names each config that can be set and does nothing.
func TestTheTableOfIgnoredConfigsIsComplete(t *testing.T) {
	var b strings.Builder
	b.WriteString("| of | configs |\n| --- | --- |\n")
	for _, resource := range []string{"topic", "group", "broker"} {
		var names []string
		for _, definition := range configTables[resource+" config "].All() {
			if definition.Effect == kafkaconfig.Inert {
				names = append(names, "`"+definition.Name+"`")
			}
		}
		fmt.Fprintf(&b, "| a %s | %s |\n", resource, strings.Join(names, ", "))
	}
	page.Compare(t, root+"docs/reference/differences.md", "ignored-configs", b.String())
}

// The page of share groups has all their configs.
func TestTheTableOfShareGroupConfigsIsComplete(t *testing.T) {
	var b strings.Builder
	b.WriteString("| config | default | range | meaning |\n| --- | --- | --- | --- |\n")
	for _, definition := range kafkaconfig.Group.All() {
		rest, isShare := strings.CutPrefix(definition.Name, "share.")
		if !isShare && !strings.HasPrefix(rest, "errors.deadletterqueue.") || definition.Effect != kafkaconfig.Active {
			continue
		}
		bounds := ""
		if low := kafkaconfig.Broker.Lookup("group.share.min." + rest); low != nil {
			bounds = low.Default + " to " + kafkaconfig.Broker.Lookup("group.share.max."+rest).Default
		}
		meaning := strings.ReplaceAll(definition.Doc, "<", "&lt;")
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", definition.Name, definition.Default, bounds, meaning)
	}
	page.Compare(t, root+"docs/reference/share-groups.md", "share-configs", b.String())
}
