package broker

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor/link"
)

// settingsRetryTime is the pause before a peer that has not answered is asked for its settings again.
const settingsRetryTime = time.Second

// sharedSettings are the values that all nodes should share, by the name of the setting. As JSON they are
// the answer of link.ServiceSettings, so names and spellings have to stay the same between versions.
type sharedSettings map[string]string

// Settings that decide what a client may do. A difference in these is a problem, and in others a warning.
const (
	settingACLs        = "access.acls"
	settingOpenUnruled = "access.open_unruled"
	settingSuperUsers  = "access.super_users"
)

const settingAutomaticMoves = "reconciler.automatic_moves"

// askSettings tells the broker to ask a peer for its settings again.
type askSettings struct{ node int32 }

// sharedSettingsOf leaves out whether a listener has TLS or SASL at all, which listenerProblems compares.
func sharedSettingsOf(c *config.Config) sharedSettings {
	set := func(values []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(values))), ";")
	}
	s := sharedSettings{
		settingACLs:                 strconv.FormatBool(c.Access.ACLs),
		"access.disconnect_revoked": strconv.FormatBool(c.Access.DisconnectRevoked),

		// Whichever node is the controller uses its own values of these.
		settingAutomaticMoves:       "",
		"reconciler.repair_after":   c.Reconciler.RepairAfter.String(),
		"reconciler.disk_percent":   fmt.Sprint(c.Reconciler.DiskPercent),
		"reconciler.moves_per_node": fmt.Sprint(c.Reconciler.MovesPerNode),
	}
	if on, isSet := c.Reconciler.Automatic(); isSet {
		s[settingAutomaticMoves] = strings.ToLower(onOrOff(on))
	}
	if c.Registry.IsOn() {
		s["registry.compatibility"] = c.Registry.Compatibility
	}
	if c.Access.ACLs {
		s[settingOpenUnruled] = strconv.FormatBool(c.Access.OpenUnruled)
		s[settingSuperUsers] = set(c.Access.Principals())
	}
	for _, one := range c.Listeners {
		suffix := " of listener " + strings.ToLower(one.Name)
		if len(one.SASL) > 0 {
			s["sasl"+suffix] = set(one.SASL)
		}
		if one.Encrypted() {
			s["tls.clients"+suffix], s["tls.names"+suffix] = one.TLS.Clients, one.TLS.Names
		}
	}
	return s
}

// settingsService returns the address that tells peers the settings of this node.
func (a *Actor) settingsService() kit.Address {
	own := sharedSettingsOf(&a.options.Config)
	return kit.AddressFor("settings", func(message any) {
		if m, is := message.(link.Incoming); is {
			body, err := json.Marshal(own)
			m.ReplyTo.Tell(link.Answer{Token: m.Token, Body: body, Err: err})
		}
	})
}

// compareSettings handles the messages by which a node learns the settings of its peers. Settings change only
// with a restart, so one answer for each connection is enough.
func (a *Actor) compareSettings(c *kit.Context) {
	switch m := c.Message().(type) {
	case link.Up:
		a.report.settings.set(m.Node, nil)
		a.maybeAskSettings(c, m.Node)
	case askSettings:
		a.maybeAskSettings(c, m.node)
	case link.Returned:
		var settings sharedSettings
		if m.Err == nil && json.Unmarshal(m.Body, &settings) == nil {
			a.report.settings.set(int32(m.Token), settings)
		} else if m.Err != nil && !lacksService(m.Err) {
			c.After(settingsRetryTime, askSettings{int32(m.Token)})
		}
	}
}

func (a *Actor) maybeAskSettings(c *kit.Context, node int32) {
	if peers := a.cluster.peers; a.phase <= serving && peers.Alive(node) {
		peers.Link(node).Tell(link.Call{
			Node: node, Service: link.ServiceSettings, ReplyTo: c.Self(), Token: uint64(node),
		})
	}
}

// lacksService reports whether a call has failed because the peer runs an older version. Versions word that
// differently, but the only other error that a peer returns for this service is that it is busy.
func lacksService(err error) bool {
	answer, remote := errors.AsType[link.RemoteError](err)
	return remote && answer.Text != link.ErrBusy.Error()
}

// nodeSettings holds the settings of this node and its peers. The broker writes, and any goroutine may read.
type nodeSettings struct {
	byNode atomic.Pointer[map[int32]sharedSettings]
}

func (n *nodeSettings) set(node int32, settings sharedSettings) {
	next := map[int32]sharedSettings{}
	if before := n.byNode.Load(); before != nil {
		maps.Copy(next, *before)
	}
	next[node] = settings
	n.byNode.Store(&next)
}

// groups returns the ids of the live nodes by setting and value. A node that lacks a setting is left out.
func (n *nodeSettings) groups(alive func(node int32) bool) map[string]map[string][]string {
	byNode, groups := *n.byNode.Load(), map[string]map[string][]string{}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		if !alive(node) {
			continue
		}
		for name, value := range byNode[node] {
			if groups[name] == nil {
				groups[name] = map[string][]string{}
			}
			groups[name][value] = append(groups[name][value], strconv.Itoa(int(node)))
		}
	}
	return groups
}

// reportDrift adds a sentence to the status for each setting that differs between nodes.
func (r *report) reportDrift(status *admin.Status) {
	groups := r.settings.groups(r.alive)
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		if len(groups[name]) < 2 {
			continue
		}
		var uses []string
		for i, value := range slices.Sorted(maps.Keys(groups[name])) {
			shown := strconv.Quote(value)
			if name == settingSuperUsers { // The status may be public, so it names no administrators.
				shown = []string{"one list", "another"}[min(i, 1)]
			}
			uses = append(uses, shown+" on "+nodePhrase(groups[name][value]))
		}
		text := fmt.Sprintf("%s is %s; set it alike on all nodes", name, strings.Join(uses, " and "))
		switch name {
		case settingACLs, settingOpenUnruled, settingSuperUsers:
			status.DriftProblems = append(status.DriftProblems, text+", or one allows what another forbids")
		default:
			status.Warnings = append(status.Warnings, text)
		}
	}
}
