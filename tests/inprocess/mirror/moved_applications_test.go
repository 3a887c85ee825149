package mirror

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// aclsOf lists the resources of a user's ACLs.
func (c *cluster) aclsOf(user string) (names []string) {
	described, err := c.admin.DescribeACLs(c.ctx, kadm.NewACLs().AnyResource().Operations().
		ResourcePatternType(kadm.ACLPatternAny).Allow("User:"+user).AllowHosts())
	c.must(err)
	for _, result := range described {
		for _, rule := range result.Described {
			names = append(names, rule.Name)
		}
	}
	slices.Sort(names)
	return names
}

func TestRevocationsDoNotLockOutAnApplicationThatHasMoved(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		a.commit("checkout", "orders", 0)
		a.commit("refunds", "payments", 0)
		prefixed := kadm.NewACLs().Topics("ord").Allow("User:ann").AllowHosts("*").Operations(kadm.OpWrite).
			ResourcePatternType(kadm.ACLPatternPrefixed)
		_, err := a.admin.CreateACLs(w.ctx, prefixed)
		w.must(err)
		all := []*kadm.ACLBuilder{prefixed, a.allow("ann", kadm.NewACLs().TransactionalIDs("shop"), kadm.OpWrite)}
		for _, group := range []string{"checkout", "refunds", "unused"} {
			all = append(all, a.allow("ann", kadm.NewACLs().Groups(group), kadm.OpRead))
		}
		all = append(all, a.allow("eve", kadm.NewACLs().Topics("payments"), kadm.OpWrite),
			a.allow("eve", kadm.NewACLs().TransactionalIDs("pay"), kadm.OpWrite))
		b.mirror("promote m orders --yes")
		w.must(same(b.aclsOf("eve"), "[pay payments]"))
		for _, rule := range all {
			a.revoke(rule)
		}
		time.Sleep(10 * time.Second)
		w.must(same([][]string{b.aclsOf("ann"), b.aclsOf("eve")}, "[[checkout ord shop unused] []]"))
		w.must(mentions(b.status().Notes, "Only this cluster has the ACLs"))
	})
}

const isolation = "share.isolation.level"

// setIsolation sets that config of a group, or deletes it if level is nil.
func (c *cluster) setIsolation(group string, level *string) {
	c.t.Helper()
	config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: isolation, Value: level}
	if level == nil {
		config.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	response, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
	}}}).RequestWith(c.ctx, c.producer)
	c.must(err)
	c.must(same(response.Resources[0].ErrorCode, "0"))
}

func (c *cluster) isolationOf(group string) string {
	response, err := (&kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group, ConfigNames: []string{isolation},
	}}}).RequestWith(c.ctx, c.producer)
	c.must(err)
	config := response.Resources[0].Configs[0]
	return fmt.Sprint(*config.Value, " set:", config.Source == kmsg.ConfigSourceGroupConfig)
}

func TestTheConfigsOfGroupsFollowThereAndBack(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		expect := func(c *cluster, group, want string) {
			t.Helper()
			w.eventually(func() error { return same(c.isolationOf(group), want) })
		}
		committed, uncommitted := new("read_committed"), new("read_uncommitted")
		b.setIsolation("own", uncommitted)
		for _, group := range []string{"workers", "own", "dropped"} {
			a.setIsolation(group, committed)
		}
		expect(b, "dropped", "read_committed set:true")
		a.setIsolation("dropped", nil)
		expect(b, "dropped", "read_uncommitted set:false")
		expect(b, "own", "read_uncommitted set:true")
		w.must(mentions(b.status().Notes, "keep configs that were set here: own"))

		a.setIsolation("last", committed)
		b.mirror("promote m --yes")
		w.must(same(b.isolationOf("last"), "read_committed set:true"))
		b.setIsolation("workers", uncommitted)
		a.mirror("reverse m --yes --from " + b.seeds())
		expect(a, "workers", "read_uncommitted set:true")
	})
}

func TestAMirrorThatMayNotDescribeGroupConfigsSaysSoAndIsPromoted(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		_, err := a.admin.CreateACLs(w.ctx, kadm.NewACLs().Clusters().Deny("User:mirror").DenyHosts("*").
			Operations(kadm.OpDescribeConfigs).ResourcePatternType(kadm.ACLPatternLiteral))
		w.must(err)
		w.eventually(func() error { return mentions(b.status().Notes, "configs of groups are not copied") })
		w.must(mentions(b.mirror("promote m --yes"), "lacks DescribeConfigs"))
	})
}

func TestADenyStaysWithTheAllowOfAnApplicationThatHasMoved(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		allowed := a.allow("bob", kadm.NewACLs().Topics("*"), kadm.OpRead)
		denied := kadm.NewACLs().Topics("payments").Deny("User:bob").DenyHosts("*").Operations(kadm.OpRead).
			ResourcePatternType(kadm.ACLPatternLiteral)
		_, err := a.admin.CreateACLs(w.ctx, denied)
		w.must(err)
		b.mirror("promote m orders --yes")
		a.revoke(allowed)
		a.revoke(denied)
		b.expectProblem("DENY User:bob", "restricts a revoked ACL that stays")
	})
}
