package manifest

// Cut is a partition at the moment of a backup. It has the records below End, except those of aborted
// transactions and of the Open ones. A committed transaction is in the cuts of all its partitions or of none.
type Cut struct {
	End  int64             `json:"end"`
	Open []OpenTransaction `json:"open,omitempty"` // the oldest first
}

// OpenTransaction names the transactional records of a producer from an offset on.
type OpenTransaction struct {
	Producer int64 `json:"producer"`
	First    int64 `json:"first"`
}

// Stable returns the offset below which the cut has all committed records.
func (c *Cut) Stable() int64 {
	if len(c.Open) > 0 {
		return min(c.Open[0].First, c.End)
	}
	return c.End
}

// CutOf returns where a backup with a cut ends in a partition, and nil if that is not known. t is nil if the
// backup lacks the topic. A partition that was created or became tiered later has nothing in the cut.
func (t *Topic) CutOf(index int32) *Cut {
	if t == nil || int(index) >= len(t.Partitions) || !t.Tiered && !t.Covered {
		return &Cut{}
	}
	return t.Partitions[index].Cut
}

// needsCut reports whether a reader that ignores the cut would get the topic wrong. Such a reader would
// restore transactions in part, or continue the chunks without ever adding the open transactions.
func (t *Topic) needsCut() bool {
	for i := range t.Partitions {
		if p := &t.Partitions[i]; t.Tiered && p.Cut != nil || p.Records != nil && len(p.Records.Open) > 0 {
			return true
		}
	}
	return false
}
