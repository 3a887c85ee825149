package progress

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// led is a partition of a mirror that this node leads.
type led struct {
	topic    *image.Topic
	replica  *partition.Replica
	view     *partitionlog.View
	copy     *partition.CopyState
	progress *Partition // may be nil

	hole      string // see partition.CopyDescription.Hole
	holeLasts bool

	state api.State
	known bool          // It has been current at some time.
	age   time.Duration // since then, or since this node has had the partition
}

// eachLed calls each for the partitions of a mirror that this node leads. The value is reused.
func (b *Board) eachLed(i *image.Image, mirror *image.Mirror, each func(*led)) {
	entry, now := b.Mirror(mirror.Name), b.Env.Now()
	partitions := cmp.Or(entry.Partitions.Load(), new(map[*partition.Replica]*Partition))
	var p led
	for _, topic := range image.MirroredTopics(i, mirror.Name) {
		hosted := b.Env.Replicas.TopicByID(topic.ID)
		for index := range topic.Partitions {
			replica := hosted.Replica(int32(index))
			if replica == nil {
				continue
			}
			p = led{topic: topic, replica: replica, copy: replica.CopyState(), view: replica.View()}
			if p.view == nil || !replica.Leadership().Ready {
				continue
			}
			since := now
			if p.progress = (*partitions)[replica]; p.progress != nil {
				since = p.progress.since
			} else if entry.Partitions.Load() == nil {
				since = entry.since // The actor of the mirror has never run.
			}
			if at := currentAt(p.progress, p.copy, p.view.End(), now); at > 0 {
				since, p.known = time.UnixMilli(at), true
			}
			p.age = now.Sub(since).Abs() // A clock that has gone back proves nothing.
			if topic.Copy.Follows() {
				described := replica.DescribeCopy()
				p.hole = described.Hole(topic.Copy, replica.Partition)
				p.holeLasts = described.HasLastingHole(topic.Copy, replica.Partition)
			}
			p.state = p.stateIn(mirror)
			each(&p)
		}
	}
}

func (p *led) stateIn(mirror *image.Mirror) api.State {
	switch target := p.topic.Copy; {
	case !target.Follows() && p.copy.Phase == image.Writable:
		return api.Promoted
	case !target.Follows():
		return api.Promoting
	case p.copy.Phase == image.Failed, p.holeLasts:
		return api.Failed
	case mirror.Paused || target.Paused:
		return api.Paused
	case target.Is(image.Promoting):
		return api.Promoting
	case p.known && p.age <= api.CurrentWithin && p.copy.Phase == image.Following && p.copy.Reached(target):
		return api.Current
	}
	return api.Behind
}

func (p *led) problem() string {
	if p.holeLasts {
		return cmp.Or(p.copy.Failure, p.hole)
	}
	return cmp.Or(p.copy.Failure, p.progress.problemText(), p.hole)
}

// lag returns how many offsets were missing at the last contact.
func (p *led) lag() (lag int64, known bool) {
	end := p.progress.SourceEnd()
	return int64(max(end-p.view.End(), 0)), end >= 0
}

func (p *led) describe(node int32) api.Partition {
	described := api.Partition{
		Index: p.replica.Partition, Node: node, Epoch: int32(p.replica.Leadership().Epoch),
		Start: p.view.Start(), Stable: p.view.LastStable(), End: p.view.End(), SourceEnd: p.progress.SourceEnd(),
	}
	if described.State = p.state; p.state == api.Promoted {
		described.Fork = p.copy.Fork
		return described
	}
	if p.known && !p.holeLasts {
		described.Age = new(p.age.Seconds())
	}
	if lag, known := p.lag(); known {
		described.Lag = &lag
	}
	described.Problem = p.problem()
	p.view.EachOpen(func(int64, protocol.Offset) { described.Open++ })
	return described
}

