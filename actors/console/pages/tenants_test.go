package pages_test

import (
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

func TestAMemberSeesItsOwnTenant(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		const hostile = "<img/src=x>"
		admin, kim := c.browse(1).as(stage.Admin, stage.Password), c.looker(1, "kim")
		kim.shows("/tenants", 200, "no tenant that you may see")
		c.mustRun("tenant set teama --prefix a- --partitions 2 --storage 1GiB --bound retention.ms=..7d --member Group:ops",
			"tenant set teamb --prefix pay --admin "+hostile, "role add ops kim")
		c.create("a-orders", 2)
		c.create("payments", 1)
		admin.shows("/tenants", 200, "teama", "teamb", hostile)
		kim.shows("/tenants", 200, "teama", "2 of 2", "The limit is reached", "of 1.0 GiB", "at most 604800000", "!teamb")
		kim.shows("/topics/a-orders", 200, ">teama<")
		kim.shows("/topics/payments", 200, "!teamb") // An ACL lets her read this topic.
		admin.shows("/topics/payments", 200, ">teamb<")
		admin.shows("/topics/a-orders/permissions", 200, ">kim<", ">Group:ops<", "the topic's tenant")
		admin.shows("/access/users/kim", 200, ">teama<", "!teamb")
	})
}
