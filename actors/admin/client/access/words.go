package access

import (
	"math"
	"strings"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// longestText is what Kafka's protocol has room for in a text, in bytes. A broker hangs up on longer ones.
const longestText = math.MaxInt16

// checkLength refuses texts that no broker could read.
func checkLength(texts ...string) error {
	for _, text := range texts {
		if len(text) > longestText {
			return ops.Misuse("%s is too long: names have %d bytes at most", quoted(text), longestText)
		}
	}
	return nil
}

// quoted makes the text of somebody else ready for an error.
func quoted(text string) string {
	const most = 100
	return `"` + show.Cut(show.Text(text), most) + `"`
}

// counted writes a number with its noun.
func counted(number int, noun string) string {
	if number == 1 {
		return "1 " + noun
	}
	return show.Count(int64(number)) + " " + noun + "s"
}

// listed joins texts as in a sentence: "a, b and c".
func listed(texts []string) string {
	if len(texts) < 2 {
		return strings.Join(texts, "")
	}
	last := len(texts) - 1
	return strings.Join(texts[:last], ", ") + " and " + texts[last]
}
