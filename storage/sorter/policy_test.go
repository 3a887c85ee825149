package sorter

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/storage/sharedlog"
)

func TestChoiceOfFiles(t *testing.T) {
	const after, maxRuns = 15 * time.Minute, 100
	now := time.Unix(1e9, 0)
	// file returns a file of 100 bytes that has been in its state for some time.
	file := func(live int64, age time.Duration, changes ...func(*keptFile)) *keptFile {
		f := &keptFile{Usage: sharedlog.Usage{Size: 100, Live: live}, seen: now.Add(-age)}
		if live <= 80 {
			f.sparse = f.seen
		}
		for _, change := range changes {
			change(f)
		}
		return f
	}
	fragmented := func(f *keptFile) { f.Fragmented = f.Live }
	deleted := func(f *keptFile) { f.Unclaimed = f.dead() }
	trace := func(f *keptFile) { f.Size, f.Live, f.Unclaimed = 1000, 999, 1 }
	tried := func(f *keptFile) { f.tried = now.Add(-time.Second) }
	manyRuns := func(f *keptFile) { f.Runs = maxRuns/2 + 1 }
	tooManyRuns := func(f *keptFile) { f.Runs = maxRuns/4*3 + 1 }
	largeIndex := func(f *keptFile) { f.IndexBytes = 15 }
	roomy := situation{free: 1e6, room: 1e6, records: 1e6}
	type files = []*keptFile
	for _, c := range []struct {
		name   string
		in     situation
		files  files
		want   []uint32
		urgent bool
	}{
		{"live files stay", roomy, files{file(100, 99*after), file(80, 99*after)}, nil, false},
		{"a quarter dead", roomy, files{file(75, after), file(10, after-1)}, []uint32{0}, false},
		{"a few dead batches wait for a sweep", roomy, files{file(99, 0, deleted)}, nil, false},
		{"a full disk takes them", situation{low: true},
			files{file(99, 0), file(99, 0, deleted)}, []uint32{1}, true},
		{"a trace that does not help", situation{low: true, needed: 2}, files{file(99, 0, trace)}, nil, true},
		{"a trace that helps", situation{low: true, needed: 1}, files{file(99, 0, trace)}, []uint32{0}, true},
		{"fragments leave the reserve", situation{free: 1e6, room: 98, records: 1e6},
			files{file(99, after, fragmented)}, nil, false},
		{"on demand, old fragments stay", situation{onDemand: true, free: 1e6, room: 1e6, records: 1e6},
			files{file(99, 99*after, fragmented), file(75, after)}, []uint32{1}, false},
		{"young fragments wait", roomy, files{file(99, after-1, fragmented)}, nil, false},
		{"old fragments take others along", roomy,
			files{file(99, after, fragmented), file(99, after/2, fragmented), file(99, 0, fragmented)},
			[]uint32{0, 1}, false},
		{"a pass takes what the overhead leaves", situation{free: 1e6, room: 1e6, records: 1000, overhead: 50},
			files{file(99, after, fragmented), file(99, after, fragmented), file(99, after, fragmented)},
			[]uint32{0, 1}, false},
		{"much is dead", situation{free: 1e6, room: 1e6, records: 600, overhead: 295},
			files{file(50, settleTime), file(30, settleTime), file(20, 0), file(5, 0)}, []uint32{3, 1}, true},
		{"indexes count", situation{free: 1e6, records: 100},
			files{file(80, settleTime, largeIndex)}, []uint32{0}, true},
		{"low disk", situation{low: true, free: 1e3, records: 1e6},
			files{file(99, after, fragmented), file(90, 0), file(50, 0)}, []uint32{2, 1}, true},
		{"no free byte", situation{low: true, records: 1e6}, files{file(90, 0), file(50, 0)}, []uint32{1}, true},
		{"a file that stays blocks no other", situation{low: true},
			files{file(10, 0, tried), file(50, 0)}, []uint32{1}, true},
		{"many runs", roomy, files{file(100, 0, manyRuns), file(100, 0)}, []uint32{0, 1}, false},
		{"too many runs", roomy, files{file(100, 0, tooManyRuns)}, []uint32{0}, true},
		{"own disk", situation{everything: true, free: 1e6, room: 1e6},
			files{file(100, 0), file(100, 0)}, []uint32{0, 1}, true},
	} {
		for i, f := range c.files {
			f.File = uint32(i)
		}
		c.in.now, c.in.after, c.in.maxRuns, c.in.passBytes = now, after, maxRuns, 1e6
		chosen := c.in.choose(c.files)
		urgent := chosen.urgent
		var got []uint32
		for _, f := range chosen.files {
			got = append(got, f.File)
		}
		if !slices.Equal(got, c.want) || urgent != c.urgent {
			t.Errorf("%s: got files %v, urgent %t; want %v, %t", c.name, got, urgent, c.want, c.urgent)
		}
	}
}
