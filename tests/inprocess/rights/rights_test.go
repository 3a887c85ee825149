//test:race

package rights

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// row is one use of an API.
type row struct {
	key         kmsg.Key
	needs       string
	changes     bool // something that an administrator sees
	change      change
	first, last int16
	answer      protocol.Code // of a client that may do it
	hidden      string        // a resource that is missing in answers to clients without a right on it
}

func reads(key kmsg.Key, needs string, c change) row {
	return row{key: key, needs: needs, change: c, last: 99}
}

func changes(key kmsg.Key, needs string, c change) row {
	return row{key: key, needs: needs, change: c, last: 99, changes: true}
}

func (r row) from(version int16) row         { r.first = version; return r }
func (r row) until(version int16) row        { r.last = version; return r }
func (r row) answers(code protocol.Code) row { r.answer = code; return r }
func (r row) hides(resource string) row      { r.hidden = resource; return r }

// TestClientsNeedExactlyTheRightsThatKafkaDocuments asks for everything in each version that the node offers.
func TestClientsNeedExactlyTheRightsThatKafkaDocuments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.allow("", everything(), nil)
		offered := (&scene{node: n}).does(kmsg.ApiVersions, 3, software).(*kmsg.ApiVersionsResponse)
		for _, api := range offered.ApiKeys {
			for version := api.MinVersion; version <= api.MaxVersion; version++ {
				if protocol.Supports(api.ApiKey, version) { // else it is only said to be there
					n.check(kmsg.Key(api.ApiKey), version)
				}
			}
		}
	})
}

// check asks for all uses of an API.
func (n *node) check(key kmsg.Key, version int16) {
	found := false
	for _, one := range table {
		if one.key == key && one.first <= version && version <= one.last {
			found = true
			n.checkRow(one, version)
		}
	}
	if !found {
		n.t.Errorf("%s %d has no line in table_test.go: which permissions does it need?", key.Name(), version)
	}
}

func (n *node) checkRow(one row, version int16) {
	needs := needsOf(n.t, one.needs)
	for i, rights := range choices(needs) {
		s := n.scene()
		request := s.request(one.key, version)
		if one.change != nil {
			one.change(s, request)
		}
		trial := &trial{s, one, request, s.look()}
		if i == 0 {
			for _, missing := range needs {
				n.allow(s.prefix, everything(), missing)
				trial.refused(missing)
			}
		}
		n.allow(s.prefix, rights, nil)
		trial.passes(rights)
	}
}

// trial is a request in a scene, again and again until it passes.
type trial struct {
	*scene
	row
	request kmsg.Request
	before  []string
}

func (t *trial) wrong(who, format string, args ...any) {
	t.t.Helper()
	t.t.Errorf("%s %d %s: %s", t.key.Name(), t.request.GetVersion(), who, fmt.Sprintf(format, args...))
}

// refused asks without a right.
func (t *trial) refused(missing clause) {
	t.t.Helper()
	who, want, answer := "without "+missing.String(), missing.refusal(), t.ask(t.request)
	t.checkNoForeignName(answer)
	if t.hides(missing) {
		if want = ""; t.names(answer, missing) {
			t.wrong(who, "the answer has what the client may not see: %s", shown(answer))
		}
	}
	if got := codes(answer); got != want {
		t.wrong(who, "got %q, want %q: %s", got, want, shown(answer))
	}
	if difference := t.difference(); difference != "" {
		t.wrong(who, "something has changed: %s", difference)
	}
}

// passes asks with these rights and no others.
func (t *trial) passes(rights []right) {
	t.t.Helper()
	who, want, answer := fmt.Sprintf("with %v only", rights), "", t.ask(t.request)
	t.checkNoForeignName(answer)
	if t.answer != protocol.None {
		want = t.answer.String()
	}
	if got := codes(answer); got != want {
		t.wrong(who, "got %q, want %q: %s", got, want, shown(answer))
	}
	for _, need := range needsOf(t.t, t.needs) {
		if t.hides(need) && !t.names(answer, need) {
			t.wrong(who, "the answer lacks what the client may see: %s", shown(answer))
		}
	}
	synctest.Wait()
	if difference := t.difference(); (difference != "") != t.changes {
		t.wrong(who, "got the change %q, want one: %v", difference, t.changes)
	}
}

func (t *trial) hides(c clause) bool {
	on, _ := kmsg.ParseACLResourceType(t.hidden) // "" is none
	return on == c[len(c)-1].on
}

// names reports whether an answer has the resource of the scene that a right is about.
func (t *trial) names(answer kmsg.Response, c clause) bool {
	name := map[kmsg.ACLResourceType]string{
		kmsg.ACLResourceTypeGroup: t.group, kmsg.ACLResourceTypeTransactionalId: t.transaction,
	}[c[len(c)-1].on]
	if name != "" {
		return strings.Contains(shown(answer), name)
	}
	id, _ := json.Marshal(t.id) // an array can be written
	return strings.Contains(shown(answer), t.topic) || strings.Contains(shown(answer), string(id))
}

// difference returns what an administrator sees now and did not see before.
func (t *trial) difference() string {
	for i, now := range t.look() {
		if now != t.before[i] {
			return views[i].key.Name() + " " + apart(t.before[i], now) + " -> " + apart(now, t.before[i])
		}
	}
	return ""
}

// apart returns the part of a text that another one does not have.
func apart(text, other string) string {
	from, behind := 0, 0
	for from < min(len(text), len(other)) && text[from] == other[from] {
		from++
	}
	for behind < min(len(text), len(other))-from && text[len(text)-1-behind] == other[len(other)-1-behind] {
		behind++
	}
	return text[from : len(text)-behind]
}

func shown(answer kmsg.Response) string {
	text, err := json.Marshal(answer)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
