package shares

import (
	"net/url"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/shares/deadletter"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/protocol"
)

// Options are what the manager works with.
type Options struct {
	Table   *partition.Table
	Image   func() *image.Image // the newest
	Configs func(group string) kafkaconfig.Share
	Letters deadletter.Options // of the child for dead letters
	Metrics *sharepartition.Metrics
	Log     zerolog.Logger
}

// Actor is the manager. See the package comment for its card.
type Actor struct {
	options Options
	all     map[sharepartition.Key]kit.Address
	keys    map[string]sharepartition.Key // by the names of the children
	spawned uint64
	repairs kit.Restarts  // of the child for dead letters
	pause   time.Duration // before it is built again
}

// Letters is the name of the child for dead letters; no share-partition can have it.
const Letters = "letters"

// longestName is how much of a group's id its actors bear in their names.
const longestName = 60

// deliver is the end of the pause before that child is built again.
type deliver struct{}

// Spec returns how to spawn the manager.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, all: map[sharepartition.Key]kit.Address{}, keys: map[string]sharepartition.Key{},
				repairs: kit.Restarts{
					Limit: kit.NoLimit, Within: time.Minute, Min: 10 * time.Millisecond, Max: 10 * time.Second,
				},
			}
		},
		Log: &options.Log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started, deliver:
		c.Spawn(Letters, deadletter.Spec(a.options.Letters))
	case sharepartition.Acquire:
		a.onAcquire(c, m)
	case sharepartition.Acknowledge:
		a.onAcknowledge(c, m)
	case sharepartition.Pass:
		a.all[m.Key].Tell(m)
	case sharepartition.Leave:
		a.all[m.Key].Tell(m)
	case sharepartition.Reload:
		a.all[m.Key].Tell(m)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	}
}

func (a *Actor) onAcquire(c *kit.Context, m sharepartition.Acquire) {
	if to := a.find(c, m.Key); !to.IsZero() {
		to.Tell(m)
		return
	}
	m.ReplyTo.Tell(sharepartition.Acquired{Token: m.Token, Code: protocol.NotLeaderOrFollower})
}

func (a *Actor) onAcknowledge(c *kit.Context, m sharepartition.Acknowledge) {
	if to := a.find(c, m.Key); !to.IsZero() {
		to.Tell(m)
		return
	}
	m.ReplyTo.Tell(sharepartition.Acknowledged{Token: m.Token, Code: protocol.NotLeaderOrFollower})
}

// find returns the actor of a share-partition, and makes it if need be. The zero Address says that the
// partition is not led here.
func (a *Actor) find(c *kit.Context, key sharepartition.Key) kit.Address {
	if known := a.all[key]; !known.IsZero() {
		return known
	}
	replica := a.options.Table.LookupID(key.Topic, key.Partition)
	if replica == nil || !replica.Leadership().Ready {
		return kit.Address{}
	}
	a.spawned++ // names count up, so that one can be made while its predecessor is still leaving
	shown := url.PathEscape(key.Group[:min(len(key.Group), longestName)])
	name := "share-" + shown + "-" + replica.Name() + "." + strconv.FormatUint(a.spawned, 10)
	a.all[key] = c.Spawn(name, sharepartition.Spec(sharepartition.Options{
		Key: key, Replica: replica, Letters: c.Self().Child(Letters), Metrics: a.options.Metrics,
		Image:    a.options.Image,
		Settings: func() sharepartition.Settings { return settingsOf(a.options.Configs(key.Group)) }, Log: c.Log(),
	}))
	a.keys[name] = key
	return a.all[key]
}

// onChildFailed makes a pause before the child for dead letters is built again. A share-partition is built
// when somebody asks for it.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	if m.Who.Name() == Letters {
		a.pause, _ = a.repairs.Failed(c.Now()) // without a limit there is always a wait
	}
}

func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	name := m.Who.Name()
	if name == Letters {
		c.After(a.pause, deliver{})
		return
	}
	if key, known := a.keys[name]; known {
		delete(a.keys, name)
		if a.all[key].Equal(m.Who) {
			delete(a.all, key)
		}
	}
}
