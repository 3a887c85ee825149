package imports

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/tests/harness/tenanttest"
)

func (s side) limit(t tenants.Tenant) {
	s.t.Helper()
	t.Name, t.Prefix = "shop", "c" // The prefix would also cover a trial topic that is named after Chronik.
	s.must(tenanttest.Set(s.ctx, s.client, t))
}

func TestAnImportIsHeldToThePartitionsOfATenant(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("carts")
		m.from.create("clicks")
		m.from.put("clicks", 0, "k=0")
		m.to.limit(tenants.Tenant{Partitions: 1})
		m.imports(Command{}, "clicks", "has 1 of its 1 partitions", "POLICY_VIOLATION")
		m.to.limit(tenants.Tenant{Partitions: 2})
		m.imports(Command{})
		m.equal(m.to.records("clicks"), "0:k=0")

		_, err := m.from.admin.UpdatePartitions(m.from.ctx, 2, "carts")
		m.from.must(err)
		m.imports(Command{}, "carts", "has 2 of its 2 partitions", "POLICY_VIOLATION")
		m.to.limit(tenants.Tenant{Partitions: 3})
		m.imports(Command{})
	})
}

func TestAnImportFailsAtOnceAtTheStorageOfATenant(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("carts")
		m.from.create("other")
		m.from.put("other", 0, "k=0")
		for range 10 {
			m.from.put("carts", 0, "k="+rand.Text()+rand.Text())
		}
		m.to.limit(tenants.Tenant{Storage: 50})
		m.imports(Command{}) // One request may exceed the limit, as that of a producer may.
		m.from.put("carts", 0, "k=last")
		m.from.put("other", 0, "k=1")
		began := time.Now()
		m.imports(Command{}, "carts", "the tenant shop has used up its storage", "POLICY_VIOLATION")
		m.equal(time.Since(began) < retryTimeout, "true")
		m.equal(m.to.records("other"), "0:k=0 1:k=1")
		m.equal(m.to.isHeld("carts"), "false")
		m.to.limit(tenants.Tenant{Storage: 1 << 20})
		m.imports(Command{})
		m.equal(strings.HasSuffix(m.to.records("carts"), " 10:k=last"), "true")
	})
}

func TestAnImportLeavesNoTopicOutsideTheBoundsOfATenant(t *testing.T) {
	atMost := func(limit time.Duration) tenants.Tenant {
		return tenants.Tenant{Bounds: map[string]tenants.Bound{retentionTime: {Max: limit.Milliseconds()}}}
	}
	testMove(t, func(m move) {
		m.from.create("carts")
		m.from.put("carts", 0, "k=0")
		m.to.limit(atMost(2 * time.Hour))
		m.imports(Command{}, "allows retention.ms at most 7200000") // The default is not shortened.
		m.from.set("carts", "retention.ms=3600000")
		m.imports(Command{})

		m.from.set("carts", "retention.ms=10800000")
		m.imports(Command{}, "allows retention.ms at most 7200000")
		m.equal(m.to.isHeld("carts"), "false")
		m.equal(m.to.own("carts"), "map[retention.ms:3600000]")
		m.to.limit(atMost(3 * time.Hour))
		m.imports(Command{})
		m.equal(m.to.own("carts"), "map[retention.ms:10800000]")
	})
}
