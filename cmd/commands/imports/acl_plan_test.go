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

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/chroniktest"
)

// aclsOf parses ACLs for reading topics: +name allows, -name denies, and name* is a prefix.
func aclsOf(text string) (all []rules.ACL) {
	for word := range strings.FieldsSeq(text) {
		one := rules.ACL{
			Kind: kmsg.ACLResourceTypeTopic, Name: word[1:], Pattern: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:ann", Host: "*", Operation: kmsg.ACLOperationRead, Effect: kmsg.ACLPermissionTypeAllow,
		}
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

func (m move) hasACLs(want []rules.ACL) {
	m.Helper()
	got, err := m.to.permissions(m.to.ctx)
	m.to.must(err)
	m.equal(describeACLs(got), fmt.Sprint(describeACLs(want)))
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
	m.equal(plan.Remove, "[]")
	m.equal(plan.Revoked, fmt.Sprint(all[1:]))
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

// Without any ACL, an authorizer admits only super users, unless it admits everybody.
func TestAnOpenClusterTakesNothingThatAnAuthorizerCloses(t *testing.T) {
	for _, isOpen := range []bool{false, true} {
		testMove(t, func(m move) {
			m.from.create("a")
			m.from.put("a", 0, "k=1")
			m.to.broker = chroniktest.Start(m.T)
			m.to.cluster = clusterOf(m.T, m.to.broker)
			var command Command
			if !isOpen {
				m.imports(command, "--without acls")
				command.Without = []string{"acls"}
			}
			m.imports(command)
			m.equal(m.to.records("a"), "0:k=1")
		}, func(c *config.Config) { c.Access.OpenUnruled = isOpen })
	}
}
