package policyactor

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options holds the dependencies of the actor.
type Options struct {
	NodeID  int32
	View    *policy.View
	Current *metadata.Current
	Peers   *link.Peers // nil on a standalone node
	// BucketOwner returns the id of the cluster that owns this node's bucket, or "" if none does. It is nil on
	// a node without a bucket.
	BucketOwner func(context.Context) (string, error)

	Metadata, Raft kit.Address
	Events         kit.Address // receives Changed; zero: the parent

	Log zerolog.Logger
}

// Changed tells the parent that the node's policy.State or its progress has changed. The package comment
// explains the steps. With Err the node has to stop.
type Changed struct {
	Admitted, Settled bool
	Err               error
}

// Actor keeps the policy of one node. See the package comment for its card.
type Actor struct {
	options Options
	peers   map[int32]*peer
	member  *answer // the newest answer of a member, while this node is not admitted
	bucket  bucketCheck

	progress Changed       // as the parent was last told
	state    *policy.State // at that time

	token       uint64
	submitted   string    // the revision that the last change was derived from
	submitAfter time.Time // until then, only another revision is a reason to submit again
	resignAfter time.Time
	retryAt     time.Time // of the timer

	timer kit.Reminder
}

type (
	retry struct{}
	poll  struct{}
)

const (
	submitTimeout  = 2 * time.Second
	resignInterval = 3 * time.Second
	pollInterval   = 3 * time.Second // The view of the policy also changes without a message.
)

var retryBackoff = backoff.Policy{Min: 20 * time.Millisecond, Max: time.Second}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		Log: &options.Log,
		New: func() kit.Actor {
			// Replies to an earlier actor of this name match no token.
			return &Actor{options: options, peers: map[int32]*peer{}, token: kit.Random.Uint64() >> 2}
		},
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(pollInterval, poll{})
		c.Follow(a.options.Metadata, metadata.Subscribe{Who: c.Self()})
		if a.options.Peers != nil {
			c.Follow(a.options.Raft, raftactor.Subscribe{Who: c.Self()})
		}
	case metadata.ImageChanged, poll: // advance reads the current state.
	case metadata.Submitted:
		a.onSubmitted(c, m)
	case link.Up:
		delete(a.peers, m.Node) // The node may have restarted with another file.
	case link.Returned:
		a.onReturned(c, m)
	case bucketChecked:
		a.onBucketChecked(c, m)
	case retry:
		a.timer.Stop()
	case kit.Stopping, kit.Stopped:
		a.bucket.tasks.End()
		return
	}
	a.advance(c)
}

// advance takes the steps that are due, and tells the parent what has changed.
func (a *Actor) advance(c *kit.Context) {
	caughtUp, i, state := a.options.Current.CaughtUp(), a.options.Current.Image(), a.options.View.State()
	asked := state.IsStored() || a.askPeers(c, i)
	a.checkBucket(c, state)
	progress := Changed{Admitted: a.progress.Admitted || !state.Own.New || i.ClusterID() != "", Err: state.Err}
	if !progress.Admitted && progress.Err == nil {
		progress.Admitted, progress.Err = a.admit(state)
	}
	if caughtUp && i.Broker(a.options.NodeID) != nil && state.Err == nil {
		if state.Unstored && asked {
			a.submit(c, i, state)
		}
		progress.Settled = asked && !state.Unstored
		a.maybeResign(c, i)
	}
	progress.Settled = progress.Settled || a.progress.Settled
	if a.progress.Err == nil && (progress != a.progress || state != a.state) {
		if progress.Settled {
			a.logChanges(c, i, state)
		}
		a.progress, a.state = progress, state
		cmp.Or(a.options.Events, c.Parent()).Tell(progress)
	}
}

// admit decides whether a node with an empty data directory may register.
func (a *Actor) admit(state *policy.State) (admitted bool, err error) {
	switch m := a.member; {
	case m == nil:
		return false, nil
	case m.Policy == nil || m.Policy.Knows(a.options.NodeID):
		return true, nil
	}
	err = a.member.Policy.Admit(a.options.NodeID, state.Own)
	if err == nil && a.options.BucketOwner != nil && a.member.Policy.ReachesBucket() {
		return state.Own.Bucket != "" && state.Own.Bucket != policy.BucketFailing, a.bucket.err
	}
	if err != nil && !a.member.CaughtUp { // That policy may be out of date.
		return false, nil
	}
	return err == nil, err
}

func (a *Actor) submit(c *kit.Context, i *image.Image, state *policy.State) {
	revision := i.Policy()[image.PolicyRevision]
	if revision != a.submitted || a.isDue(c, a.submitAfter, submitTimeout) {
		a.submitted, a.submitAfter = revision, c.Now().Add(submitTimeout)
		metadata.Call(a.options.Metadata, 0, metadata.Submit{
			Request: state.Request(), Timeout: submitTimeout, ReplyTo: c.Self(),
		})
		a.wakeAt(c, a.submitAfter)
	}
}

// onSubmitted leaves the retry to submit. Usually another node was faster, and its revision arrives at once.
func (a *Actor) onSubmitted(c *kit.Context, m metadata.Submitted) {
	if m.Err != nil {
		c.Log().Debug().Err(m.Err).Msg("the settings of this node were not stored; trying again")
	}
}

// maybeResign hands the controller's role to a node that keeps the policy, since the controller writes the
// backups.
func (a *Actor) maybeResign(c *kit.Context, i *image.Image) {
	node := a.options.NodeID
	if !i.Excluded(node) || a.options.Peers == nil || !a.isDue(c, a.resignAfter, resignInterval) {
		return
	}
	a.resignAfter = c.Now().Add(resignInterval)
	a.wakeAt(c, a.resignAfter)
	better := func(b *image.Broker) bool { return !i.AvoidsLeading(b.ID) && a.options.Peers.Alive(b.ID) }
	if a.options.Current.Controller() == node && slices.ContainsFunc(i.Brokers(), better) {
		a.options.Raft.Child(metadata.CoreName).Tell(group.Transfer{ReplyTo: c.Self()})
	}
}

// isDue reports whether a time has come, and otherwise has the actor advance then. A time that is more than
// the longest wait away was set before the clock stepped back.
func (a *Actor) isDue(c *kit.Context, at time.Time, longest time.Duration) bool {
	if wait := at.Sub(c.Now()); wait <= 0 || wait > longest {
		return true
	}
	a.wakeAt(c, at)
	return false
}

func (a *Actor) wakeAt(c *kit.Context, at time.Time) {
	if !a.timer.IsSet() || at.Before(a.retryAt) {
		a.retryAt = at
		a.timer.Set(c, at.Sub(c.Now()), retry{})
	}
}

// logChanges logs what the node lacks, and at its start the values that do not come from its own file.
func (a *Actor) logChanges(c *kit.Context, i *image.Image, state *policy.State) {
	first := !a.progress.Settled
	if len(state.Missing) > 0 && (first || !slices.Equal(state.Missing, a.state.Missing)) {
		c.Log().Warn().Strs("lines", state.Missing).Strs("closed_listeners", state.WeakListeners).
			Msg("this node lacks settings that the cluster has, so other nodes lead its partitions")
	}
	if !first {
		return
	}
	for _, e := range state.Entries(i) {
		own, named := e.Files[a.options.NodeID]
		if !e.FilesOnly && (named && own != e.Value || !named && e.Origin != policy.FromDefault) {
			c.Log().Info().Str("setting", e.Key).Str("value", e.Value).Str("origin", e.Origin).
				Msg("this node applies the value of the cluster")
		}
	}
}
