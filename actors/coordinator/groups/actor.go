package groups

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/coordinator"
	"github.com/chronik-go/chronik/actors/coordinator/groups/expressions"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// Options configure the manager and its coordinators.
type Options struct {
	Table           *partition.Table
	Image           func() *image.Image
	Metadata        kit.Address
	Settings        *groupactor.Settings
	CleanupInterval time.Duration
	Low             func(*partition.Replica) bool // whether its disk is too full for writes
	Loaded          *coordinatorkit.Loaded
	Log             zerolog.Logger
}

// nameExpressions is the name of the actor for regular expressions; no coordinator can have it.
const nameExpressions = "expressions"

// respawnExpressions ends the backoff after a failure of the expressions actor.
type respawnExpressions struct{}

// Actor is the manager. See the package comment for its card.
type Actor struct {
	options      Options
	coordinators coordinatorkit.Set
	restarts     kit.Restarts // restart backoff of the expressions actor
	respawn      kit.Reminder
}

// Spec returns how to spawn the manager.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return newActor(options) },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers},
	}
}

func newActor(options Options) *Actor {
	a := &Actor{options: options, restarts: coordinatorkit.Restarts()}
	a.coordinators = coordinatorkit.Set{
		Topic: image.OffsetsTopic, Table: options.Table, Image: options.Image, Metadata: options.Metadata,
	}
	return a
}

// start spawns the expressions actor and starts to track the leadership of the partitions.
func (a *Actor) start(c *kit.Context) {
	resolver, options := c.Self().Child(nameExpressions), a.options
	a.coordinators.Spec = func(replica *partition.Replica, index int32, epoch protocol.LeaderEpoch) kit.Spec {
		return coordinator.Spec(coordinator.Options{
			Replica: replica, Epoch: epoch, Settings: options.Settings, CleanupInterval: options.CleanupInterval,
			Low: options.Low, Expressions: resolver, MaxEmpty: maxEmptyPerCoordinator(options.Image()),
			Loaded: func() { options.Loaded.Note(index, epoch) },
			Log:    options.Log.With().Int32("coordinator", index).Logger(),
		})
	}
	a.spawnExpressions(c)
	a.coordinators.Start(c)
}

// maxEmpty is how many groups without members keep their actors in the whole cluster, besides those that
// commit regularly.
const maxEmpty = 1600

func maxEmptyPerCoordinator(current *image.Image) int {
	if topic := current.Topic(image.OffsetsTopic); topic != nil {
		return maxEmpty / len(topic.Partitions)
	}
	return maxEmpty
}

func (a *Actor) spawnExpressions(c *kit.Context) {
	a.respawn.Stop()
	c.Spawn(nameExpressions, expressions.Spec(expressions.Options{
		Image: a.options.Image, Metadata: a.options.Metadata, Log: a.options.Log,
	}))
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.start(c)
	case groupactor.Ask:
		a.onAsk(c, m)
	case coordinatorkit.List:
		a.coordinators.List(c, m)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case partition.Woken:
		a.coordinators.Woken(c, m)
	case coordinatorkit.Look:
		a.coordinators.Reconcile(c)
	case respawnExpressions:
		a.spawnExpressions(c)
	case kit.Terminated:
		a.onTerminated(c, m)
	}
}

func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if m.Who.Name() == nameExpressions {
		wait, _ := a.restarts.Failed(c.Now()) // restarts are unlimited, so there is always a backoff
		a.respawn.Set(c, wait, respawnExpressions{})
		return
	}
	a.coordinators.Terminated(c, m)
}

// onAsk passes a request on to the coordinator of its group.
func (a *Actor) onAsk(c *kit.Context, m groupactor.Ask) {
	coordinator, code := a.coordinators.Of(c, m.Group)
	if code != protocol.None {
		m.Answer(code, nil)
		return
	}
	coordinator.Forward(m, m.ReplyTo)
}

// onImageChanged tells the groups about deleted and sealed topics, and reconciles the coordinators with the
// partitions of __consumer_offsets.
func (a *Actor) onImageChanged(c *kit.Context, m metadata.ImageChanged) {
	var gone groupactor.Forget
	var sealed groupactor.EndSessions
	for _, event := range m.Events {
		if deleted, is := event.(image.TopicDeleted); is {
			gone.Topics, gone.IDs = append(gone.Topics, deleted.Topic.Name), append(gone.IDs, deleted.Topic.ID)
		}
		if changed, is := event.(image.TopicConfigured); is && changed.Topic.Copy.Is(image.Sealed) {
			sealed.Topics = append(sealed.Topics, changed.Topic.Name)
		}
	}
	if len(sealed.Topics) > 0 {
		for _, coordinator := range a.coordinators.All() {
			coordinator.Tell(sealed)
		}
	}
	if len(gone.Topics) > 0 {
		for _, coordinator := range a.coordinators.All() {
			coordinator.Tell(gone)
		}
	}
	a.coordinators.Reconcile(c)
}
