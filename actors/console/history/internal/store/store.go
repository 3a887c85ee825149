package store

// The bounds on memory. The node's own rows take another 100 KiB.
const (
	maxTopicBytes = 17 << 20
	maxGroupBytes = 8 << 20
)

var nodeLayout = &layout{rates: DiskUsed, absent: make([]float32, NodeColumns)}

// Store is the history of one node. It is not safe for concurrent use.
type Store struct {
	since, latest  int64
	node           [len(Tiers)]track
	covered        [len(Tiers)]int64 // seconds with samples in the newest bucket
	topics, groups table
}

// New returns an empty Store.
func New() *Store {
	return &Store{
		topics: table{
			layout: layout{rates: TrafficColumns, absent: make([]float32, TopicColumns)},
			limit:  maxTopicBytes, series: map[string]*series{},
		},
		groups: table{
			layout: layout{rates: GroupLag, absent: []float32{unknown, unknown}},
			limit:  maxGroupBytes, series: map[string]*series{},
		},
	}
}

// Span returns the Unix times at which the first sample began and the last one ended, or zeros without one.
func (s *Store) Span() (since, latest int64) { return s.since, s.latest }

// Add records a sample, whose From must be before its To. Time between two samples is a gap. A sample that
// begins before the last one ended means that the clock was set back, and replaces the buckets from there on.
func (s *Store) Add(sample *Sample) {
	if sample.From < s.latest {
		s.rewind(sample.From)
	}
	if s.latest == 0 || sample.From < s.since {
		s.since, s.latest = sample.From, sample.From
	}
	var writes []write
	for tier := range Tiers {
		writes = append(writes, s.addNode(tier, sample)...)
	}
	s.latest = sample.To
	for id, row := range sample.Topics {
		s.topics.put(id, row[:], sample, writes)
	}
	s.topics.finish(sample, writes)
	for id, row := range sample.Groups {
		s.groups.put(id, row[:], sample, writes)
	}
	s.groups.finish(sample, writes)
}

// addNode records the node's row in one tier, and returns the writes that the other series need there. These
// are at most two, because all buckets after the first get the same row.
func (s *Store) addNode(index int, sample *Sample) []write {
	tier, row := Tiers[index], sample.Node
	newest, first := tier.Bucket(s.latest), tier.Bucket(sample.From+1)
	if first > newest+1 {
		s.node[index] = s.node[index].put(nodeLayout, write{index, newest + 1, 1}, nodeLayout.absent)
	}
	var writes []write
	for bucket := first; bucket <= tier.Bucket(sample.To); bucket++ {
		if bucket != newest {
			s.covered[index] = 0
		}
		seconds := min(sample.To, (bucket+1)*tier.Step) - max(sample.From, bucket*tier.Step)
		s.covered[index] += seconds
		row[Covered] = float32(s.covered[index])
		w := write{index, bucket, float32(seconds) / row[Covered]}
		s.node[index] = s.node[index].put(nodeLayout, w, row[:])
		writes = append(writes, w)
	}
	return writes[:min(len(writes), 2)]
}

func (s *Store) rewind(to int64) {
	for i, tier := range Tiers {
		s.node[i], s.covered[i] = s.node[i].truncate(nodeLayout, tier.Bucket(to+1)), 0
		// The other series may have expired what is older than the tier's span, so it must not come back.
		if oldest, _ := s.buckets(i); tier.Bucket(to+1) <= oldest {
			s.node[i] = nil
		} else if s.node[i] = s.node[i].expire(nodeLayout, oldest); len(s.node[i]) > 0 {
			s.node[i][0] = max(s.node[i][0], uint32(oldest))
		}
	}
	s.topics.rewind(to)
	s.groups.rewind(to)
	s.latest = to
}

// DeleteTopic frees the history of a deleted topic.
func (s *Store) DeleteTopic(id string) { s.topics.remove(id) }

// buckets returns the oldest and the newest bucket of a tier.
func (s *Store) buckets(index int) (first, last int64) {
	tier := Tiers[index]
	last = tier.Bucket(s.latest)
	return max(tier.Bucket(s.since+1), last-tier.Buckets()+1), last
}

// Node returns the node's rows in a tier. A bucket whose Covered is 0 is a gap, for topics and groups too.
func (s *Store) Node(tier int) Rows {
	first, last := s.buckets(tier)
	return s.node[tier].read(nodeLayout, first, last)
}

// Topic returns a topic's rows in a tier.
func (s *Store) Topic(id string, tier int) Rows {
	first, last := s.buckets(tier)
	return s.topics.read(id, tier, first, last)
}

// Group returns a group's rows in a tier.
func (s *Store) Group(id string, tier int) Rows {
	first, last := s.buckets(tier)
	return s.groups.read(id, tier, first, last)
}
