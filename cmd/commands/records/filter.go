package records

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/console/search"
)

// filter compiles --key, --value and --header into a predicate. The console uses the same filter.
func (r *Read) filter() (func(*kgo.Record) bool, error) {
	wants, err := search.Filter{Key: r.WithKey, Value: r.WithValue, Headers: r.WithHeaders}.Compile()
	if err != nil {
		return nil, ops.Misuse("--%v", err)
	}
	return wants, nil
}
