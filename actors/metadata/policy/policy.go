package policy

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
)

// Policy is what all nodes of a cluster apply. It is immutable.
type Policy struct {
	Version int                   `json:"version"`
	Nodes   map[int32]Declaration `json:"nodes"`
	// Values has the values that files have given. A setting without an entry has its default.
	Values map[string]string `json:"values,omitempty"`
	// Set has the values that a command has given, which take precedence. Those of dynamic broker configs are
	// not here but among the dynamic configs of all brokers, where Kafka's tools find them.
	Set map[string]string `json:"set,omitempty"`
	// Dropped has the values that were lost with the last line that named them. They return with that line, so
	// that one start without a file changes nothing for good.
	Dropped map[string]string `json:"dropped,omitempty"`
	// Required has the features that all nodes have had, and that some node still has.
	Required []Feature `json:"required,omitempty"`
	// Peers is the number of nodes from which the replication defaults start. It never rises, because a longer
	// [[peers]] may list nodes that never join.
	Peers int `json:"peers,omitempty"`
}

// Found returns the first policy of a cluster. A node that has run before has applied its own defaults, so
// they count like values that it names: an upgrade neither deletes nor allows more than any node did.
func Found(nodes map[int32]Declaration) *Policy {
	p := &Policy{Version: version, Nodes: map[int32]Declaration{}, Values: map[string]string{}}
	for id, d := range nodes {
		p.Nodes[id], p.Peers = d.after(Declaration{}), max(p.Peers, d.Peers)
	}
	applied, keys := &Policy{Nodes: map[int32]Declaration{}}, p.namedKeys()
	for id, d := range nodes {
		d.Values = cloned(d.Values)
		for _, key := range keys {
			if _, named := d.Values[key]; !named && !d.New && !d.Partial && d.concerns(key) {
				d.Values[key] = p.defaultOf(key)
			}
		}
		applied.Nodes[id] = d
	}
	for _, key := range keys {
		votes := applied.votes(key)
		p.Values[key] = votes.resolve(ruleOf(key), votes.mostCommon())
	}
	most := func(having, all int) bool { return 2*having > all }
	if p.Required = p.shared(most); !slices.ContainsFunc(p.Required, isListener) {
		// A node that was started without its file must not outvote the listeners that an operator has named.
		maps.DeleteFunc(applied.Nodes, func(_ int32, d Declaration) bool { return d.DefaultListener })
		named := slices.DeleteFunc(applied.shared(most), func(f Feature) bool { return f.Listener == "" })
		p.Required = sorted(append(p.Required, named...))
	}
	return p
}

// With returns the policy after a node has started with a declaration.
func (p *Policy) With(node int32, d Declaration) *Policy {
	next, earlier := p.clone(), p.Nodes[node]
	next.Nodes[node] = d.after(earlier)
	for _, key := range slices.Concat(p.namedKeys(), next.namedKeys()) {
		if value, has := p.nextValue(next, node, key); has {
			next.Values[key] = value
		} else {
			delete(next.Values, key)
		}
		files := next.votes(key)
		if value, had := p.Values[key]; files.support(ruleOf(key), next.Values[key]) {
			delete(next.Dropped, key)
		} else if len(files) == 0 && had && value != next.Values[key] {
			next.Dropped[key] = value
		}
	}
	changed := !slices.Equal(d.Features, earlier.Features) || d.DefaultListener != earlier.DefaultListener
	if changed && p.Knows(node) {
		next.updateRequired()
	}
	longest := 0
	for _, other := range next.Nodes {
		longest = max(longest, other.Peers)
	}
	next.Peers = min(next.Peers, longest)
	return next
}

// updateRequired adds the features that all nodes have, and drops those that none has. It does nothing while
// a node runs without its file, which must not take the last protected listener away.
func (p *Policy) updateRequired() {
	if p.count(p.closesDefaultListener) > 0 {
		return
	}
	kept := slices.DeleteFunc(slices.Clone(p.Required), func(f Feature) bool {
		return p.count(func(d Declaration) bool { return d.has(f) }) == 0
	})
	p.Required = sorted(append(kept, p.shared(func(having, all int) bool { return having == all })...))
}

// nextValue returns the entry of Values after a node's declaration has turned p into next.
//
//	the node's file                                     the value becomes
//	says what it said before                            what it was
//	was the last one to name the setting, and drops it  the default, unless that guards less
//	names it, and all other files do too                the strictest of the files
//	names it, and the value has come from the files     the strictest of the files
//	drops it; see votes.recovers                        the same
//	any other change, and every new node                the strictest of the files and of what it was
func (p *Policy) nextValue(next *Policy, node int32, key string) (value string, has bool) {
	r, before, now := ruleOf(key), p.votes(key), next.votes(key)
	current, stored := p.Values[key]
	if !stored {
		current = p.defaultOf(key)
	}
	_, names := now[node]
	former, dropped := p.Dropped[key]
	if planted.DefaultsReplacePolicy && !names {
		return "", false
	}
	switch concerned := func(d Declaration) bool { return d.concerns(key) }; {
	case maps.Equal(before, now):
		return current, stored
	case len(now) == 0 && !r.guards:
		return "", false
	case len(now) == 0:
		value = r.stricter(current, p.defaultOf(key))
		return value, value != p.defaultOf(key)
	case p.count(concerned) == 0, r.under != "" && p.value(r.under) == "false": // It has had no effect so far.
		return now.resolve(r, current), true
	case p.Knows(node) && names && (len(now) == next.count(concerned) || dropped && now[node] == former),
		p.Knows(node) && (names || now.recovers(r, next.count(concerned)-1)) && before.support(r, current):
		return now.resolve(r, current), true
	case r.stricter == nil, r.grows && magnitude(now.resolve(r, current)) > int64(len(next.Nodes)):
		return current, stored
	}
	value = r.stricter(current, now.resolve(r, current))
	return value, stored || value == now.resolve(r, current) || value != current
}

