package tier

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// findings are the objects of a partition that nothing refers to.
type findings struct {
	suspects map[string]bool // for the first time
	garbage  []string        // for the second time: nothing ever will
}

// sweep looks for such objects; before are the suspects of the last sweep.
func (e *errand) sweep(ctx context.Context, before map[string]bool) (findings, error) {
	objects, err := e.options.Place.Bucket().List(ctx, archive.Folder(e.claim.Root, e.replica.Origin()))
	if err != nil || len(objects) == 0 {
		return findings{}, err
	}
	// What a later leader has uploaded may be in the listing; then this one is not confirmed.
	if err := e.propose(ctx, group.Confirm{Term: uint64(e.epoch)}); err != nil {
		return findings{}, err
	}
	remote := e.replica.View().Remote()
	if leadership := e.replica.Leadership(); !leadership.Ready || leadership.Epoch != e.epoch {
		return findings{}, errMoved // the view may be that of a log which is being rebuilt
	}
	referred := make(map[partitionlog.RemoteID]bool, len(remote.Segments))
	for _, s := range remote.Segments {
		referred[s.RemoteID] = true
	}
	found := findings{suspects: map[string]bool{}}
	for _, object := range objects {
		id, _, ours := archive.Parse(object.Name)
		switch {
		case !ours || referred[id] || !e.couldKnow(id, &remote):
		case before[object.Name]:
			found.garbage = append(found.garbage, object.Name)
		default:
			found.suspects[object.Name] = true
		}
	}
	return found, nil
}

// couldKnow tells whether the partition would refer to a segment if it were of use. One that has lost all its
// replicas and began empty knows nothing of what was uploaded before, and that may be the only copy.
func (e *errand) couldKnow(id partitionlog.RemoteID, remote *partitionlog.Remote) bool {
	if remote.Restored {
		return id.Owner <= e.claim.Owner
	}
	return id.Owner == e.claim.Owner && id.Group >= cmp.Or(remote.FirstGroup, uint32(e.replica.Group))
}

// errUnsettled puts removals off until a restore is complete.
var errUnsettled = errors.New("the restore from the bucket is not complete: run chronik-server restore again")

// claimEvery is how many objects are removed on the strength of one look at the owner.
const claimEvery = 100

// remove removes objects as long as the bucket belongs to this cluster. In the order of a listing an index
// goes before its log, so no restore takes half a segment for a whole one.
func remove(ctx context.Context, place *archive.Place, m *metrics, names []string) error {
	for i, name := range names {
		if i%claimEvery == 0 {
			claim, err := place.Confirm(ctx)
			if err != nil {
				return err
			}
			if !claim.Settled {
				return errUnsettled
			}
		}
		m.deletes.Inc()
		if err := place.Bucket().Remove(ctx, name); err != nil {
			m.deleteErrors.Inc()
			return err
		}
	}
	return nil
}

// clearing is the sweep of the folders of deleted topics.
type clearing struct {
	busy     bool
	last     time.Time
	suspects map[[16]byte]bool // topics that the image did not have then
}

// cleared says that such a sweep is over.
type cleared struct {
	suspects map[[16]byte]bool
	err      error
}

// maybeClear begins one if this node leads the metadata and the last was long enough ago.
func (a *actor) maybeClear(c *kit.Context) {
	k := &a.clearing
	if k.busy || a.options.Grace < 0 || c.Now().Sub(k.last) < a.options.Grace {
		return
	}
	if !a.options.Controls() {
		k.suspects = nil
		return
	}
	k.busy = true
	options, metrics, before := &a.options, a.metrics, k.suspects
	var suspects map[[16]byte]bool
	a.errands.Go(c, func(ctx context.Context) (err error) {
		suspects, err = clearTopics(ctx, options, metrics, before)
		return err
	}, func(err error) any { return cleared{suspects, err} })
}

func (a *actor) onCleared(c *kit.Context, m cleared) {
	a.clearing.busy, a.clearing.last = false, c.Now()
	if m.err != nil {
		a.log.Warn().Err(m.err).Msg("cannot remove deleted topics from the bucket")
		return
	}
	a.clearing.suspects = m.suspects
}

// clearTopics removes the segments of topics that the image lacks and that were suspects before, and returns
// the new suspects. A cluster that is yet to be restored lacks all, and touches none.
func clearTopics(ctx context.Context, o *Options, m *metrics, before map[[16]byte]bool,
) (map[[16]byte]bool, error) {
	claim, err := o.Place.Look(ctx)
	if errors.Is(err, archive.ErrEmpty) {
		return nil, nil
	}
	if err != nil || !claim.Settled || claim.Cluster != o.Image().ClusterID() {
		return nil, err
	}
	topics, err := archive.TopicNames(ctx, o.Place.Bucket(), claim)
	if err != nil {
		return nil, err
	}
	suspects := map[[16]byte]bool{}
	for _, topic := range topics {
		if o.Image().TopicByID(topic.ID) != nil || !o.Controls() {
			continue
		}
		if suspects[topic.ID] = true; !before[topic.ID] {
			continue
		}
		if o.Keeps != nil {
			if keeps, err := o.Keeps(ctx, topic.ID); err != nil {
				return nil, err
			} else if keeps {
				continue
			}
		}
		objects, err := o.Place.Bucket().List(ctx, archive.FolderOfTopic(claim.Root, topic.Name, topic.ID))
		if err != nil {
			return nil, err
		}
		var garbage []string
		for _, object := range objects {
			if _, _, ours := archive.Parse(object.Name); ours {
				garbage = append(garbage, object.Name)
			}
		}
		if err := remove(ctx, o.Place, m, garbage); err != nil {
			return nil, err
		}
	}
	return suspects, nil
}
