package docs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/tests/harness/page"
)

// The page of topic configs has all of them, as the broker describes them.
func TestTheTableOfTopicConfigsIsComplete(t *testing.T) {
	effects := map[kafkaconfig.Effect]string{
		kafkaconfig.Active: "yes", kafkaconfig.Inert: "no, only stored",
		kafkaconfig.Fixed: "default only", kafkaconfig.Absent: "no, default only",
	}
	var b strings.Builder
	b.WriteString("| config | default | effect | meaning |\n| --- | --- | --- | --- |\n")
	for _, definition := range kafkaconfig.Topic.All() {
		value := "none"
		if !definition.NoDefault && definition.Default != "" {
			value = ops.ReadableConfig(definition.Name, definition.Default)
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", definition.Name, value, effects[definition.Effect],
			strings.NewReplacer("|", `\|`, "*", `\*`, "<", `\<`).Replace(definition.Doc))
	}
	page.Compare(t, root+"docs/reference/topic-configs.md", "topic-configs", b.String())
}
