package policyactor

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/raftactor/link"
)

// callTimeout bounds how long a peer that does not answer delays the start of this node.
const callTimeout = 2 * time.Second

// answer is what a node tells another one about its settings.
type answer struct {
	Declaration *policy.Declaration `json:"declaration"`
	Cluster     string              `json:"cluster,omitempty"` // empty if the node has no metadata yet
	Policy      *policy.Policy      `json:"policy,omitempty"`
	CaughtUp    bool                `json:"caught_up,omitempty"`
}

var settingsMethod = link.Method[int, answer]{
	Service: link.ServiceSettings, Timeout: callTimeout,
	Request: link.JSON[int](), Response: link.JSON[answer](),
}

// Service returns the address that answers the calls of other nodes. It needs no actor, so it cannot hang.
func Service(view *policy.View, current *metadata.Current) kit.Address {
	return kit.AddressFor("settings", func(message any) {
		call, is := message.(link.Incoming)
		if !is {
			return
		}
		response := answer{CaughtUp: current.CaughtUp(), Cluster: current.Image().ClusterID()}
		state := view.State()
		response.Declaration, response.Policy = &state.Own, state.Policy
		settingsMethod.Answer(call, response, nil)
	})
}

// peer is the progress of asking another node, since the link to it came up.
type peer struct {
	token    uint64
	attempts int // that have begun
	answered bool
	askAt    time.Time
	pause    time.Duration
}

// askPeers asks the reachable nodes that have not answered, and reports whether each member among them has
// had its chance. A node that is not admitted goes on asking, since a peer may become a member at any time.
func (a *Actor) askPeers(c *kit.Context, i *image.Image) (done bool) {
	if a.options.Peers == nil {
		return true
	}
	done = true
	for _, node := range a.options.Peers.Nodes() {
		if a.peers[node] == nil {
			a.peers[node] = new(peer)
		}
		p := a.peers[node]
		if !a.options.Peers.Alive(node) || p.answered && a.progress.Admitted {
			continue
		}
		if a.isDue(c, p.askAt, 2*callTimeout) {
			a.token++
			p.token, p.askAt = a.token, c.Now().Add(2*callTimeout)
			p.attempts++
			settingsMethod.Send(a.options.Peers, node, 1, c.Self(), p.token)
			a.wakeAt(c, p.askAt)
		}
		done = done && (p.answered || p.attempts > 2 || !slices.Contains(policy.Members(i), node))
	}
	return done
}

func (a *Actor) callee(token uint64) (int32, *peer) {
	for node, p := range a.peers {
		if p.token == token {
			return node, p
		}
	}
	return 0, nil
}

func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	node, p := a.callee(m.Token)
	switch response, err := settingsMethod.Result(m); {
	case p == nil:
	case err == nil && response.Declaration != nil:
		a.hear(c, node, response)
	default:
		p.backOff(c)
	}
}

func (p *peer) backOff(c *kit.Context) {
	p.pause = retryBackoff.Next(p.pause)
	p.askAt = c.Now().Add(p.pause)
}

func (a *Actor) hear(c *kit.Context, node int32, response answer) {
	p, member := a.peers[node], response.Cluster != ""
	p.answered = true
	p.backOff(c)
	member = member && (a.member == nil || response.CaughtUp)
	c.Guard(func() {
		a.options.View.Hear(func(heard *policy.Heard) {
			if heard.Peers[node] = *response.Declaration; response.CaughtUp && member {
				heard.Policy = response.Policy
			}
		})
	})
	if member {
		a.member = &response
	}
}
