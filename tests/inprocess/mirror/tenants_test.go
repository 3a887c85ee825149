package mirror

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/tenanttest"
)

var atMostAnHour = map[string]tenants.Bound{"retention.ms": {Max: time.Hour.Milliseconds()}}

// shop returns a tenant that owns the topic orders.
func shop(t tenants.Tenant) tenants.Tenant {
	t.Name, t.Prefix = "shop", "ord"
	return t
}

func (c *cluster) setTenant(t tenants.Tenant) {
	c.t.Helper()
	c.must(tenanttest.Set(c.ctx, c.producer, t))
}

// expectTenants waits until the cluster has exactly these tenants, which are in the order of their names.
func (c *cluster) expectTenants(want ...tenants.Tenant) {
	c.t.Helper()
	c.eventually(func() error {
		all, err := tenanttest.All(c.ctx, c.producer)
		c.must(err)
		var got []tenants.Tenant
		for _, name := range slices.Sorted(maps.Keys(all)) {
			got = append(got, all[name].Tenant)
			got[len(got)-1].Version = 0
		}
		return same(got, fmt.Sprint(want))
	})
}

func (c *cluster) setRetention(topic string, value time.Duration) error {
	answers, err := c.admin.AlterTopicConfigs(c.ctx,
		[]kadm.AlterConfig{{Name: "retention.ms", Value: new(fmt.Sprint(value.Milliseconds()))}}, topic)
	c.must(err)
	return answers[0].Err
}

func TestAMirrorCopiesTenantsAndAllThatTheirSourceHasAllowed(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		a.setUser("ann", "password")
		a.write("orders", "a")
		beyond := shop(tenants.Tenant{Admins: []string{"User:ann"}, Partitions: 1, Storage: 1, Bounds: atMostAnHour})
		b.expect("orders", "0:a")
		b.mirror("pause m")
		a.create("ord-later", 2)
		a.write("ord-later", "b")
		a.setTenant(beyond)
		b.mirror("resume m")
		b.expectTenants(beyond)
		b.expect("ord-later", "0:b")
		ann := b.Client(w.t, as("ann", "password"), kgo.ConsumeTopics("orders"))
		w.must(same(listed(w.poll(ann)), "0:a"))

		// Clients of the standby have none of the mirror's freedom.
		w.must(mentions(b.tryCreate("ord-own"), "POLICY_VIOLATION"))
		w.must(mentions(b.setRetention("orders", 2*time.Hour), "POLICY_VIOLATION"))
		detached := beyond
		detached.Members = []string{"User:bob"}
		w.must(mentions(tenanttest.Set(w.ctx, ann, detached), "change it at the source"))

		changed, pay := shop(tenants.Tenant{Partitions: 9}), tenants.Tenant{Name: "pay", Prefix: "pay"}
		a.setTenant(changed)
		b.expectTenants(changed)
		changed.Prefix = "orde"
		a.setTenant(changed)
		a.setTenant(pay)
		b.expectTenants(pay, changed)
		own := tenants.Tenant{Name: "pay", Prefix: "pay", Partitions: 5}
		b.setTenant(own)
		w.must(tenanttest.Remove(w.ctx, a.producer, "pay"))
		w.must(tenanttest.Remove(w.ctx, a.producer, "shop"))
		b.expectTenants(own)
	})
}

func TestACopiedTenantGetsNothingThatTheStandbyHasOfItsOwn(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 1)
		a.setTenant(shop(tenants.Tenant{Partitions: 5}))
		a.setTenant(tenants.Tenant{Name: "pay", Prefix: "pay"})
		b.create("ord-own", 1)
		b.create("pay-own", 1)
		b.mirror("add m orders --yes --from " + a.seeds())
		b.expectProblem("tenant shop is not copied", "own topic ord-own")
		b.expectTenants()

		b.setTenant(tenants.Tenant{Name: "own", Prefix: "ord-"})
		b.expectProblem("tenant shop with the prefix ord is not copied", "has own with ord-")
		w.must(tenanttest.Remove(w.ctx, b.producer, "own"))
		b.delete("ord-own")
		b.expectTenants(shop(tenants.Tenant{Partitions: 5}))
		b.mirror("status m --wait 1m")
	})
}

