package policyactor

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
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
	Request: link.JSON[int](), Response: link.JSON[answer](), TooOld: lacksService,
}

// olderMethod is the call as version 0.3.0 knows it.
var olderMethod = link.Method[link.None, map[string]string]{
	Service: link.ServiceSettings, Request: link.Empty, Response: link.JSON[map[string]string](),
}

// accessKeys are the settings of cluster scope that version 0.3.0 compares and that no broker config shows.
var accessKeys = []string{"access.acls", "access.open_unruled", "access.super_users"}

// lacksService reports whether a call has failed because the peer runs an older version. Versions word that
// differently, but the only other error that a peer returns for this service is that it is busy.
func lacksService(err error) bool {
	refusal, remote := errors.AsType[link.RemoteError](err)
	return remote && refusal.Text != link.ErrBusy.Error()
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
		if len(call.Body) == 0 {
			olderMethod.Answer(call, map[string]string{accessKeys[0]: state.Config.Get(accessKeys[0])}, nil)
			return
		}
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
	access   map[string]string // of an older version, whose broker configs are still to come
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
	case err == nil || errors.Is(err, link.ErrTooOld):
		p.access, _ = olderMethod.Result(m) // Versions before 0.3.0 have no such answer.
		maps.DeleteFunc(p.access, func(key, _ string) bool { return !slices.Contains(accessKeys, key) })
		a.describe(c, node, p.token)
	default:
		p.backOff(c)
	}
}

func (p *peer) backOff(c *kit.Context) {
	p.pause = retryBackoff.Next(p.pause)
	p.askAt = c.Now().Add(p.pause)
}

func (a *Actor) hear(c *kit.Context, node int32, response answer) {
	p, member := a.peers[node], response.Cluster != "" || response.Declaration.Partial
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

// describe asks a node of an older version for its broker configs.
func (a *Actor) describe(c *kit.Context, node int32, token uint64) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Version, request.IncludeSynonyms = 4, true
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(node))},
	}
	a.options.Brokers.Tell(interbroker.Ask{
		Node: node, Request: request, Timeout: callTimeout, ReplyTo: c.Self(), Token: token,
	})
}

func (a *Actor) onDescribed(c *kit.Context, m interbroker.Answered) {
	node, p := a.callee(m.Token)
	response, _ := m.Response.(*kmsg.DescribeConfigsResponse)
	switch {
	case p == nil:
	case response == nil || len(response.Resources) != 1 || response.Resources[0].ErrorCode != 0:
		p.backOff(c)
	default:
		static := map[string]string{}
		for _, described := range response.Resources[0].Configs {
			for _, synonym := range described.ConfigSynonyms {
				if kafkaconfig.Source(synonym.Source) == kafkaconfig.SourceStatic && synonym.Value != nil {
					static[synonym.Name] = *synonym.Value
				}
			}
		}
		a.hear(c, node, answer{Declaration: new(policy.OfOlderVersion(p.access, static))})
	}
}
