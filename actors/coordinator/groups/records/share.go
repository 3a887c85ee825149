package records

import "time"

// The kinds of records of share groups (KIP-932).
const (
	ShareMemberKind      Kind = 10 // metadata of a member
	ShareEpochKind       Kind = 11 // the epoch of the group
	ShareTargetEpochKind Kind = 12 // the epoch that the target assignment was made for
	ShareTargetKind      Kind = 13 // target assignment of a member
	ShareCurrentKind     Kind = 14 // current assignment of a member
	ShareStateKind       Kind = 15 // the partitions that keep state for the group
)

// ShareMember is the metadata that a member of a share group has sent.
type ShareMember struct {
	RackID     *string
	ClientID   string
	ClientHost string
	Names      []string // subscribed topic names, sorted
}

// ShareMemberValue encodes the record value of ShareMemberKind.
func ShareMemberValue(m *ShareMember) []byte {
	w := begin()
	w.maybeText(m.RackID)
	w.text(m.ClientID)
	w.text(m.ClientHost)
	w.texts(m.Names)
	return w.end()
}

// ReadShareMember decodes a value that ShareMemberValue has encoded.
func ReadShareMember(data []byte) (ShareMember, error) {
	r := open(data)
	m := ShareMember{RackID: r.maybeText(), ClientID: r.text(), ClientHost: r.text(), Names: r.texts()}
	return m, r.end()
}

// ShareEpochValue encodes the record value of ShareEpochKind: the epoch, and a hash of the assignable
// partitions.
func ShareEpochValue(epoch int32, hash int64) []byte {
	w := begin()
	w.int32(epoch)
	w.int64(hash)
	return w.end()
}

// ReadShareEpoch decodes a value that ShareEpochValue has encoded.
func ReadShareEpoch(data []byte) (epoch int32, hash int64, err error) {
	r := open(data)
	epoch, hash = r.int32(), r.int64()
	return epoch, hash, r.end()
}

// madeTag is the number of the tagged field that says when a target was made, in milliseconds.
const madeTag = 0

// ShareTargetEpochValue encodes the record value of ShareTargetEpochKind: the epoch, and when its target was
// made.
func ShareTargetEpochValue(epoch int32, made time.Time) []byte {
	w := begin()
	w.int32(epoch)
	payload := &writer{}
	payload.int64(made.UnixMilli())
	w.count(1)
	w.tag(madeTag, payload.data)
	return w.data
}

// ShareCurrentValue encodes the record value of ShareCurrentKind. Members of share groups never have to
// revoke partitions.
func ShareCurrentValue(c *Current) []byte {
	w := begin()
	w.int32(c.Epoch)
	w.int32(c.Previous)
	w.int8(c.State)
	w.partitions(c.Assigned)
	return w.end()
}

// ReadShareCurrent decodes a value that ShareCurrentValue has encoded.
func ReadShareCurrent(data []byte) (Current, error) {
	r := open(data)
	c := Current{Epoch: r.int32(), Previous: r.int32(), State: r.int8(), Assigned: r.partitions()}
	return c, r.end()
}

// ShareState lists the partitions whose share state is initializing or initialized for a group, and the
// topics whose state is being deleted. It is immutable.
type ShareState struct {
	Initializing Partitions
	Initialized  Partitions
	Deleting     map[TopicID]bool
	Names        map[TopicID]string // of all these topics
}

// ShareStateValue encodes the record value of ShareStateKind.
func ShareStateValue(s *ShareState) []byte {
	w := begin()
	for _, some := range []Partitions{s.Initializing, s.Initialized} {
		w.list(len(some))
		for _, topic := range some.Topics() {
			w.data = append(w.data, topic[:]...)
			w.text(s.Names[topic])
			w.list(len(some[topic]))
			for _, index := range some[topic] {
				w.int32(index)
			}
			w.noTags()
		}
	}
	w.list(len(s.Deleting))
	for _, topic := range inOrder(s.Deleting) {
		w.data = append(w.data, topic[:]...)
		w.text(s.Names[topic])
		w.noTags()
	}
	return w.end()
}

// ReadShareState decodes a value that ShareStateValue has encoded.
func ReadShareState(data []byte) (ShareState, error) {
	r := open(data)
	s := ShareState{Deleting: map[TopicID]bool{}, Names: map[TopicID]string{}}
	for _, some := range []*Partitions{&s.Initializing, &s.Initialized} {
		lists := map[TopicID][]int32{}
		for range r.list() {
			topic := r.topic()
			s.Names[topic] = r.text()
			for range r.list() {
				lists[topic] = append(lists[topic], r.int32())
			}
			r.tags(nil)
		}
		*some = PartitionsOf(lists)
	}
	for range r.list() {
		topic := r.topic()
		s.Names[topic], s.Deleting[topic] = r.text(), true
		r.tags(nil)
	}
	return s, r.end()
}
