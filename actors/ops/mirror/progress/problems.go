package progress

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// maxNamedTopics bounds the topics whose problems are listed one by one.
const maxNamedTopics = 10

// Problem is something that keeps a standby from being ready for a failover.
type Problem struct {
	Key    string // the same on all nodes and for as long as the cause lasts
	Text   string
	Advice string
	Chosen bool // An operator has asked for it.
}

// String returns the problem as one sentence.
func (p Problem) String() string {
	if p.Advice == "" {
		return p.Text
	}
	return p.Text + "; " + p.Advice
}

// searchInterval is how long the problems of one image are reused. A node asks for them every second, and a
// search reads every partition that it leads.
const searchInterval = 5 * time.Second

// search is the immutable result of a search for problems.
type search struct {
	version  uint64 // of the image
	at       time.Time
	problems []Problem
}

// Problems returns the problems of all mirrors that this node can see. The receiver may be nil.
func (b *Board) Problems() (problems []Problem) {
	if b == nil {
		return nil
	}
	current, now, last := b.Env.Image(), b.Env.Now(), b.lastSearch.Load()
	if last != nil && last.version == current.Version() && now.Sub(last.at).Abs() < searchInterval {
		return last.problems
	}
	for _, mirror := range image.Mirrors(current) {
		problems = append(problems, b.problemsOf(current, &mirror)...)
	}
	b.lastSearch.Store(&search{current.Version(), now, problems})
	return problems
}

// Warnings names the topics that a standby cluster has made read-only, since their producers only wait, those
// in a drill, and the copies whose consumers cannot notice a truncation.
func Warnings(i *image.Image) (warnings []string) {
	if names := image.WithoutFreshEpochs(i); len(names) > 0 {
		warnings = append(warnings, "the leader epochs of "+api.Few(names)+" have reached their limit, so "+
			"consumers do not notice a restore or an import; restart them after one, and check their offsets")
	}
	var sealed, drilled []string
	for topic := range i.Topics() {
		if topic.Copy.Is(image.Sealed) {
			sealed = append(sealed, topic.Name)
		} else if topic.Copy.InDrill() {
			drilled = append(drilled, topic.Name)
		}
	}
	if slices.Sort(drilled); len(drilled) > 0 {
		warnings = append(warnings, "a drill keeps "+api.Few(drilled)+" from being copied; to end it, run "+
			"chronik-server mirror discard")
	}
	if slices.Sort(sealed); len(sealed) == 0 {
		return warnings
	}
	consequence := "producers cannot write here"
	if image.IsHandedOver(i) {
		consequence = "clients are sent to their bootstrap address"
	}
	return append(warnings, "a standby cluster takes over "+api.Few(sealed)+", so "+consequence+"; "+
		"once it has, run chronik-server mirror reverse")
}

// tally counts the partitions that share a problem, and remembers the first.
type tally struct {
	count        int
	first, cause string
}

func (t *tally) add(p *led) {
	if t.count++; t.count == 1 || t.cause == "" && p.problem() != "" {
		t.first, t.cause = p.replica.Name(), p.problem()
	}
}

func (t *tally) String() string {
	if t.count == 1 {
		return t.first
	}
	return fmt.Sprintf("%s and %d more", t.first, t.count-1)
}

func (b *Board) problemsOf(i *image.Image, mirror *image.Mirror) (problems []Problem) {
	add := func(key, advice, format string, values ...any) {
		problems = append(problems, Problem{
			Key: "mirror/" + mirror.Name + "/" + key, Advice: advice, Chosen: key == "paused",
			Text: "mirror " + mirror.Name + " " + fmt.Sprintf(format, values...),
		})
	}
	var failed, holed, paused, behind, expiring tally
	b.eachLed(i, mirror, func(p *led) {
		switch {
		case !p.topic.Copy.Follows():
			return
		case p.holeLasts && p.copy.Phase != image.Failed:
			holed.add(p)
		case p.state == api.Failed:
			failed.add(p)
			return
		case p.state == api.Paused:
			paused.add(p)
		case p.age > api.MaxLag(mirror), !p.known && p.age > api.CurrentWithin && p.problem() != "":
			behind.add(p)
		}
		if p.risksTombstones(b.Env.Now()) {
			expiring.add(p)
		}
	})
	status := "see chronik-server mirror status " + mirror.Name
	if failed.count > 0 {
		add("failed", "", "has stopped %s: %s", &failed, failed.cause)
	}
	if holed.count > 0 {
		add("hole", "", "lacks records of %s: %s", &holed, holed.cause)
	}
	if mirror.Paused {
		add("paused", "run chronik-server mirror resume "+mirror.Name, "is paused")
	} else if paused.count > 0 {
		add("paused", "run chronik-server mirror resume "+mirror.Name, "has paused %s", &paused)
	}
	if behind.count > 0 {
		add("behind", status, "is behind with %s: %s", &behind,
			cmp.Or(behind.cause, fmt.Sprintf("it has not caught up for more than %v", api.MaxLag(mirror))))
	}
	if expiring.count > 0 {
		add("tombstones", "let it catch up, or raise that config at the source",
			"is behind with %s by half of delete.retention.ms, after which it may have to copy the topic again",
			&expiring)
	}
	if sync := b.Mirror(mirror.Name).Sync.Load(); sync != nil && !mirror.Paused {
		sync.findProblems(mirror, b.Env.Now(), status, add)
	}
	return problems
}

// risksTombstones reports whether a compacted partition has used half of the time for which its source keeps
// tombstones.
func (p *led) risksTombstones(now time.Time) bool {
	config, age := p.replica.Config(), p.age
	if !p.known && p.copy.EmptyAt > 0 {
		age = now.Sub(time.UnixMilli(p.copy.EmptyAt))
	}
	return config.Compact && age > api.CurrentWithin && age.Milliseconds() > config.Log.DeleteRetentionMs/2
}

var partNames = map[string]string{
	api.Topics: "topics and configs", api.Groups: "the offsets of groups", api.ACLs: "ACLs", api.Users: "users",
}

func (s *Sync) findProblems(mirror *image.Mirror, now time.Time, advice string,
	add func(key, advice, format string, values ...any),
) {
	for _, name := range syncedParts {
		outcome, limit := s.Parts[name], api.MaxLag(mirror)
		if outcome.At.IsZero() && outcome.Problem != "" {
			limit = min(limit, 2*api.CurrentWithin)
		}
		if outcome.Off == "" && now.Sub(cmp.Or(outcome.At, s.Since)).Abs() > limit {
			add(name, advice, "cannot copy %s: %s", partNames[name], cmp.Or(outcome.Problem, "it takes too long"))
			if name == api.Topics && outcome.Problem == s.Parts[api.Groups].Problem {
				break // The source cannot be reached at all, which is one cause.
			}
		}
	}
	topics := slices.Sorted(maps.Keys(s.Topics))
	for _, topic := range topics[:min(len(topics), maxNamedTopics)] {
		add("topic/"+topic, "", "has a problem with topic %s: %s", topic, s.Topics[topic])
	}
	if more := len(topics) - maxNamedTopics; more > 0 {
		add("more", advice, "has problems with %d more topics", more)
	}
	for _, text := range s.Problems {
		add(text, "", "is incomplete: %s", text)
	}
}
