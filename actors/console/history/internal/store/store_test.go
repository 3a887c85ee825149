package store

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
)

const midnight = 20_000 * day

// TestBucketsEqualThoseOfAModel compares all tiers with a model that keeps every second.
func TestBucketsEqualThoseOfAModel(t *testing.T) {
	random, s, model := rand.New(rand.NewPCG(1, 2)), New(), map[int64]float32{}
	var value float32
	for at := int64(midnight + 34); at < midnight+day+7200; {
		if random.IntN(30) == 0 {
			at += 2 * random.Int64N(100) // a gap
		}
		if random.IntN(3) == 0 {
			value = float32(random.IntN(4) * 100)
		}
		sample := &Sample{From: at, To: at + 2 + 2*random.Int64N(8)}
		if value > 0 {
			sample.Topics = map[string]TopicRow{"a": {BytesIn: value, TopicSize: value}}
		}
		for s.Add(sample); at < sample.To; at++ {
			model[at] = value
		}
	}
	for i, tier := range Tiers {
		node, topic := s.Node(i), s.Topic("a", i)
		for bucket := node.First; bucket < node.First+tier.Buckets(); bucket++ {
			var sum, seconds, last float32
			for at := bucket * tier.Step; at < (bucket+1)*tier.Step; at++ {
				if value, has := model[at]; has {
					sum, seconds, last = sum+value, seconds+1, value
				}
			}
			got, covered := topic.At(bucket, TopicColumns), node.At(bucket, NodeColumns)[Covered]
			right := math.Abs(float64(got[BytesIn]-sum/seconds)) < 0.01 && got[TopicSize] == last
			if covered != seconds || seconds > 0 && !right {
				t.Fatalf("tier %d, bucket %d: got %v for %v s, want mean %v and last %v for %v s", i, bucket, got, covered,
					sum/seconds, last, seconds)
			}
		}
	}
}

func TestAClockThatIsSetBackReplacesOnlyTheFuture(t *testing.T) {
	s := New()
	add := func(from, to int64, rate float32) {
		for at := midnight + from; at < midnight+to; at += 10 {
			s.Add(&Sample{From: at, To: at + 10, Topics: map[string]TopicRow{"a": {BytesIn: rate}}})
		}
	}
	add(0, 1200, 1)
	add(1200, 3600, 2)
	add(600, 1800, 3)
	rows := s.Topic("a", 3)
	for i, want := range []float32{1, 3, 3} {
		if got := rows.At(rows.First+int64(i), TopicColumns)[BytesIn]; got != want || len(rows.Values) != 3*TopicColumns {
			t.Errorf("bucket %d: got %v of %d values, want %v", i, got, len(rows.Values), want)
		}
	}
}

// workload describes the samples of a day. The activity of a topic or group grows with its number.
type workload struct {
	topics, groups int
	step           int64
	idle, churn    bool
}

// run returns the largest heap that the store had in the last two hours, when all tiers are full.
func (w workload) run(s *Store) (peak int) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // A sync.Pool keeps its values through one collection.
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	names := make([]string, max(w.topics, w.groups))
	for i := range names {
		names[i] = fmt.Sprintf("%016d", i)
	}
	sample := &Sample{Topics: make(map[string]TopicRow, w.topics), Groups: make(map[string]GroupRow, w.groups)}
	before := heap()
	for at := int64(0); at < day; at = sample.To - midnight {
		sample.From, sample.To = midnight+at, midnight+at+w.step
		recent := at >= day-2*3600
		if !recent { // Only the coarsest tier keeps these samples.
			sample.To = sample.From + 600
		}
		clear(sample.Topics)
		clear(sample.Groups)
		for i, name := range names {
			gauge := float32(at)
			if w.idle {
				gauge = 1
			}
			if w.churn {
				name = fmt.Sprint(name, at)
			}
			if i < w.topics {
				sample.Topics[name] = TopicRow{BytesIn: float32(i), TopicSize: gauge}
			}
			if i < w.groups {
				sample.Groups[name] = GroupRow{Consumed: float32(i), GroupLag: gauge}
			}
		}
		if s.Add(sample); recent && sample.To%300 == 0 {
			peak = max(peak, heap()-before)
		}
	}
	return peak
}

func smallStore() *Store {
	s := New()
	s.topics.limit, s.groups.limit = 512<<10, 256<<10
	return s
}