// Report is what one node knows of one mirror.
type Report struct {
	Partitions map[string][]api.Partition `json:"partitions"` // by topic id
	Problems   []string                   `json:"problems"`

	// Only the node that copies the metadata sets the following fields.
	Parts      []api.Part        `json:"parts,omitempty"`
	Topics     map[string]string `json:"topics,omitempty"`
	Notes      []string          `json:"notes,omitempty"`
	Waiting    string            `json:"waiting,omitempty"`
	CutAge     *float64          `json:"cut_age,omitempty"`
	Redirected bool              `json:"redirected,omitempty"`
	Lacks      bool              `json:"lacks,omitempty"` // a selected topic, whose copy may have been deleted
}

// Reports returns the reports of this node on one mirror, or on all if name is empty.
func (b *Board) Reports(name string) map[string]Report {
	reports, current := map[string]Report{}, b.Env.Image()
	for _, mirror := range image.Mirrors(current) {
		if name != "" && mirror.Name != name {
			continue
		}
		report := Report{Partitions: map[string][]api.Partition{}}
		b.eachLed(current, &mirror, func(p *led) {
			id := p.topic.ID.String()
			report.Partitions[id] = append(report.Partitions[id], p.describe(b.Env.NodeID))
		})
		for _, problem := range b.problemsOf(current, &mirror) {
			report.Problems = append(report.Problems, problem.String())
		}
		if sync := b.Mirror(mirror.Name).Sync.Load(); sync != nil {
			report.Parts, report.Topics = sync.describe(b.Env.Now()), sync.Topics
			report.Notes, report.Waiting, report.Redirected = sync.Notes, sync.Waiting, sync.Redirected
			if !sync.CutAt.IsZero() {
				report.CutAge = new(b.Env.Now().Sub(sync.CutAt).Abs().Seconds())
			}
			report.Lacks = slices.ContainsFunc(sync.Selected, func(t string) bool { return current.Topic(t) == nil })
		}
		reports[mirror.Name] = report
	}
	return reports
}

// syncedParts are the parts that one node copies for the cluster.
var syncedParts = []string{api.Topics, api.Groups, api.ACLs, api.Users}

func (s *Sync) describe(now time.Time) (parts []api.Part) {
	for _, name := range syncedParts {
		outcome := s.Parts[name]
		part := api.Part{Name: name, Problem: outcome.Problem, Off: outcome.Off}
		if !outcome.At.IsZero() {
			part.Age = new(now.Sub(outcome.At).Abs().Seconds())
		}
		parts = append(parts, part)
	}
	return parts
}

// Merge returns the status of a mirror from the reports of the nodes, the controller's last.
func Merge(i *image.Image, mirror image.Mirror, reports []Report) api.Mirror {
	status := api.Mirror{Settings: mirror, Topics: []api.Topic{}, Problems: []string{}, Notes: []string{}}
	synced, problems := Report{Parts: new(Sync).describe(time.Time{})}, map[string]bool{}
	for _, report := range reports {
		if report.Parts != nil {
			synced = report
		}
		for _, problem := range report.Problems {
			problems[problem] = true
		}
	}
	status.Problems = append(status.Problems, slices.Sorted(maps.Keys(problems))...)
	status.Parts, status.Waiting, status.CutAge = synced.Parts, synced.Waiting, synced.CutAge
	status.Redirected = synced.Redirected
	status.Notes = append(status.Notes, synced.Notes...)
	status.Notes = append(status.Notes, interruptions(image.MirroredTopics(i, mirror.Name))...)
	schemas := api.Part{Name: api.Schemas, Off: "the topic " + image.SchemasTopic + " is not mirrored"}
	var all []api.Progress
	for _, topic := range image.MirroredTopics(i, mirror.Name) {
		merged := mergeTopic(topic, reports)
		merged.Problem = cmp.Or(synced.Topics[topic.Name], merged.Problem)
		if topic.Name == image.SchemasTopic && topic.Copy.Follows() {
			schemas = api.Part{Name: api.Schemas, Age: merged.Age, Problem: merged.Problem}
		}
		status.Topics, all = append(status.Topics, merged), append(all, merged.Progress)
	}
	for _, name := range slices.Sorted(maps.Keys(synced.Topics)) {
		if topic := i.Topic(name); topic == nil || topic.Copy.Value().Mirror != mirror.Name {
			status.Uncopied = append(status.Uncopied, name)
		}
	}
	status.Parts, status.Progress = append(status.Parts, schemas), least(all)
	switch {
	case mirror.Ended && len(all) == 0:
		status.State = api.Promoted
	case mirror.Paused && status.State != api.Failed:
		status.State = api.Paused
	case !mirror.Ended && (status.State == api.Current || status.State == api.Promoted):
		// A mirror that cannot see new topics or offsets is not current, whatever its known partitions say.
		if status.State = api.Current; !isSynced(&mirror, &synced) {
			status.State = api.Behind
		}
	}
	return status
}

