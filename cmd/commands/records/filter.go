package records

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/console/search"
)

// filter returns what tells whether the flags want a record. The console has the same filter.
func (r *Read) filter() (func(*kgo.Record) bool, error) {
	wants, err := search.Filter{Key: r.WithKey, Value: r.WithValue, Headers: r.WithHeads}.Compile()
	if err != nil {
		return nil, ops.Misuse("--%v", err)
	}
	return wants, nil
}
