package broker

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// settingsRetryTime is the pause before a peer that has not answered is asked for its settings again.
const settingsRetryTime = time.Second

// settingsMethod asks a peer for the settings that all nodes should share.
var settingsMethod = link.Method[link.None, report.Settings]{
	Service: link.ServiceSettings, Request: link.Empty, Response: link.JSON[report.Settings](),
	TooOld: lacksService,
}

// askSettings tells the broker to ask a peer for its settings again.
type askSettings struct{ node int32 }

// settingsService returns the address that tells peers the settings of this node.
func (r *resources) settingsService() kit.Address {
	own := report.SettingsOf(&r.options.Config)
	return kit.AddressFor("settings", func(message any) {
		if m, is := message.(link.Incoming); is {
			settingsMethod.Answer(m, own, nil)
		}
	})
}

// compareSettings handles the messages by which a node learns the settings of its peers. Settings change only
// with a restart, so one answer for each connection is enough.
func (a *Actor) compareSettings(c *kit.Context) {
	switch m := c.Message().(type) {
	case link.Up:
		a.node.report.SetSettings(m.Node, nil)
		a.maybeAskSettings(c, m.Node)
	case askSettings:
		a.maybeAskSettings(c, m.node)
	case link.Returned:
		if settings, err := settingsMethod.Result(m); err == nil {
			a.node.report.SetSettings(int32(m.Token), settings)
		} else if m.Err != nil && !errors.Is(err, link.ErrTooOld) {
			c.After(settingsRetryTime, askSettings{int32(m.Token)})
		}
	}
}

func (a *Actor) maybeAskSettings(c *kit.Context, node int32) {
	if peers := a.node.peers; a.phase <= serving && peers.Alive(node) {
		settingsMethod.Send(peers, node, link.None{}, c.Self(), uint64(node))
	}
}

// lacksService reports whether a call has failed because the peer runs an older version. Versions word that
// differently, but the only other error that a peer returns for this service is that it is busy.
func lacksService(err error) bool {
	answer, remote := errors.AsType[link.RemoteError](err)
	return remote && answer.Text != link.ErrBusy.Error()
}
