package walactor

import (
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

// noting is a WriteStarter that writes down what it is asked.
type noting struct {
	DirectWriter
	name  string
	err   error
	calls *[]string
}

func (n noting) Begin()   { *n.calls = append(*n.calls, "begin "+n.name) }
func (n noting) Abandon() { *n.calls = append(*n.calls, "abandon "+n.name) }

func (n noting) Write() error {
	*n.calls = append(*n.calls, "write "+n.name)
	return n.err
}

func TestAChildBeginsAllFilesBeforeItWaitsForOne(t *testing.T) {
	failure := errors.New("cannot sync")
	for _, one := range []struct{ names, fails, want string }{
		{"a", "", "write a"},
		{"a b c", "", "begin a, begin b, begin c, write a, write b, write c"},
		{"a b c", "b", "begin a, begin b, begin c, write a, write b, abandon c"},
	} {
		var calls []string
		var writers []DirectWriter
		for _, name := range strings.Fields(one.names) {
			p := noting{name: name, calls: &calls}
			if name == one.fails {
				p.err = failure
			}
			writers = append(writers, p)
		}
		err := writeAll(writers, newStallWatch(zerolog.Nop(), ""))
		if got := strings.Join(calls, ", "); got != one.want || (err != nil) != (one.fails != "") {
			t.Errorf("got %q and %v, want %q", got, err, one.want)
		}
	}
}
