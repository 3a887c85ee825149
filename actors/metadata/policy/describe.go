package policy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// The values of Entry.Origin.
const (
	FromDefault = "default"
	FromFiles   = "files"     // Entry.Files says which
	FromCommand = "command"   // config set, or a dynamic config of all brokers
	Inherited   = "inherited" // from a file that no longer says so, or from a node that has left
)

// Entry describes one setting of cluster scope.
type Entry struct {
	Key    string
	Issuer string // the token issuer that the value is for, if Key is one of [oauth]
	Kafka  string // the name of the broker config, if there is one
	Value  string
	Origin string
	Files  map[int32]string // the values of the nodes that name the setting
	// FilesOnly says that the setting needs paths or secrets on each node, so that no command can change it.
	FilesOnly bool
}

// Entries describes the settings of cluster scope in the order of config.Settings.
func (s *State) Entries(i *image.Image) (entries []Entry) {
	p := s.Policy
	for _, setting := range config.Settings() {
		switch _, inheritable := rules[setting.Key]; {
		case setting.Scope != config.ClusterScope:
		case !inheritable:
			entries = append(entries, p.featureEntry(setting.Key))
		case strings.HasPrefix(setting.Key, oauthPrefix):
			for _, issuer := range p.issuers() {
				entries = append(entries, s.entry(i, issuerKey(setting.Key, issuer)))
			}
		default:
			entries = append(entries, s.entry(i, setting.Key))
		}
	}
	return entries
}

func (s *State) entry(i *image.Image, stored string) Entry {
	if stored == KeyListeners {
		return s.Policy.listenersEntry()
	}
	p, r := s.Policy, ruleOf(stored)
	files := p.votes(stored)
	e := Entry{Kafka: r.kafka, Value: p.value(stored), Origin: Inherited, Files: files}
	e.Key, e.Issuer = splitKey(stored)
	_, set := p.Set[stored]
	switch dynamic, isDynamic := i.DefaultConfigs()[r.kafka]; {
	case isDynamic:
		e.Value, e.Origin = r.fromKafka(e.Key, dynamic), FromCommand
	case set:
		e.Origin = FromCommand
	case files.support(r, e.Value):
		e.Origin = FromFiles
	case e.Value == p.defaultOf(stored):
		e.Origin = FromDefault
	}
	return e
}

func (p *Policy) featureEntry(key string) Entry {
	e := Entry{Key: key, Value: defaults.Get(key), Origin: FromDefault, Files: votes{}, FilesOnly: true}
	if values := valuesOf(p.Required, key); len(values) > 0 {
		e.Value, e.Origin = strings.Join(values, ", "), FromFiles
	}
	for id, d := range p.Nodes {
		if values := valuesOf(d.Features, key); len(values) > 0 {
			e.Files[id] = strings.Join(values, ", ")
		}
	}
	return e
}

// issuers returns the token issuers of all nodes, sorted.
func (p *Policy) issuers() []string {
	return valuesOf(p.shared(func(int, int) bool { return true }), keyIssuer)
}

func valuesOf(features []Feature, key string) (values []string) {
	for _, f := range features {
		if f.Key == key {
			values = append(values, f.Value)
		}
	}
	return values
}

// Report returns the sentences for the status of the cluster.
func (s *State) Report(i *image.Image) (problems, warnings []string) {
	if s.Unknown {
		return nil, nil
	}
	for _, key := range s.Policy.namedKeys() {
		switch e := s.entry(i, key); {
		case len(votes(e.Files).nodesWith(e.Value)) == len(e.Files):
		case len(s.unheard) > 0 && rules[key].keepsAll != "":
		case e.Origin != FromCommand && (key == keyACLs || rules[key].under == keyACLs && s.Config.Access.ACLs):
			problems = append(problems, e.disagreement())
		default:
			warnings = append(warnings, e.disagreement())
		}
	}
	if len(s.unheard) > 0 {
		warnings = append(warnings, fmt.Sprintf("the settings of %s are not known yet, so node %d deletes nothing "+
			"by the default retention", NodePhrase(s.unheard), s.Config.NodeID))
	}
	for _, name := range kafka.DifferingRetention(i) {
		warnings = append(warnings, "the dynamic config "+name+" differs between brokers, and the value that "+
			"deletes least holds; set it for all brokers instead")
	}
	return append(problems, s.nodeProblems(i)...), append(warnings, s.Policy.partialFeatures()...)
}

