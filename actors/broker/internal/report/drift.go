package report

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Settings are the values that all nodes should share, by the name of the setting. As JSON they are
// the answer of link.ServiceSettings, so names and spellings have to stay the same between versions.
type Settings map[string]string

// Settings that decide what a client may do. A difference in these is a problem, and in others a warning.
const (
	settingACLs        = "access.acls"
	settingOpenUnruled = "access.open_unruled"
	settingSuperUsers  = "access.super_users"
)

const settingAutomaticMoves = "reconciler.automatic_moves"

// SettingsOf leaves out whether a listener has TLS or SASL at all, which listenerProblems compares.
func SettingsOf(c *config.Config) Settings {
	set := func(values []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(values))), ";")
	}
	s := Settings{
		settingACLs:                 strconv.FormatBool(c.Access.ACLs),
		"access.disconnect_revoked": strconv.FormatBool(c.Access.DisconnectRevoked),

		// Whichever node is the controller uses its own values of these.
		settingAutomaticMoves:       "",
		"reconciler.repair_after":   c.Reconciler.RepairAfter.String(),
		"reconciler.disk_percent":   fmt.Sprint(c.Reconciler.DiskPercent),
		"reconciler.moves_per_node": fmt.Sprint(c.Reconciler.MovesPerNode),
	}
	if on, isSet := c.Reconciler.Automatic(); on && isSet {
		s[settingAutomaticMoves] = "on"
	} else if isSet {
		s[settingAutomaticMoves] = "off"
	}
	if c.Registry.IsOn() {
		s["registry.compatibility"] = c.Registry.Compatibility
	}
	if c.Access.ACLs {
		s[settingOpenUnruled] = strconv.FormatBool(c.Access.OpenUnruled)
		s[settingSuperUsers] = set(c.Access.Principals())
	}
	for _, listener := range c.Listeners {
		suffix := " of listener " + strings.ToLower(listener.Name)
		if len(listener.SASL) > 0 {
			s["sasl"+suffix] = set(listener.SASL)
		}
		if listener.Encrypted() {
			s["tls.clients"+suffix], s["tls.names"+suffix] = listener.TLS.Clients, listener.TLS.Names
		}
	}
	return s
}

// SetSettings stores the settings of a peer, or forgets them if they are nil. Only the root actor calls it.
func (r *Reporter) SetSettings(node int32, settings Settings) {
	next := maps.Clone(*r.settings.Load())
	next[node] = settings
	r.settings.Store(&next)
}

// groups returns the ids of the live nodes by setting and value. A node that lacks a setting is left out.
func (r *Reporter) groups() map[string]map[string][]string {
	byNode, groups := *r.settings.Load(), map[string]map[string][]string{}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		if !r.Alive(node) {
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
func (r *Reporter) reportDrift(status *admin.Status) {
	groups := r.groups()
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

// listenerProblems returns a sentence for each listener that some nodes lack, and for each listener whose
// security protocol differs between nodes. In both cases its clients can use only a part of the cluster.
func listenerProblems(brokers []*image.Broker) (problems []string) {
	for _, name := range listenerNames(brokers) {
		var missing []string
		byProtocol := map[string][]string{}
		for _, broker := range brokers {
			id := strconv.Itoa(int(broker.ID))
			if endpoint, found := broker.Endpoint(name); found {
				byProtocol[endpoint.SecurityProtocol] = append(byProtocol[endpoint.SecurityProtocol], id)
			} else if len(broker.Endpoints) > 0 {
				missing = append(missing, id)
			}
		}
		if len(missing) > 0 {
			problems = append(problems, fmt.Sprintf("listener %s is missing on %s: its clients cannot reach the "+
				"leaders and coordinators there; give all nodes the same listeners", name, nodePhrase(missing)))
		}
		if len(byProtocol) > 1 {
			var uses []string
			for _, security := range slices.Sorted(maps.Keys(byProtocol)) {
				uses = append(uses, security+" on "+nodePhrase(byProtocol[security]))
			}
			problems = append(problems, fmt.Sprintf("listener %s uses %s: no client can connect to all of them; "+
				"give it the same tls and sasl on all nodes", name, strings.Join(uses, " and ")))
		}
	}
	return problems
}

// listenerNames returns the names of the listeners of all brokers, sorted, with one spelling for each.
func listenerNames(brokers []*image.Broker) []string {
	names := map[string]string{}
	for _, broker := range brokers {
		for _, endpoint := range broker.Listeners() {
			names[strings.ToLower(endpoint.Listener)] = endpoint.Listener
		}
	}
	return slices.Sorted(maps.Values(names))
}

// nodePhrase returns "node 1" or "nodes 1, 2".
func nodePhrase(ids []string) string {
	if len(ids) == 1 {
		return "node " + ids[0]
	}
	return "nodes " + strings.Join(ids, ", ")
}
