package rules

// OffsetAction is what becomes of the committed offset of a group in one partition of the copy.
type OffsetAction int

// The actions.
const (
	KeepOffset   OffsetAction = iota // The source has none, and the copy has none that was copied.
	DeleteOffset                     // The source no longer has the offset that was copied.
	PassedOffset                     // Consumers of the copy are further than those of the source.
	CommitOffset                     // The copy gets the source's offset, with no leader epoch.
)

// DecideOffset compares the committed offsets of both clusters, each -1 if there is none. copied says that
// here came from the source. Only such an offset moves back or is deleted.
func DecideOffset(there, here int64, copied bool) OffsetAction {
	switch {
	case there < 0 && copied:
		return DeleteOffset
	case there < 0:
		return KeepOffset
	case here > there && !copied:
		return PassedOffset
	}
	return CommitOffset
}