func TestWithoutACLsATenantIsCopiedWithoutItsMembers(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		b.mirror("add m --yes --without acls,users --from " + a.seeds())
		a.setTenant(shop(tenants.Tenant{Members: []string{"User:ann"}, Partitions: 5}))
		time.Sleep(10 * time.Second)
		b.expectTenants()
		b.mirror("add m --yes --without acls --from " + a.seeds())
		b.expectTenants(shop(tenants.Tenant{Partitions: 5}))
	})
}

func TestATenantStaysWithItsPromotedTopicsAndReturnsWithAReverse(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		before, pay := shop(tenants.Tenant{Members: []string{"User:ann"}}), tenants.Tenant{Name: "pay", Prefix: "pay"}
		a.setTenant(before)
		b.expectTenants(before)
		b.mirror("promote m orders --yes")
		a.setTenant(shop(tenants.Tenant{Bounds: atMostAnHour}))
		a.setTenant(pay)
		b.expectTenants(pay, before)

		b.mirror("promote m --yes")
		w.must(b.setRetention("orders", 2*time.Hour))
		w.must(tenanttest.Remove(w.ctx, b.producer, "pay"))
		output := a.mirror("reverse m --yes --credentials site --from " + b.seeds())
		w.must(mentions(output, "and so here too: tenant pay"))
		a.expectTenants(before)
		w.must(same(a.config("orders", "retention.ms"), "7200000"))
	})
}

func TestAMirrorIsHeldToTheLimitsOfTheStandbysOwnTenant(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 2)
		a.create("payments", 1)
		a.write("orders", "a")
		a.setTenant(shop(tenants.Tenant{}))
		b.setTenant(shop(tenants.Tenant{Partitions: 1}))
		b.mirror("add m --yes --from " + a.seeds())
		b.expectProblem("has 0 of its 1 partitions")
		b.setTenant(shop(tenants.Tenant{Bounds: atMostAnHour}))
		b.expectProblem("allows retention.ms at most 3600000")
		b.setTenant(shop(tenants.Tenant{Storage: 1}))
		b.expect("orders", "0:a")

		a.write("orders", "b")
		a.write("payments", "c")
		b.expectProblem("the tenant shop has used up its storage")
		b.expect("payments", "0:c")
		b.expect("orders", "0:a")
		b.setTenant(shop(tenants.Tenant{Storage: 1 << 20}))
		b.expect("orders", "0:a 1:b")
		b.mirror("status m --wait 1m")
	})
}

func TestOnlyAStandbyReadsFasterThanTheConsumeRateOfATenant(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.guardedPair()
		a.setUser("ann", "password")
		limited := shop(tenants.Tenant{Members: []string{"User:ann"}, ConsumeRate: 1})
		a.setTenant(limited)
		b.expectTenants(limited)
		b.setTenant(shop(tenants.Tenant{})) // The test reads the copy without a limit.
		a.write("orders", "a")
		b.expect("orders", "0:a")
		a.write("orders", "b", "c")
		b.expect("orders", "0:a 1:b 2:c")
		ann := a.Client(w.t, as("ann", "password"), kgo.ConsumeTopics("orders"), kgo.ClientID(request.MirrorClientID))
		w.must(same(listed(w.poll(ann)), "0:a"))
	})
}

func TestAStandbyThatIsOpenWithoutACLsCopiesNoTopicBeforeItsTenant(t *testing.T) {
	run(t, func(w *world) {
		open := func(n *testcluster.Node) {
			access := &n.Config.Access
			access.ACLs, access.OpenUnruled, access.SuperUsers = true, true, "User:ANONYMOUS"
		}
		a, b := w.start("a", 1, open), w.start("b", 1, open)
		a.create("orders", 1)
		a.write("orders", "a")
		a.setTenant(shop(tenants.Tenant{Partitions: 1}))
		b.create("ord-own", 1)
		b.mirror("add m --yes --from " + a.seeds())
		b.expectProblem("not copied until users and tenants can be")
		b.delete("ord-own")
		b.expect("orders", "0:a")

		a.kill()
		b.mirror("failover m --yes --as-is --no-fence")
		b.write("orders", "b")
		w.must(mentions(b.tryCreate("ord-own"), "POLICY_VIOLATION"))
	})
}
