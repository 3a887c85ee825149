package syncer

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/request/cuts"
)

// Invariant: the standby has every record of the stored cut, so a failover can go back to it without the
// source. A new cut is pending until the copies have reached it, and then replaces the stored one.
//
// Reaching it is not enough in a compacted topic. Suppose the cut is at offset 10, and the source removes
// k=1 at offset 5 for k=2 at offset 12 before the copy has fetched offset 5. So a cut is given up if the
// source has compacted beyond it by then, or has deleted input that a group had yet to read.

const (
	// A cut is due after cutPause, and after more in a large mirror: cutPausePerPartition for each partition,
	// and a second for every cutBytesPerSecond that it takes in the metadata.
	cutPause             = 5 * time.Second
	cutPausePerPartition = 3 * time.Millisecond
	cutBytesPerSecond    = 16 << 10
	// maxCutRounds, about 15 minutes, is how long a cut is kept while the source is reached but no newer one
	// is. Compaction, eviction and deletions wait for it.
	maxCutRounds = 360
)

// cutKeeper is the state of the cuts of a mirror. Their work goes on beside the rounds.
type cutKeeper struct {
	busy      bool
	due       time.Time
	pending   *cuts.Cut
	stored    string    // the last stored cut without its time, so that an idle source causes no write
	confirmed time.Time // when the newest cut that was reached was asked for
	rounds    int       // since then
	problem   error
}

// syncCuts is the step that begins the work on the next cut, if that is due.
func (r *round) syncCuts(c *kit.Context, done steps.Done) {
	k, current := &r.cuts, r.local.Image()
	topics := image.MirroredTopics(current, r.mirror.Name)
	isWanted := api.Copies(&r.mirror, api.Cuts) && !r.mirror.Ended
	isStored := image.MirroredAccess(current)[cuts.Key(r.mirror.Name)] != ""
	isFrozenAtCut := func(t *image.Topic) bool { return t.Copy.CutAt != 0 && t.Copy.Frozen }
	isDue := k.pending != nil || k.due.Sub(c.Now()) <= 0 || k.due.Sub(c.Now()) > time.Hour
	var work steps.Step
	switch k.rounds++; {
	case k.busy, slices.ContainsFunc(topics, isFrozenAtCut):
	case isStored && (!isWanted || k.rounds > maxCutRounds):
		k.stored, k.confirmed, work = "", time.Time{}, ForgetCut(r.local, r.mirror.Name)
	case isWanted && len(r.promoting) == 0 && isDue:
		work = steps.InOrder(r.takeCut, func(c *kit.Context, done steps.Done) { r.reachCut(c, maxLooks, done) })
	}
	if work != nil {
		k.busy = true
		work(c, func(c *kit.Context, err error) {
			if k.busy, k.problem = false, err; err != nil {
				k.pending = nil
			}
			if isRefusal(err) {
				k.due = c.Now().Add(deniedPause)
			}
		})
	}
	done(c, nil)
}

// noteCuts says why there is no new cut, once that is more than a hiccup. The first round looks a few times
// for the source's answer, so that no status lacks a refusal.
func (r *round) noteCuts(c *kit.Context, looks int, done steps.Done) {
	k := &r.cuts
	if r.rounds == 1 && k.busy && k.pending == nil && looks > 1 {
		c.After(lookPause, kafkaclient.Continuation(func(c *kit.Context) { r.noteCuts(c, looks-1, done) }))
		return
	}
	isLate := k.rounds > 2*int(api.CurrentWithin/roundPause) || isRefusal(k.problem)
	if api.Copies(&r.mirror, api.Cuts) && !r.mirror.Ended && k.problem != nil && isLate {
		r.notes = append(r.notes, NoCutNote(k.problem))
	}
	done(c, nil)
}

// NoCutNote is the note for the reason why a source gives no cut.
func NoCutNote(err error) string {
	return fmt.Sprintf("There is no new cut, which a failover needs to keep transactions whole: %v.", err)
}

// markOverdueCut is the step, in a round that has reached the source, that stores that the cut is old. Its
// own time does not tell a failover that, since the cut of an idle source stays true without a write.
func (r *round) markOverdueCut(c *kit.Context, done steps.Done) {
	isOld := func(at time.Time) bool { return c.Now().Sub(at).Abs() > api.MaxCutLag }
	if isOld(r.cuts.confirmed) {
		stored := image.MirroredAccess(r.local.Image())[cuts.Key(r.mirror.Name)]
		cut, _ := cuts.Decode(stored) // A failover cannot read it either, and says so.
		if cut != nil && isOld(time.UnixMilli(cut.At)) {
			mark := Store(r.local, cuts.OverdueKey(r.mirror.Name), "true")
			mark(c, func(c *kit.Context, _ error) { done(c, nil) }) // After an error the next round repeats it.
			return
		}
	}
	done(c, nil)
}

func isRefusal(err error) bool {
	return errors.Is(err, site.ErrNoCuts) || errors.Is(err, site.ErrCutDenied)
}

