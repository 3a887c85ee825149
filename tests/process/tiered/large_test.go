package tiered

import "testing"

// A node reads segments from the bucket in parts of 4 MiB, and reads ahead. The other tests have segments that fit
// into one part.
func TestLargeSegmentsAreReadBackWhole(t *testing.T) {
	t.Parallel()
	const records = 600
	s, _ := measured(t)
	size := scaleOf(records * largeRecord)
	s.create(orders, 1, size.configs())
	acked := s.pour(records, size)
	must(t, readNumbered(bounded(t), s.reader(orders, 0), acked, 0))
	s.forget()
	must(t, readNumbered(bounded(t), s.reader(orders, records/5), acked, records/5))
}
