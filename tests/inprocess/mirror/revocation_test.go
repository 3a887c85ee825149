package mirror

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// guardedPair returns a source with the topics orders and payments, and its standby. Each may mirror the other.
func (w *world) guardedPair() (a, b *cluster) {
	file := filepath.Join(w.t.TempDir(), "credentials.toml")
	w.writeCredentials(file, "?-1", secret)
	a, b = w.startGuarded("a", file), w.startGuarded("b", file)
	a.create("orders", 1)
	a.create("payments", 1)
	a.setUser("mirror", secret)
	a.allow("mirror", kadm.NewACLs().Topics("*").Groups("*").Clusters(), kadm.OpAll)
	b.follow(a, "--credentials site")
	return a, b
}

func (c *cluster) revoke(rule *kadm.ACLBuilder) {
	c.t.Helper()
	deleted, err := c.admin.DeleteACLs(c.ctx, rule)
	c.must(err)
	c.must(same(len(deleted[0].Deleted), "1"))
}

func (c *cluster) deleteUser(name string) {
	c.t.Helper()
	altered, err := c.admin.AlterUserSCRAMs(c.ctx, []kadm.DeleteSCRAM{{User: name, Mechanism: kadm.ScramSha256}}, nil)
	c.must(err)
	c.must(altered.Error())
}

// expectAccess waits until the users and the ACLs on orders are listed as want, without those of the harness.
func (c *cluster) expectAccess(want string) {
	c.t.Helper()
	c.eventually(func() error {
		var all []string
		users, err := c.admin.DescribeUserSCRAMs(c.ctx)
		c.must(err)
		for name := range users {
			if name != "mirror" && !strings.HasPrefix(name, "root-") {
				all = append(all, name)
			}
		}
		described, err := c.admin.DescribeACLs(c.ctx, kadm.NewACLs().Topics("orders").Operations(kadm.OpRead).
			ResourcePatternType(kadm.ACLPatternLiteral).Allow().AllowHosts().Deny().DenyHosts())
		c.must(err)
		for _, result := range described {
			for _, rule := range result.Described {
				all = append(all, fmt.Sprint(rule.Permission, "/", rule.Principal))
			}
		}
		slices.Sort(all)
		return same(strings.Join(all, " "), want)
	})
}

func TestReverseRevokesWhatWasRevokedSinceTheSwitch(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		a.setUser("ann", "password")
		rule := a.allow("ann", kadm.NewACLs().Topics("orders"), kadm.OpRead)
		b.expectAccess("ALLOW/User:ann ann")
		b.mirror("failover m --yes --as-is --no-fence")
		time.Sleep(5 * time.Second)
		b.deleteUser("ann")
		b.deleteUser("root-a")
		b.revoke(rule)
		a.setUser("bob", "password")
		a.allow("bob", kadm.NewACLs().Topics("orders"), kadm.OpRead)

		output := a.mirror("reverse m --yes --credentials site --from " + b.seeds())
		w.must(mentions(output, "and so here too: the ACL", "user ann.", "user bob, user root-a."))
		a.expectAccess("ALLOW/User:bob bob")
		w.must(a.client().Ping(w.ctx)) // The administrator can still log in.
	})
}

func TestAccessIsCopiedInOneDirectionOnly(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		b.mirror("promote m orders --yes")
		reverse := "reverse m orders --yes --credentials site --from " + b.seeds()
		a.refuses(reverse, "follows this cluster with topic payments", "--without acls,users")
		a.mirror(reverse + " --without acls,users")
		b.mirror("add m --yes --max-lag 1m --credentials site --from " + a.seeds())
		b.mirror("promote m --yes")
		a.mirror("reverse m --yes --without= --from " + b.seeds())
		b.setUser("ann", "password")
		a.expectAccess("ann")
	})
}

func TestTheSourceCannotLiftADenyOfAPromotedTopic(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		a.allow("ann", kadm.NewACLs().Topics("*"), kadm.OpRead)
		deny := kadm.NewACLs().Topics("orders").Deny("User:ann").DenyHosts("*").Operations(kadm.OpRead).
			ResourcePatternType(kadm.ACLPatternLiteral)
		_, err := a.admin.CreateACLs(w.ctx, deny)
		w.must(err)
		b.expectAccess("DENY/User:ann")
		b.mirror("promote m orders --yes")
		a.revoke(deny)
		a.setUser("later", "password") // Users are copied after ACLs.
		b.expectAccess("DENY/User:ann later")
		time.Sleep(10 * time.Second)
		b.expectAccess("DENY/User:ann later")
	})
}

func TestReverseRevokesACLsWithoutUsersToo(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		rule := a.allow("ann", kadm.NewACLs().Topics("orders"), kadm.OpRead)
		b.mirror("promote m --yes")
		b.revoke(rule)
		b.setUser("bob", "password")
		a.mirror("reverse m --yes --without users --credentials site --from " + b.seeds())
		a.expectAccess("")
	})
}

func TestAMirrorThatFollowsAgainAfterADrillRemovesWhatTheSourceHasDeleted(t *testing.T) {
	for name, test := range map[string]struct{ topics, want string }{
		"all topics":      {"", ""},
		"one topic stays": {"payments", "ALLOW/User:ann ann"},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.guardedPair()
				a.setUser("ann", "password")
				rule := a.allow("ann", kadm.NewACLs().Topics("orders"), kadm.OpRead)
				b.expectAccess("ALLOW/User:ann ann")
				b.mirror("failover m --yes --as-is --no-fence")
				a.deleteUser("ann")
				a.revoke(rule)
				b.follow(a, test.topics, "--credentials site")
				time.Sleep(10 * time.Second)
				b.expectAccess(test.want)
			})
		})
	}
}
