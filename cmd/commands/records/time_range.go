package records

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// timeRange selects records by their timestamps. Producers choose those, so they need not rise with the
// offsets: a broker can tell where the first record of a time is, but not where the last older one is. A
// bound that is no time selects all records.
type timeRange struct{ from, to ops.Position }

func (r timeRange) isTooOld(record *kgo.Record) bool {
	return r.from.Kind == ops.AtTime && record.Timestamp.UnixMilli() < r.from.Time.UnixMilli()
}

func (r timeRange) isTooNew(record *kgo.Record) bool {
	return r.to.Kind == ops.AtTime && record.Timestamp.UnixMilli() >= r.to.Time.UnixMilli()
}

// filter removes the records that are outside the range, in place.
func (r timeRange) filter(records []*kgo.Record) []*kgo.Record {
	return slices.DeleteFunc(records, func(record *kgo.Record) bool {
		return r.isTooOld(record) || r.isTooNew(record)
	})
}
