package restore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/tenanttest"
)

var atMostAnHour = map[string]tenants.Bound{retention: {Max: time.Hour.Milliseconds()}}

func (c *cluster) setTenant(t tenants.Tenant) {
	must(tenanttest.Set(c.ctx, c.client, t))
	time.Sleep(propagation)
}

func (c *cluster) expectTenant(want tenants.Tenant, topics int) {
	time.Sleep(propagation)
	all, err := tenanttest.All(c.ctx, c.client)
	must(err)
	if got := all[want.Name]; got.Digest() != want.Digest() || got.Usage.Topics != topics {
		failf("got %v with %d topics, want %v with %d", got.Tenant, got.Usage.Topics, want, topics)
	}
}

func (c *cluster) refusesForPolicy(restore *backup.Restore, reason string) {
	if text := fmt.Sprint(c.run(restore, nil)); !strings.Contains(text, "POLICY_VIOLATION") ||
		!strings.Contains(text, reason) {
		failf("got %s, want POLICY_VIOLATION with %q", text, reason)
	}
}

func TestARestoreBringsBackATenantThatWasBeyondItsLimits(t *testing.T) {
	shop := tenants.Tenant{
		Name: "shop", Prefix: "ord", Members: []string{"User:ann"}, Partitions: 1, Storage: 1, Bounds: atMostAnHour,
	}
	for _, rehearse := range []bool{false, true} {
		withSwitchover(t, fmt.Sprint("rehearse ", rehearse), 1, func(s *switchover, old *cluster) {
			old.createMoved(nil)
			_, err := old.admin.CreateTopic(s.ctx, 2, -1, nil, "dlq.orders")
			must(err)
			old.send("a0 a1")
			old.setTenant(shop)
			must(old.run(&backup.Backup{}, nil))
			old.stop()

			target := s.startCluster(1)
			restore := &backup.Restore{From: mountPoint, TakeOver: !rehearse, Rehearse: rehearse, Yes: true}
			target.setTenant(tenants.Tenant{Name: "other", Prefix: "o"})
			target.refusesForPolicy(restore, "this cluster has other with o")
			must(tenanttest.Remove(s.ctx, target.client, "other"))

			s.bucket.setFault(fault{percent: 100, kind: vfs.OpRead, folder: chunkFolder})
			if err := target.run(restore, nil); !isInjected(err) {
				failf("got %v, want the injected fault", err)
			}
			s.bucket.setFault(fault{})
			target.expectTenant(shop, 2)
			_, err = target.admin.DeleteTopic(s.ctx, "dlq.orders") // The next attempt has to create it again.
			must(err, target.run(restore, nil))
			target.expectTenant(shop, 2)
			s.current.Store(target)
			s.expect(s.consumer(), "a0 a1")
		})
	}
}

func TestARestoreOfATopicIsHeldToTheLimitsOfItsTenant(t *testing.T) {
	withSwitchover(t, "under another name", 1, func(s *switchover, c *cluster) {
		c.createMoved(nil)
		c.send("a0 a1")
		must(c.run(&backup.Backup{}, nil))
		_, err := c.admin.CreateTopic(s.ctx, 1, -1, nil, "shop-carts")
		must(err)
		restore := &backup.Restore{Topics: []string{movedTopic}, As: "shop-orders", Yes: true}
		for reason, shop := range map[string]tenants.Tenant{
			"has 1 of its 1 partitions":           {Partitions: 1},
			"of its storage of 10 B":              {Storage: 10},
			"allows retention.ms at most 3600000": {Bounds: atMostAnHour},
		} {
			shop.Name, shop.Prefix = "shop", "shop-"
			c.setTenant(shop)
			c.refusesForPolicy(restore, reason)
			c.expectTenant(shop, 1)
		}
		shop := tenants.Tenant{Name: "shop", Prefix: "shop-", Partitions: 2, Storage: 1 << 20}
		c.setTenant(shop)
		must(c.run(restore, nil))
		c.expectTenant(shop, 2)
	})
}