// ForgetCut returns the step after which a mirror has no stored cut.
func ForgetCut(local site.Local, mirror string) steps.Step { return forgetAll(local, cuts.Key(mirror)) }

// ForgetDrill returns the step after which a mirror has no stored offsets from before a drill.
func ForgetDrill(local site.Local, mirror string) steps.Step {
	return forgetAll(local, cuts.DrillKey(mirror, ""))
}

// Store returns the step that sets a record of image.MirroredAccess, or with "" removes it.
func Store(local site.Local, name, value string) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		if image.MirroredAccess(local.Image())[name] == value {
			done(c, nil)
			return
		}
		ownership{name: value}.save(local)(c, done)
	}
}

func (r *round) takeCut(c *kit.Context, done steps.Done) {
	k, asked := &r.cuts, c.Now()
	if k.pending != nil {
		done(c, nil)
		return
	}
	k.due = asked.Add(cutPause - roundPause/2)
	for _, topic := range image.MirroredTopics(r.local.Image(), r.mirror.Name) {
		if topic.Copy.Paused || topic.Copy.InDrill() {
			done(c, fmt.Errorf("topic %s is paused or in a drill", topic.Name))
			return
		}
	}
	before := r.sourceGroups
	r.source.Cut(c, cuts.Request{Topics: r.mirror.Topics, Except: r.mirror.Except},
		func(c *kit.Context, cut *cuts.Cut, err error) {
			if cut.At, k.pending = asked.UnixMilli(), cut; !api.Copies(&r.mirror, api.Groups) {
				cut.Groups = nil
			}
			addFinished(cut, before)
			done(c, err)
		})
}

// addFinished gives the share groups of a cut the ranges that the source had just before it, which spares
// sending them again with every cut. A group whose start offset has gone back since was reset, and gets none.
func addFinished(cut *cuts.Cut, before site.Groups) {
	for i := range cut.Groups {
		group := &cut.Groups[i]
		read := before[string(group.Name)]
		if group.Partial = group.Share && (read == nil || read.Err != nil); group.Partial || !group.Share {
			continue
		}
		for j, at := range group.Offsets {
			if was := read.Offsets[site.Place{Topic: at.Topic, Partition: at.Partition}]; was.Offset <= at.Offset {
				group.Offsets[j].Finished = was.Finished.From(at.Offset)
			}
		}
	}
}

// copiesOf returns the topics that follow those of a cut. isComplete is false while one is not created.
func (r *round) copiesOf(cut *cuts.Cut) (topics []*image.Topic, isComplete bool, err error) {
	current := r.local.Image()
	for name, original := range kit.InOrder(cut.Topics) {
		topic, source := current.Topic(name), r.survey.Topics[name]
		switch {
		case topic != nil && topic.Copy.Follows() && topic.Copy.Mirror == r.mirror.Name:
			if original.Copied {
				return nil, false, fmt.Errorf("topic %s is itself a copy at the source", name)
			} else if topic.Copy.Source != original.ID {
				return nil, false, fmt.Errorf("the source has another topic %s", name)
			}
			if topics = append(topics, topic); len(topic.Partitions) < len(original.Partitions) {
				return nil, false, nil
			}
		case topic != nil && topic.Copy.Is(image.Promoted):
		case source != nil && source.Configs != nil && // A round asks for the configs of only some topics.
			errors.Is(CheckSource(source, current.ClusterID()), ErrFollowsThisCluster):
		case r.topics[name] != "" || source == nil && r.began.UnixMilli() > cut.At,
			topic != nil && topic.Copy.InDrill():
			return nil, false, fmt.Errorf("topic %s is not copied", name)
		default:
			return nil, false, nil
		}
	}
	return topics, true, nil
}

// reachCut stores the pending cut if the copies have reached it. Otherwise it looks again, as often as it
// may, and then leaves the cut to the next round.
func (r *round) reachCut(c *kit.Context, looks int, done steps.Done) {
	cut, ends := r.cuts.pending, site.Offsets{}
	topics, isComplete, err := r.copiesOf(cut)
	if !isComplete {
		done(c, err)
		return
	}
	for _, topic := range r.following {
		if site.IsGone(r.survey.Topics[topic.Name].CheckOriginalOf(topic.Copy)) && cut.Topics[topic.Name].ID == "" {
			topics = append(topics, topic) // It stays as it is.
		}
	}
	r.local.Measure(site.PlacesOf(topics...), ends)(c, func(c *kit.Context, _ error) {
		switch isReached, err := hasReached(cut, topics, ends); {
		case isReached:
			steps.InOrder(r.checkCompaction, r.storeCut(topics, ends))(c, done)
		case err != nil || looks == 1:
			done(c, err)
		default:
			c.After(lookPause, kafkaclient.Continuation(func(c *kit.Context) { r.reachCut(c, looks-1, done) }))
		}
	})
}

