//test:race

package imports

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// aclsOf parses ACLs for reading topics: +name allows, -name denies, and name* is a prefix.
func aclsOf(text string) (all []permission) {
	for word := range strings.FieldsSeq(text) {
		one := permission{kmsg.ACLResourceTypeTopic, word[1:], kmsg.ACLResourcePatternTypeLiteral, "User:ann", "*",
			kmsg.ACLOperationRead, kmsg.ACLPermissionTypeAllow}
		if word[0] == '-' {
			one.Effect = kmsg.ACLPermissionTypeDeny
		}
		if prefix, found := strings.CutSuffix(one.Name, "*"); found && prefix != "" {
			one.Name, one.Pattern = prefix, kmsg.ACLResourcePatternTypePrefixed
		}
		all = append(all, one)
	}
	return all
}

func (m move) hasACLs(want []permission) {
	m.Helper()
	got, err := m.to.permissions(m.to.ctx)
	m.to.must(err)
	m.equal(describeACLs(got), fmt.Sprint(describeACLs(want)))
}

func TestWhichACLsGoWithTheSelectedTopics(t *testing.T) {
	for _, test := range []struct{ topics, except, source, want string }{
		{"", "", "+* -secret* +team* +later", "+* -secret* +team* +later"},
		{"orders", "", "+* -secret* +team*", "+* -secret*"},
		{"orders", "", "+ord +ord* +orders-* -ordinals -secret*", "+ord* -ordinals"},
		{"a-*", "", "+a-later +a-b* +a* +b*", "+a-later +a-b* +a*"},
		{"", "test* x", "+test-1 +test-* +te* -test-2 +x +x*", "+te* -test-2 +x*"},
		{"_schemas", "", "+/subjects/a +/subjects/b* +a", "+/subjects/a +/subjects/b*"},
		{"", "_schemas", "+/subjects/a +a", "+a"},
		{"", "", "+foreign -foreign", "-foreign"},
	} {
		r := &run{
			command:       &Command{Topics: strings.Fields(test.topics), Except: strings.Fields(test.except)},
			foreignTopics: map[string]bool{"foreign": true},
		}
		move{T: t}.equal(r.compareACLs(aclsOf(test.source), nil).add, fmt.Sprint(aclsOf(test.want)))
	}
}

func TestRevokedACLsAreRemovedIfAnImportCreatedThem(t *testing.T) {
	testMove(t, func(m move) {
		ctx, others := m.to.ctx, aclsOf("+group* -txn +kafka-cluster")
		others[0].Kind, others[1].Kind = kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId
		others[2].Kind = kmsg.ACLResourceTypeCluster
		m.from.create("a")
		m.from.must(m.from.createACLs(ctx, aclsOf("+* -secret* +later +both* -both-x")), m.to.createACLs(ctx, aclsOf("+own +both*")))
		m.begin(Command{})
		m.hasACLs(aclsOf("+own +both* -secret* -both-x"))
		m.from.must(m.from.createACLs(ctx, others))
		m.imports(Command{})
		m.hasACLs(append(aclsOf("+own +* -secret* +later +both* -both-x"), others...))

		m.from.must(m.from.revoke(ctx, append(aclsOf("+* -secret* +later +both* -both-x"), others...)))
		m.contains(m.imports(Command{}, "revoked", "PREFIXED TOPIC both"), `TOPIC own": it stays`)
		m.hasACLs(aclsOf("+own +both* -both-x"))
		m.to.must(m.to.revoke(ctx, aclsOf("+both*")), m.to.createACLs(ctx, aclsOf("+later")))
		m.imports(Command{})
		m.hasACLs(aclsOf("+own +later"))
	})
}

