package broker

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
)

const (
	// electionTime bounds how long startup waits for the partitions to elect leaders.
	electionTime = 5 * time.Second
	// readinessInterval is the time between two checks whether a starting node can serve clients.
	readinessInterval = 10 * time.Millisecond
	// maxNamed bounds how many leaderless partitions a warning lists.
	maxNamed = 10
)

// startup has what the phases joining and electing wait for. The metadata and the policy report in either
// order, and neither report is taken back. No topic is created before both have arrived.
type startup struct {
	caughtUp bool // the image has everything committed before this start
	settled  bool // the node applies the policy of its cluster
	topics   topicCreation

	electionDeadline kit.Reminder
	readinessCheck   kit.Reminder
}

// awaitLeaders keeps clients in the backlog until the existing partitions have leaders: a client that comes
// too early gets an error, and many wait seconds before they retry. The wait is limited, since a single
// partition that cannot start must not keep the others from serving.
func (s *startup) awaitLeaders(c *kit.Context, i *image.Image) {
	ask := replicamanager.AwaitLeaders{Last: i.NextGroup() - 1}
	for topic := range i.Topics() {
		ask.Topics = append(ask.Topics, topic.ID)
	}
	s.electionDeadline.Set(c, electionTime, electionOver{})
	c.Self().Child(namePartitions).Call(c.Self(), 0, func(replyTo kit.Address) kit.Request {
		ask.ReplyTo = replyTo
		return ask
	})
}

// logUnready logs what startup was still waiting for after electionTime.
func logUnready(c *kit.Context, view *clusterView) {
	var missing []string
	for topic := range view.current.Image().Topics() {
		for _, p := range topic.Partitions {
			if l := view.leaders.Of(p.Group); !l.Ready {
				known := fmt.Sprintf("%s-%d (node %d, epoch %d)", topic.Name, p.Index, l.Node, l.Epoch)
				missing = append(missing, known)
			}
		}
	}
	switch {
	case len(missing) > 0:
		c.Log().Warn().Int("partitions", len(missing)).Strs("first", missing[:min(len(missing), maxNamed)]).
			Dur("waited", electionTime).Msg("serving clients before all partitions have a leader")
	case view.awaitsPromotion():
		c.Log().Warn().Dur("waited", electionTime).Msg("serving clients before this node votes on the metadata")
	default:
		c.Log().Info().Dur("waited", electionTime).
			Msg("serving clients while groups and transactions are being read")
	}
}

// opened reports whether every local replica has either opened its log or gone offline.
func opened(table *partition.Table) bool {
	for topic := range table.Each {
		for _, replica := range topic.Replicas {
			if replica != nil && replica.Log() == nil && !replica.Offline() {
				return false
			}
		}
	}
	return true
}
