package chaos

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// campaign is one call of the command: its flags in their parsed form, and the runs of all its seeds.
type campaign struct {
	*Command
	first, last      int   // are the seeds
	enabled          []int // are the numbers of the faults to inject
	choices          []choice
	settings         []string // are variables for the nodes
	file             []record // is nil if the feed is generated
	sentID, resultID *identifier

	progress *progress
	warnings sync.Map // has the texts as its keys
}

func newCampaign(c *Command, stderr io.Writer) (_ *campaign, err error) {
	p := &campaign{Command: c, progress: newProgress(stderr, c.Verbose)}
	if p.first, p.last, err = schedule.ParseSeeds("--seeds", c.Seeds); err != nil {
		return nil, err
	}
	if p.last-p.first >= schedule.MaxSeeds {
		return nil, fmt.Errorf("--seeds has more than %d seeds", schedule.MaxSeeds)
	}
	if p.enabled, err = schedule.ParseFaults("--only", c.Only, c.Faults); err != nil {
		return nil, err
	}
	p.enabled = slices.Compact(slices.Sorted(slices.Values(p.enabled)))
	if p.choices, err = choicesWithout(c.Without, len(c.Fault) > 0); err != nil {
		return nil, err
	}
	if p.settings, err = c.Environment(); err != nil {
		return nil, err
	}
	if p.sentID, err = newIdentifier("--id", c.ID); err != nil {
		return nil, err
	}
	if p.resultID, err = newIdentifier("--result-id", cmp.Or(c.OutID, c.ID)); err != nil {
		return nil, err
	}
	if c.FeedFile != "" {
		if p.file, err = readFeedFile(c.FeedFile, c.KeySep); err != nil {
			return nil, err
		}
		err = p.checkFile()
	}
	return p, err
}

// unfinished returns the report of a campaign in which no seed has run.
func (p *campaign) unfinished() *report {
	return &report{Verdict: interrupted, Runs: []outcome{}, Warnings: []string{}, first: p.first, last: p.last}
}

// run runs the seeds until one does not pass.
func (p *campaign) run(ctx context.Context) *report {
	r := p.unfinished()
	r.Runs = append(r.Runs, p.runSeeds(ctx)...)
	if at := slices.IndexFunc(r.Runs, func(o outcome) bool { return o.Verdict != passed }); at >= 0 {
		r.Verdict, r.Failure = r.Runs[at].Verdict, p.shrink(ctx, r.Runs[at])
	} else if len(r.Runs) == p.last-p.first+1 {
		r.Verdict = passed
	}
	for text := range p.warnings.Range {
		r.Warnings = append(r.Warnings, text.(string))
	}
	slices.Sort(r.Warnings)
	return r
}

// runSeeds returns the runs that have come to their end, in the order of their seeds.
func (p *campaign) runSeeds(ctx context.Context) (runs []outcome) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	var workers sync.WaitGroup
	next := p.first
	take := func() (seed int, ok bool) {
		mu.Lock()
		defer mu.Unlock()
		next++
		return next - 1, next-1 <= p.last && ctx.Err() == nil
	}
	for range p.Parallel {
		workers.Go(func() {
			for seed, ok := take(); ok; seed, ok = take() {
				result := p.runOnce(ctx, fmt.Sprint("seed ", seed), seed, p.enabled)
				mu.Lock()
				if result.Verdict != interrupted {
					runs = append(runs, result)
				}
				if result.Verdict != passed {
					cancel()
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	slices.SortFunc(runs, func(a, b outcome) int { return a.Seed - b.Seed })
	return runs
}

// shrink looks for fewer faults with which a seed fails, until the time of --shrink is over.
func (p *campaign) shrink(ctx context.Context, first outcome) *failure {
	f := &failure{outcome: first}
	if first.Verdict == failed && p.Only == "" && p.Shrink > 0 && ctx.Err() == nil {
		p.progress.line("Looking for a shorter schedule, for up to %v. Ctrl-C ends that and prints the report.",
			p.Shrink.Round(time.Second))
		ctx, cancel := context.WithTimeout(ctx, p.Shrink)
		defer cancel()
		schedule.Shrink(first.suspects(), func(enabled []int) bool {
			if ctx.Err() != nil {
				return false
			}
			name := fmt.Sprintf("seed %d, faults %s", first.Seed, schedule.FormatFaults(enabled))
			result := p.runOnce(ctx, name, first.Seed, enabled)
			if result.Verdict != interrupted {
				f.ShrinkRuns++
			}
			if result.Verdict == failed {
				f.outcome = result
			}
			return result.Verdict == failed
		})
		f.isCutShort = ctx.Err() != nil
	}
	f.Timeline, f.Repeat = f.timeline, p.repeat(f.Seed, f.enabled)
	return f
}

// suspects returns the numbers of the faults, with those of the cluster last, since clients hide most of
// them. The first is the one that came soonest after the first wrong record was fed, since it has probably
// caught the program with that record.
func (o outcome) suspects() []int {
	distance := func(s schedule.Step) float64 {
		after := s.Seconds - o.wrongAt
		if slices.Contains(o.onCluster, s.Number) {
			return max(after, -2*after) + 2*o.Seconds
		}
		return max(after, -2*after)
	}
	return schedule.Numbers(slices.SortedStableFunc(slices.Values(o.Faults), func(a, b schedule.Step) int {
		return cmp.Compare(distance(a), distance(b))
	}))
}
