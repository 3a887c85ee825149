package share

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// TestRandomMembersHaveAllPartitionsBetweenThem: members come, go, fall silent and miss answers; topics grow;
// leaders refuse; coordinators restart; writes are lost. When that ends, every partition has as many members as it takes,
// and everybody has equally much.
func TestRandomMembersHaveAllPartitionsBetweenThem(t *testing.T) {
	for range 60 {
		seed := rand.Uint64()
		m := &model{newWorld(t), rand.New(rand.NewPCG(seed, 0)), map[string]int32{}}
		m.topic("a", 1+m.random.Int32N(5))
		for range 150 {
			m.step()
		}
		if message := m.settled(); message != "" {
			t.Fatalf("seed %d: %s", seed, message)
		}
	}
}

// model is a world with the members' own view: the epoch that each knows.
type model struct {
	*world
	random *rand.Rand
	epochs map[string]int32
}

func (m *model) step() {
	m.now = m.now.Add(time.Duration(m.random.IntN(3000)) * time.Millisecond)
	id := fmt.Sprint("m", m.random.IntN(12))
	switch m.random.IntN(12) {
	case 0:
		m.topic("a", m.topics["a"].Partitions+m.random.Int32N(2))
	case 1:
		m.topic("b", max(m.topics["b"].Partitions, 1+m.random.Int32N(4)))
	case 2:
		m.restart()
	case 3:
		m.refuses = []protocol.Code{protocol.None, protocol.None, protocol.CoordinatorNotAvailable}[m.random.IntN(3)]
	case 4:
		m.g.Tick(m.now, m)
		m.commit()
	case 5:
		if epoch := m.epochs[id]; epoch > 0 {
			m.beat(id, -1)
			delete(m.epochs, id)
		}
	case 6:
		m.serve()
	default:
		m.one(id, m.random.IntN(8) == 0)
	}
}

// one has a member send its heartbeat, and join again if it is told to. Its answer may be lost.
func (m *model) one(id string, lost bool) {
	var names []string
	if m.epochs[id] == 0 {
		names = []string{"a", "b"}
	}
	response := m.beat(id, m.epochs[id], names...)
	switch {
	case lost:
	case response.ErrorCode != 0:
		delete(m.epochs, id)
	default:
		m.epochs[id] = response.MemberEpoch
	}
}

// settled lets everything come to rest and returns what is wrong then.
func (m *model) settled() string {
	m.refuses = protocol.None
	if len(m.epochs) == 0 {
		m.one("m0", false)
	}
	for range 60 {
		m.now = m.now.Add(2 * time.Second)
		for id := range m.epochs {
			m.one(id, false)
		}
		m.g.Tick(m.now, m)
		m.commit()
		m.serve()
	}
	holders, most, least, total := map[TopicPartition]int{}, 0, 1<<30, 0
	for _, topic := range m.topics {
		total += int(topic.Partitions)
	}
	for id, one := range m.g.Members.All() {
		if m.epochs[id] != one.Epoch {
			return fmt.Sprintf("member %s is in epoch %d and believes to be in %d", id, one.Epoch, m.epochs[id])
		}
		for topic, list := range one.Assigned {
			for _, index := range list {
				holders[At(topic, index)]++
				if _, keeps := m.leaders[At(topic, index)]; !keeps {
					return fmt.Sprintf("partition %v/%d is assigned, and its leader does not know the group", topic, index)
				}
			}
		}
		most, least = max(most, one.Assigned.Len()), min(least, one.Assigned.Len())
	}
	each := (m.g.Size() + total - 1) / total
	for at, count := range holders {
		if count != each {
			return fmt.Sprintf("got %d members for %v, want %d", count, at, each)
		}
	}
	if len(holders) != total || most-least > 1 || m.g.Size() != len(m.epochs) {
		return fmt.Sprintf("got %d of %d partitions, %d to %d for each of %d members", len(holders), total, least, most,
			m.g.Size())
	}
	again, err := Restore("g", m.log, &m.settings, m.now)
	if err != nil || again.Epoch() != m.g.Epoch() || again.hash != m.g.hash || again.Size() != m.g.Size() ||
		!again.shareState.Initialized.Equal(records.Partitions(m.g.shareState.Initialized)) {
		return fmt.Sprintf("got another group from the log: %v", err)
	}
	return ""
}