func (e Entry) disagreement() string {
	shown := strconv.Quote
	if e.Key == keySuperUsers { // The status may be public, so it names no administrators.
		shown = func(list string) string {
			if list != e.Value && len(elements(list, ";")) == len(elements(e.Value, ";")) {
				return "another list"
			}
			return "a list of " + itoa(len(elements(list, ";")))
		}
	}
	var uses []string
	for _, value := range votes(e.Files).distinct() {
		uses = append(uses, shown(value)+" on "+NodePhrase(votes(e.Files).nodesWith(value)))
	}
	advice := "set it alike on all nodes, or with config set"
	if e.Origin == FromCommand {
		advice = "a command has set that, and config unset lets the files decide"
	}
	return fmt.Sprintf("%s is %s, and the cluster applies %s; %s",
		strings.TrimSpace(issuerKey(e.Key, e.Issuer)), strings.Join(uses, " and "), shown(e.Value), advice)
}

func (s *State) nodeProblems(i *image.Image) (problems []string) {
	for _, id := range slices.Sorted(maps.Keys(s.Policy.Nodes)) {
		d, subject := s.Policy.Nodes[id], "node "+itoa(id)
		if i.Excluded(id) {
			subject += " gets no leaders and no new replicas, because it"
		}
		if lines := s.Policy.missingLines(d); len(lines) > 0 {
			problem := subject + " lacks " + strings.Join(lines, " and ")
			if slices.Contains(lines, openListenerLine) {
				problem += "; that listener has no TLS and no login, so if you are closing it, remove it from " +
					"the other nodes instead"
			}
			if closed := s.Policy.weakListeners(d); len(closed) > 0 && !d.DefaultListener {
				problem += "; its listener " + strings.Join(closed, ", ") + " protects less, and stays closed " +
					"until all nodes have that change"
			}
			problems = append(problems, problem)
		} else if i.Excluded(id) && d.Bucket == BucketFailing {
			problems = append(problems, subject+" has no access to the bucket of the cluster; its log says why")
		}
		if d.Rescue {
			problems = append(problems, fmt.Sprintf("every program on the machine of node %d may do everything "+
				"through the listener %s; remove it", id, RescueListener))
		}
	}
	return problems
}

// HasProblem reports whether Report has the problem of a node's listener, which no other node should copy.
func (s *State) HasProblem(node int32, listener string) bool {
	d := s.Policy.Nodes[node]
	return d.Rescue && listener == RescueListener ||
		!s.Policy.requiresListener(listener) && slices.Contains(s.Policy.weakListeners(d), listener)
}

// partialFeatures names the features that only some nodes have, and that are not required yet. The status
// compares the listeners themselves by the registrations.
func (p *Policy) partialFeatures() (warnings []string) {
	having := map[Feature][]int32{}
	for _, id := range slices.Sorted(maps.Keys(p.Nodes)) {
		for _, f := range p.Nodes[id].Features {
			having[f] = append(having[f], id)
		}
	}
	for _, f := range sorted(slices.Collect(maps.Keys(having))) {
		name := f.Key
		if f.Listener != "" {
			name += " of listener " + f.Listener
		}
		lacking := p.count(func(d Declaration) bool { return !d.has(f) && !d.isExempt(f) })
		compared := f.Listener == "" || p.requiresListener(f.Listener) && !isListener(f)
		if compared && lacking > 0 && !slices.Contains(p.Required, f) {
			state := fmt.Sprintf("has %q", f.Value)
			if description, isPlaceholder := placeholders[f.Value]; isPlaceholder {
				state = description
			}
			warnings = append(warnings, fmt.Sprintf("%s %s only on %s; set it alike on all nodes",
				name, state, NodePhrase(having[f])))
		}
	}
	return warnings
}

// NodePhrase returns "node 1" or "nodes 1, 2".
func NodePhrase(nodes []int32) string {
	var ids []string
	for _, node := range nodes {
		ids = append(ids, itoa(node))
	}
	if len(ids) == 1 {
		return "node " + ids[0]
	}
	return "nodes " + strings.Join(ids, ", ")
}
