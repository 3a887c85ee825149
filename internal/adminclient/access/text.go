package access

import (
	"math"
	"strings"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// maxStringBytes is the maximum length of a string in the Kafka protocol. A broker closes the connection if
// it gets a longer one.
const maxStringBytes = math.MaxInt16

// checkLength refuses texts that no broker could read.
func checkLength(texts ...string) error {
	for _, text := range texts {
		if len(text) > maxStringBytes {
			return ops.Misuse("%s is too long: names have %d bytes at most", quoted(text), maxStringBytes)
		}
	}
	return nil
}

// quoted escapes, truncates and quotes untrusted text for an error message.
func quoted(text string) string {
	const most = 100
	return `"` + show.Cut(show.Text(text), most) + `"`
}

// listed joins texts as in a sentence: "a, b and c".
func listed(texts []string) string {
	if len(texts) < 2 {
		return strings.Join(texts, "")
	}
	last := len(texts) - 1
	return strings.Join(texts[:last], ", ") + " and " + texts[last]
}
