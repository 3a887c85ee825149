package queue

import (
	"cmp"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
)

// modelJob is a job of a model that sorts all jobs for each decision.
type modelJob struct {
	Job
	isRunning bool
	notBefore int64
}

func orderOf(j *modelJob) int64 { return max(j.Due, j.Appended) }

// readyIn returns the offsets that the rules allow to deliver.
func readyIn(jobs []*modelJob, now int64) (ready []protocol.Offset) {
	sorted := slices.SortedStableFunc(slices.Values(jobs), func(a, b *modelJob) int { return cmp.Compare(orderOf(a), orderOf(b)) })
	busy := map[uint64]bool{}
	for _, j := range sorted {
		if !busy[j.Key] && !j.isRunning && j.Due <= now && j.notBefore <= now {
			ready = append(ready, j.Offset)
		}
		busy[j.Key] = j.Key != 0
	}
	return slices.Sorted(slices.Values(ready))
}

func TestTheIndexDeliversWhatTheRulesAllowAlsoAfterARebuild(t *testing.T) {
	const wait = 3 // Its quarter is 0, so there is no jitter.
	policy := backoff.Policy{Min: wait * time.Millisecond, Max: wait * time.Millisecond}
	for seed := range uint64(200) {
		random, x, now := rand.New(rand.NewPCG(seed, 1)), New(0), int64(1000)
		var jobs []*modelJob
		for range 300 {
			x.Backoff, now = policy, now+random.Int64N(3)
			at := Now{now, now}
			switch roll := random.IntN(20); {
			case roll < 8:
				j := &modelJob{Job: Job{Offset: x.End() + protocol.Offset(random.IntN(2)), Appended: now, Key: random.Uint64N(4)}}
				if random.IntN(2) == 0 {
					j.Due = now - 5 + random.Int64N(40)
				}
				jobs = append(jobs, j)
				x.Add(j.Job, at)
			case roll == 8:
				end := x.End()
				x = New(x.Start())
				x.Backoff = policy
				for _, j := range jobs {
					if j.isRunning = false; j.Deliveries > 0 {
						j.notBefore = now + wait + 1
					}
					x.Add(j.Job, at)
				}
				x.Pass(end)
			case len(jobs) > 0:
				i := random.IntN(len(jobs))
				if j := jobs[i]; j.isRunning && roll < 12 {
					j.isRunning, j.Deliveries, j.notBefore = false, j.Deliveries+1, now+wait+1
					x.Release(j.Offset, at)
				} else if j.isRunning {
					jobs = slices.Delete(jobs, i, i+1)
					x.Finish(j.Offset, at)
				}
			}
			x.AdmitDue(now, at)
			x.EndBackoffs(at)
			var got []protocol.Offset
			want := readyIn(jobs, now)
			for _, taken := range x.Take(math.MaxInt, math.MaxInt16) {
				got = append(got, taken.Offset)
				j := jobs[slices.IndexFunc(jobs, func(j *modelJob) bool { return j.Offset == taken.Offset })]
				if j.isRunning = random.IntN(3) > 0; !j.isRunning {
					x.Return(j.Offset)
				}
			}
			if !slices.Equal(got, want) || x.Len() != len(jobs) || len(jobs) > 0 && x.Start() != jobs[0].Offset {
				t.Fatalf("seed %d: got %v of %d jobs from %d on, want %v of %d", seed, got, x.Len(), x.Start(), want, len(jobs))
			}
		}
	}
}

func TestJobsThatFailTogetherReturnApart(t *testing.T) {
	x := New(0)
	x.Backoff = backoff.Policy{Min: time.Second, Max: time.Minute}
	for offset := range protocol.Offset(1000) {
		x.Add(Job{Offset: offset, Deliveries: 1}, Now{})
	}
	for at, want := range []int{0, 200, 400, 600, 800, 1000} {
		x.EndBackoffs(Now{Monotonic: 1000 + 50*int64(at)})
		if got := x.Counts().Ready; got < want-30 || got > want+30 {
			t.Errorf("%d ms after the backoff, %d jobs are ready, want about %d", 50*at, got, want)
		}
	}
}

func TestJobBytesIsAboutTheMemoryOfAJobAndAllOfItReturns(t *testing.T) {
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	const count = 200_000
	x, before := New(0), heap()
	for offset := range protocol.Offset(count) {
		x.Add(Job{Offset: offset, Due: 1 + int64(offset%2)*math.MaxInt32}, Now{Wall: 1})
	}
	x.AdmitDue(1, Now{})
	if each := (heap() - before) / count; each > JobBytes*3/2 || each < JobBytes/2 {
		t.Errorf("a job takes %d bytes, want about %d", each, JobBytes)
	}
	x.AdmitDue(math.MaxInt32+1, Now{})
	for _, j := range x.Take(count, 1)[1:] {
		x.Finish(j.Offset, Now{})
	}
	if left := heap() - before; left > count || x.Len() != 1 {
		t.Errorf("%d jobs hold %d bytes", x.Len(), left)
	}
}