// interruptions returns the notes about topics that wait for a command.
func interruptions(topics []*image.Topic) (notes []string) {
	note := func(format string, applies func(*image.Copy) bool) {
		var names []string
		for _, topic := range topics {
			if applies(topic.Copy) {
				names = append(names, topic.Name)
			}
		}
		if len(names) > 0 {
			notes = append(notes, fmt.Sprintf(format, api.Few(names)))
		}
	}
	note("These topics are in a drill, and are not copied until mirror discard: %s.", (*image.Copy).InDrill)
	note("A failover has stopped %s. Repeat it, or give it up with mirror resume.",
		func(state *image.Copy) bool { return state.Frozen && !state.Discards })
	return notes
}

func isSynced(mirror *image.Mirror, synced *Report) bool {
	if synced.Lacks {
		return false
	}
	return len(synced.Topics) == 0 && !slices.ContainsFunc(synced.Parts, func(part api.Part) bool {
		return part.Off == "" && (part.Age == nil || part.Problem != "" || *part.Age > api.MaxLag(mirror).Seconds())
	})
}

func mergeTopic(topic *image.Topic, reports []Report) api.Topic {
	merged := api.Topic{Name: topic.Name, Promoted: !topic.Copy.Follows(), GivenUp: topic.Copy.GivenUp}
	merged.FailedOver = merged.Promoted && topic.Copy.Deadline == 0 // A promotion leaves its deadline.
	if merged.Drill = topic.Copy.InDrill(); topic.Copy.CutAt != 0 {
		merged.CutAt = time.UnixMilli(topic.Copy.CutAt).UTC()
	}
	if topic.Copy.Is(image.Promoting) {
		merged.Deadline = time.UnixMilli(topic.Copy.Deadline).UTC()
	}
	for index := range topic.Partitions {
		unknown := api.Partition{Index: int32(index), Node: -1, Epoch: -1, SourceEnd: protocol.NoOffset}
		unknown.State, unknown.Problem = api.Unknown, "no leader of it has answered"
		merged.Partitions = append(merged.Partitions, unknown)
	}
	for _, report := range reports {
		for _, p := range report.Partitions[topic.ID.String()] {
			if int(p.Index) < len(merged.Partitions) && p.Epoch > merged.Partitions[p.Index].Epoch {
				merged.Partitions[p.Index] = p
			}
		}
	}
	all := make([]api.Progress, len(merged.Partitions))
	for index, p := range merged.Partitions {
		if all[index] = p.Progress; merged.Problem == "" {
			merged.Problem = p.Problem
		}
	}
	merged.Progress = least(all)
	return merged
}

// least returns the least advanced state, the sum of the lags and the highest age. What is promoted counts
// for neither of the two.
func least(all []api.Progress) api.Progress {
	result := api.Progress{State: api.Promoted, Lag: new(int64(0)), Age: new(0.0)}
	for _, p := range all {
		if slices.Index(api.States, p.State) < slices.Index(api.States, result.State) {
			result.State = p.State
		}
		if p.State == api.Promoted {
			continue
		}
		if p.Lag == nil {
			result.Lag = nil
		} else if result.Lag != nil {
			*result.Lag += *p.Lag
		}
		if p.Age == nil {
			result.Age = nil
		} else if result.Age != nil {
			*result.Age = max(*result.Age, *p.Age)
		}
	}
	if result.State == api.Promoted {
		result.Lag, result.Age = nil, nil
	}
	return result
}