func TestEveryKindOfACLSurvivesInTheState(t *testing.T) {
	for kind := kmsg.ACLResourceTypeTopic; kind <= kmsg.ACLResourceTypeUser; kind++ {
		for operation := kmsg.ACLOperationAll; operation <= 16; operation++ {
			got, want := stateKey{}, stateKey{ACL: aclsOf("-a*")[0]}
			want.ACL.Kind, want.ACL.Operation = kind, operation
			record, err := encodeState(want, nil)
			if err != nil || json.Unmarshal(record.Key, &got) != nil || got != want {
				t.Errorf("got %v, %v from %s, want %v", got, err, record.Key, want)
			}
		}
	}
}

func TestARevokedReaderGetsNoNewRecords(t *testing.T) {
	testMove(t, func(m move) {
		ctx := m.to.ctx
		m.from.create("a")
		m.from.must(m.from.createACLs(ctx, aclsOf("+a +team-x")))
		m.imports(Command{})
		m.from.must(m.from.revoke(ctx, aclsOf("+a +team-x")), m.from.createACLs(ctx, aclsOf("+team*")))
		m.begin(Command{})
		m.hasACLs(aclsOf("+team-x")) // It stays until the ACL that replaces it is added.
		m.imports(Command{})
		m.hasACLs(aclsOf("+team*"))
	})
}

func TestARevokedACLThatAnotherSourceHasIsNotRemoved(t *testing.T) {
	r, m, all := &run{command: &Command{}, state: state{}}, move{T: t}, aclsOf("+* -secret*")
	r.state[stateKey{Source: "first", ACL: all[1]}] = &stateValue{Created: true}
	r.state[stateKey{Source: "second", ACL: all[1]}] = &stateValue{}
	r.state[stateKey{Source: "second", ACL: all[0]}] = &stateValue{Created: true}
	r.sourceID = "first"
	plan := r.compareACLs(nil, all)
	m.equal(plan.remove, "[]")
	m.equal(plan.revoked, fmt.Sprint(all[1:]))
}

// With access.open_unruled, everybody may use a topic that has no ACL.
func TestAnInterruptionLeavesNoTopicWithoutACLs(t *testing.T) {
	testMove(t, func(m move) {
		ctx := m.to.ctx
		m.from.must(m.from.createACLs(ctx, aclsOf("+team-x")))
		m.imports(Command{})
		m.from.must(m.from.revoke(ctx, aclsOf("+team-x")), m.from.createACLs(ctx, aclsOf("+team*")))
		r, versions := m.begin(Command{}), kversion.Stable()
		versions.SetMaxKeyVersion(kmsg.CreateACLs.Int16(), -1)
		r.to = newCluster(m.to.broker.Client(m.T, kgo.MaxVersions(versions)), "the new cluster")
		m.contains(fmt.Sprint(r.syncACLs(ctx)), "the new cluster, ACLs")
		m.hasACLs(aclsOf("+team-x"))
	})
}

func TestNoALLOWIsCopiedWithoutItsUnusableDENY(t *testing.T) {
	r, m, all := &run{command: &Command{}}, move{T: t}, aclsOf("-team-x +mail +team* +other -team-y")
	all[0].Principal, all[1].Host, all[3].Host = "Role:temps", "app.example", "10.0.0.0/8"
	plan := r.compareACLs(all, nil)
	m.equal(plan.add, fmt.Sprint(all[3:]))
	for _, one := range all[:3] {
		m.contains(fmt.Sprint(plan.problems()), one.String())
	}
}

// The source replaces a DENY for a user by a DENY that only its own authorizer understands.
func TestADENYStaysIfItsReplacementIsUnusable(t *testing.T) {
	r, m := &run{command: &Command{}, state: state{}}, move{T: t}
	here, there := aclsOf("+* -secret-x -mail"), aclsOf("+* -secret*")
	there[1].Principal = "Role:temps"
	for _, one := range here {
		r.state[r.aclKey(one)] = &stateValue{Created: true}
	}
	plan := r.compareACLs(there, here)
	m.equal(plan.remove, fmt.Sprint(here[2:]))
	m.contains(fmt.Sprint(plan.problems()), here[1].String())
}