// hasReached reports whether some copies have all records of a cut. It fails if they never will.
func hasReached(cut *cuts.Cut, topics []*image.Topic, ends site.Offsets) (bool, error) {
	for _, place := range site.PlacesOf(topics...) {
		here := ends.Of(place)
		switch p, _ := cut.Of(place.Topic, place.Partition); {
		case here.Copy != nil && here.Copy.State.Phase == image.Failed:
			return false, fmt.Errorf("%s has stopped", place)
		case here.Err != nil || here.Copy == nil || here.At < p.End:
			return false, nil
		}
	}
	err := CheckInput(cut, ends)
	return err == nil, err
}

// CheckInput returns an error if some measured partitions have lost records that a group had yet to read at a
// cut. Kafka Streams deletes its input as soon as it has committed it.
func CheckInput(cut *cuts.Cut, ends site.Offsets) error {
	for _, group := range cut.Groups {
		for _, at := range group.Offsets {
			place := site.Place{Topic: at.Topic, Partition: at.Partition}
			p, _ := cut.Of(at.Topic, at.Partition)
			if here := ends.Of(place).Copy; here != nil && int64(p.Start) <= at.Offset &&
				at.Offset < int64(min(here.Start, p.End)) {
				return fmt.Errorf("records of %s are deleted that group %s had yet to read", place, group.Name)
			}
		}
	}
	return nil
}

func (r *round) checkCompaction(c *kit.Context, done steps.Done) {
	cut, asked := r.cuts.pending, cuts.Request{Compaction: true}
	for name, topic := range kit.InOrder(cut.Topics) {
		if topic.Compacted {
			asked.Topics = append(asked.Topics, name)
		}
	}
	if len(asked.Topics) == 0 {
		done(c, nil)
		return
	}
	r.source.Cut(c, asked, func(c *kit.Context, now *cuts.Cut, err error) {
		for i := 0; err == nil && i < len(asked.Topics); i++ {
			name := asked.Topics[i]
			for index, p := range cut.Topics[name].Partitions {
				if is, found := now.Of(name, int32(index)); !found || is.Epoch != p.Epoch || is.Mapped > p.Stable() {
					err = fmt.Errorf("the source may have compacted %s-%d beyond the cut before it was copied", name, index)
				}
			}
		}
		done(c, err)
	})
}

// storeCut returns the step that stores the pending cut, with the ids and the offsets of this cluster.
func (r *round) storeCut(topics []*image.Topic, ends site.Offsets) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		k, current := &r.cuts, r.local.Image()
		cut := localCut(k.pending, topics, ends).Fitted(current)
		timeless, err := cuts.Encode(&cut)
		cut.At = k.pending.At
		value, _ := cuts.Encode(&cut) // A few more bytes do no harm.
		if timeless == k.stored && image.MirroredAccess(current)[cuts.Key(r.mirror.Name)] != "" {
			value = image.MirroredAccess(current)[cuts.Key(r.mirror.Name)]
		}
		if mirror, _ := image.FindMirror(current, r.mirror.Name); mirror.Version != r.mirror.Version ||
			slices.ContainsFunc(topics, func(t *image.Topic) bool {
				return current.TopicByID(t.ID) == nil || current.TopicByID(t.ID).Copy.IsFrozen()
			}) {
			err = errors.New("the mirror has changed meanwhile")
		}
		if err != nil {
			done(c, err)
			return
		}
		store, unmark := Store(r.local, cuts.Key(r.mirror.Name), value), cuts.OverdueKey(r.mirror.Name)
		steps.InOrder(store, Store(r.local, unmark, ""))(c, func(c *kit.Context, err error) {
			if err == nil {
				pause := max(time.Duration(len(ends))*cutPausePerPartition,
					time.Duration(len(value))*time.Second/cutBytesPerSecond)
				k.stored, k.confirmed, k.rounds, k.pending = timeless, time.UnixMilli(cut.At), 0, nil
				if due := k.confirmed.Add(pause); due.After(k.due) {
					k.due = due
				}
			}
			done(c, err)
		})
	}
}

// localCut returns a cut of the source, without its time, for some of the copies.
func localCut(source *cuts.Cut, topics []*image.Topic, ends site.Offsets) cuts.Cut {
	cut, byName := cuts.Cut{Topics: map[string]cuts.Topic{}}, map[string]*image.Topic{}
	for _, topic := range topics {
		kept := cuts.Topic{ID: topic.ID.String()}
		for _, place := range site.PlacesOf(topic) {
			p, _ := source.Of(place.Topic, place.Partition)
			if here := ends.Of(place); source.Topics[topic.Name].ID == "" {
				p.Start, p.End = here.Copy.Start, here.At
			}
			kept.Partitions = append(kept.Partitions, cuts.Partition{Start: p.Start, End: p.End, Open: p.Open})
		}
		cut.Topics[topic.Name], byName[topic.Name] = kept, topic
	}
	for _, group := range source.Groups {
		kept := cuts.Group{Name: group.Name, Share: group.Share, Partial: group.Partial}
		for _, at := range group.Offsets {
			if topic := byName[at.Topic]; topic != nil {
				at.Metadata = []byte(translated(site.Committed{Metadata: string(at.Metadata)}, topic).Metadata)
				kept.Offsets = append(kept.Offsets, at)
			}
		}
		cut.Groups = append(cut.Groups, kept)
	}
	return cut
}