// without returns the policy without the nodes that have left. A value that only they named stays in effect.
func (p *Policy) without(left func(node int32) bool) *Policy {
	next := p.clone()
	maps.DeleteFunc(next.Nodes, func(id int32, _ Declaration) bool { return left(id) })
	if len(next.Nodes) == len(p.Nodes) || len(next.Nodes) == 0 {
		return next
	}
	for _, key := range next.namedKeys() {
		r, now := ruleOf(key), next.votes(key)
		if now.recovers(r, len(next.Nodes)) && p.votes(key).support(r, p.Values[key]) {
			next.Values[key] = now.resolve(r, p.Values[key])
		}
	}
	next.updateRequired()
	return next
}

// Knows reports whether a node has a declaration in the policy.
func (p *Policy) Knows(node int32) bool {
	_, known := p.Nodes[node]
	return known
}

// given returns the value that a command or the files have given a setting.
func (p *Policy) given(key string) (value string, has bool) {
	if value, has = p.Set[key]; !has {
		value, has = p.Values[key]
	}
	return value, has
}

func (p *Policy) value(key string) string {
	if value, has := p.given(key); has {
		return value
	}
	return p.defaultOf(key)
}

func (p *Policy) defaultOf(stored string) string {
	key, _ := splitKey(stored)
	if rules[key].grows {
		return p.replicationDefault(key, max(p.Peers, len(p.Nodes)))
	}
	return defaults.Get(key)
}

// namedKeys returns the keys that some node names, sorted. It leaves out those of a newer version.
func (p *Policy) namedKeys() []string {
	named := map[string]bool{}
	for _, d := range p.Nodes {
		for stored := range d.Values {
			key, _ := splitKey(stored)
			if _, known := rules[key]; known {
				named[stored] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(named))
}

func (p *Policy) count(matches func(Declaration) bool) (nodes int) {
	for _, d := range p.Nodes {
		if matches(d) {
			nodes++
		}
	}
	return nodes
}

func (p *Policy) clone() *Policy {
	next := *p
	next.Nodes, next.Values, next.Set = cloned(p.Nodes), cloned(p.Values), cloned(p.Set)
	next.Dropped = cloned(p.Dropped)
	return &next
}

// cloned is like maps.Clone, but never returns nil.
func cloned[K comparable, V any](m map[K]V) map[K]V {
	next := make(map[K]V, len(m))
	maps.Copy(next, m)
	return next
}

// votes has the values that files give one setting, by node.
type votes map[int32]string

// votes leaves out the nodes whose files turn off the switch that the setting depends on, if others remain.
// Otherwise the first node with ACLs would lose its super users to the nodes that have no ACLs yet.
func (p *Policy) votes(key string) votes {
	all, active := votes{}, votes{}
	for id, d := range p.Nodes {
		if value, named := d.Values[key]; named {
			if all[id] = value; d.Values[ruleOf(key).under] != "false" {
				active[id] = value
			}
		}
	}
	if len(active) > 0 {
		return active
	}
	return all
}

// distinct returns the values, sorted.
func (v votes) distinct() []string { return slices.Compact(slices.Sorted(maps.Values(v))) }

// resolve returns the strictest of at least one vote. If the votes differ and have no order, it returns
// undecided.
func (v votes) resolve(r rule, undecided string) string {
	values := v.distinct()
	if len(values) > 1 && r.stricter == nil {
		return undecided
	}
	strictest := values[0]
	for _, value := range values[1:] {
		strictest = r.stricter(strictest, value)
	}
	return strictest
}

// support reports whether a value follows from the votes, and so is not merely inherited.
func (v votes) support(r rule, value string) bool {
	if r.stricter == nil {
		return len(v.nodesWith(value)) > 0
	}
	return len(v) > 0 && v.resolve(r, value) == value
}

// recovers reports whether the votes of the other nodes decide again when a stricter vote is gone. That
// undoes a mistake such as a misspelled super user, for which all other nodes have to agree. It never applies
// where a lost file would delete records or turn a protection off.
func (v votes) recovers(r rule, others int) bool {
	if r.separator != "" && r.stricter != nil {
		return len(v) >= others && len(v.distinct()) == 1
	}
	return !r.guards
}

func (v votes) mostCommon() string {
	return slices.MaxFunc(v.distinct(), func(a, b string) int {
		return len(v.nodesWith(a)) - len(v.nodesWith(b))
	})
}

func (v votes) nodesWith(value string) []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(node int32) bool { return v[node] != value })
}