func TestTheHeapStaysWithinTheBound(t *testing.T) {
	for name, w := range map[string]workload{
		"busy":     {topics: 300, groups: 300, step: 300},
		"churn":    {topics: 100, groups: 100, step: 300, churn: true},
		"too many": {topics: 2000, groups: 2000, step: 600},
	} {
		s := smallStore()
		if peak, limit := w.run(s), s.topics.limit+s.groups.limit+100<<10; peak > limit {
			t.Errorf("%s: got %d bytes, want at most %d", name, peak, limit)
		}
	}
}

func TestTheLeastActiveTopicsLoseTheirPastAndReadAsUnknown(t *testing.T) {
	s := smallStore()
	workload{topics: 300, step: 300}.run(s)
	if busiest := s.Topic("0000000000000299", 3); busiest.Dropped || busiest.Values[BytesIn] != 299 {
		t.Errorf("the busiest topic: got %v, want its first row", busiest.Values[:TopicColumns])
	}
	if quiet := s.Topic("0000000000000001", 3); !quiet.Dropped || !isUnknown(quiet.Values[BytesIn]) {
		t.Errorf("a quiet topic: got %v, want a dropped row", quiet.Values[:TopicColumns])
	}
}

func TestIdleSeriesDoNotGrowAndAbsentOnesExpire(t *testing.T) {
	s := New()
	workload{topics: 10, groups: 10, step: 60, idle: true}.run(s)
	if extra := s.topics.extra + s.groups.extra; extra != 0 {
		t.Errorf("got %d bytes of further rows, want none", extra)
	}
	s.Add(&Sample{From: midnight + 2*day, To: midnight + 2*day + 2})
	if reserved := s.topics.reserved + s.groups.reserved; reserved != 0 {
		t.Errorf("got %d bytes a day later, want none", reserved)
	}
}

// BenchmarkDay reports the largest heap of a day in which every series changes with every sample.
func BenchmarkDay(b *testing.B) {
	for _, w := range []workload{
		{topics: 10, groups: 5, step: 2}, {topics: 1000, groups: 1000, step: 10}, {topics: 10_000, groups: 1000, step: 10},
	} {
		b.Run(fmt.Sprintf("topics=%d,groups=%d", w.topics, w.groups), func(b *testing.B) {
			s, whole := New(), 0
			peak := w.run(s)
			for _, one := range s.topics.series {
				if one.droppedAt == 0 {
					whole++
				}
			}
			b.ReportMetric(float64(peak)/(1<<20), "MiB")
			b.ReportMetric(float64(whole), "topics-with-a-day")
			if peak > 32<<20 {
				b.Errorf("got %d bytes, want at most 32 MiB", peak)
			}
		})
	}
}

// TestSkippingAbsentSeriesChangesNoRow compares with a store that updates each series for each sample.
func TestSkippingAbsentSeriesChangesNoRow(t *testing.T) {
	random, skipping, plain := rand.New(rand.NewPCG(3, 4)), New(), New()
	names, present := []string{"a", "b", "c"}, map[string]bool{}
	for at := int64(midnight + 34); at < midnight+7200; {
		if random.IntN(200) == 0 {
			at += 2 * (random.Int64N(100) - 30) // a gap, or a clock that is set back
		}
		sample := &Sample{From: at, To: at + 2, Topics: map[string]TopicRow{}, Groups: map[string]GroupRow{}}
		for _, name := range names {
			if present[name] = present[name] != (random.IntN(150) == 0); present[name] {
				value := float32(random.IntN(3))
				sample.Topics[name], sample.Groups[name] = TopicRow{value}, GroupRow{value, value}
			}
		}
		for _, each := range []*table{&plain.topics, &plain.groups} {
			each.absentTiers = 0
			for _, s := range each.series {
				s.absentTiers = 0
			}
		}
		skipping.Add(sample)
		plain.Add(sample)
		if at += 2; random.IntN(20) > 0 {
			continue
		}
		for tier := range Tiers {
			for _, name := range names {
				if !slices.Equal(coveredRows(skipping, name, tier), coveredRows(plain, name, tier)) {
					t.Fatalf("tier %d of %s differs at %d", tier, name, at)
				}
			}
		}
	}
}

// coveredRows returns the bits of the rows of a topic and a group, in the buckets that a sample has covered.
func coveredRows(s *Store, name string, tier int) (bits []uint32) {
	node, topic, group := s.Node(tier), s.Topic(name, tier), s.Group(name, tier)
	for bucket := node.First; bucket < node.First+Tiers[tier].Buckets(); bucket++ {
		if row := node.At(bucket, NodeColumns); row != nil && row[Covered] > 0 {
			for _, value := range slices.Concat(topic.At(bucket, TopicColumns), group.At(bucket, len(GroupRow{}))) {
				bits = append(bits, math.Float32bits(value))
			}
		}
	}
	return bits
}
