package shares

import (
	"maps"
	"net/url"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// Options configure the share-partition manager.
type Options struct {
	Table   *partition.Table
	Image   func() *image.Image // returns the current metadata image
	Configs func(group string) kafkaconfig.Share
	DLQ     deadletter.Options // options of the dead-letter queue writer
	Metrics *sharepartition.Metrics
	Account *capacity.Account
	Log     zerolog.Logger
}

// Actor is the share-partition manager. See the package comment for its card.
type Actor struct {
	options    Options
	partitions map[sharepartition.Key]kit.Address
	keys       map[string]sharepartition.Key // by child actor name
	spawned    uint64
	restarts   kit.Restarts // restart backoff of the DLQ writer
	respawn    kit.Reminder
	failures   map[sharepartition.Key]*failure
	ledger     *capacity.Ledger // counts the values of keys
}

// failure is the restart backoff of a share-partition that has failed recently.
type failure struct {
	restarts kit.Restarts
	at       time.Time
	backoff  time.Duration
}

// DLQWriterName is the actor name of the dead-letter queue writer. It cannot collide with the name of a
// share-partition actor.
const DLQWriterName = "letters"

// maxNameBytes is the maximum number of bytes of a group id that appear in an actor name.
const maxNameBytes = 60

// respawnDLQWriter ends the backoff after a failure of the dead-letter queue writer.
type respawnDLQWriter struct{}

// Spec returns how to spawn the manager.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, partitions: map[sharepartition.Key]kit.Address{}, keys: map[string]sharepartition.Key{},
				restarts: coordinatorkit.Restarts(), failures: map[sharepartition.Key]*failure{},
			}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.ledger = a.options.Account.Open()
		c.OnReplace(a.ledger.Close)
		a.spawnDLQWriter(c)
	case kit.Stopping:
		a.ledger.Close()
	case respawnDLQWriter:
		a.spawnDLQWriter(c)
	case sharepartition.Acquire:
		a.onAcquire(c, m)
	case sharepartition.Acknowledge:
		a.onAcknowledge(c, m)
	case sharepartition.Pass:
		a.partitions[m.Key].Tell(m)
	case sharepartition.Leave:
		a.partitions[m.Key].Tell(m)
	case sharepartition.Reload:
		a.partitions[m.Key].Tell(m)
	case sharepartition.Start:
		a.findOrSpawn(c, m.Key).Tell(m)
	case sharepartition.LoadFailed:
		a.backOff(c, m.Key)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	}
}

func (a *Actor) spawnDLQWriter(c *kit.Context) {
	a.respawn.Stop()
	c.Spawn(DLQWriterName, deadletter.Spec(a.options.DLQ))
	for _, key := range kit.InOrder(a.keys) {
		a.partitions[key].Tell(sharepartition.DLQWriterStarted{})
	}
}

func (a *Actor) onAcquire(c *kit.Context, m sharepartition.Acquire) {
	if to := a.findOrSpawn(c, m.Key); !to.IsZero() {
		to.Forward(m, m.ReplyTo)
		return
	}
	m.ReplyTo.Tell(sharepartition.Acquired{Token: m.Token, Code: protocol.NotLeaderOrFollower})
}

func (a *Actor) onAcknowledge(c *kit.Context, m sharepartition.Acknowledge) {
	if to := a.findOrSpawn(c, m.Key); !to.IsZero() {
		to.Forward(m, m.ReplyTo)
		return
	}
	m.ReplyTo.Tell(sharepartition.Acknowledged{Token: m.Token, Code: protocol.NotLeaderOrFollower})
}

// findOrSpawn returns the actor of a share-partition, spawning it on first use. It returns the zero Address
// if there is no such actor and this node does not lead the partition, during the backoff after a
// failure, or if the node has no room for the actor.
func (a *Actor) findOrSpawn(c *kit.Context, key sharepartition.Key) kit.Address {
	if known := a.partitions[key]; !known.IsZero() {
		return known
	}
	replica := a.options.Table.LookupID(key.Topic, key.Partition)
	if replica == nil || !replica.Leadership().Ready {
		return kit.Address{}
	}
	if last := a.failures[key]; last != nil && c.Now().Sub(last.at).Abs() < last.backoff {
		return kit.Address{}
	}
	user, footprint := capacity.UserOf(key.Group), footprintOf(key)
	if a.options.Account.AdmitGrowth(capacity.ShareSessions, user, footprint.Bytes) != nil {
		return kit.Address{}
	}
	a.ledger.Add(capacity.ShareSessions, user, footprint)
	a.spawned++ // A unique name lets the actor start while its predecessor is still stopping.
	shown := url.PathEscape(key.Group[:min(len(key.Group), maxNameBytes)])
	name := "share-" + shown + "-" + replica.Name() + "." + strconv.FormatUint(a.spawned, 10)
	a.partitions[key] = c.Spawn(name, sharepartition.Spec(sharepartition.Options{
		Key: key, Replica: replica, DLQWriter: c.Self().Child(DLQWriterName), Metrics: a.options.Metrics,
		Image: a.options.Image, Account: a.options.Account,
		Settings: func() sharepartition.Settings { return settingsOf(a.options.Configs(key.Group)) }, Log: c.Log(),
	}))
	a.keys[name] = key
	return a.partitions[key]
}

// footprintOf returns what the actor of a share-partition counts in the capacity account. It outlives the
// session that has caused it.
func footprintOf(key sharepartition.Key) capacity.Amount {
	return capacity.Amount{Bytes: int64(capacity.SharePartitionBytes + len(key.Group))}
}

func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	if key, known := a.keys[m.Who.Name()]; known {
		a.backOff(c, key)
	}
}

// backOff starts the backoff of a share-partition. The first request after it spawns the successor.
func (a *Actor) backOff(c *kit.Context, key sharepartition.Key) {
	now := c.Now()
	maps.DeleteFunc(a.failures, func(_ sharepartition.Key, old *failure) bool {
		return now.Sub(old.at).Abs() > old.restarts.Within
	})
	if a.failures[key] == nil {
		a.failures[key] = &failure{restarts: coordinatorkit.Restarts()}
	}
	last := a.failures[key]
	last.at = now
	last.backoff, _ = last.restarts.Failed(now) // restarts are unlimited, so there is always a backoff
}

func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	name := m.Who.Name()
	if name == DLQWriterName {
		wait, _ := a.restarts.Failed(c.Now()) // restarts are unlimited, so there is always a backoff
		a.respawn.Set(c, wait, respawnDLQWriter{})
		return
	}
	if key, known := a.keys[name]; known {
		delete(a.keys, name)
		a.ledger.Add(capacity.ShareSessions, capacity.UserOf(key.Group), footprintOf(key).Negated())
		if a.partitions[key].Equal(m.Who) {
			delete(a.partitions, key)
		}
	}
}
