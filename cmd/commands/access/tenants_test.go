package access

import (
	"bytes"
	"context"
	"net"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/admintag"
)

func TestTenantSetChangesOnlyWhatItNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Configure(enforcing))
		says := terminal{t, b.Client(t)}.says
		const create = "tenant set teama --prefix teama- --partitions 100 --storage 50GiB"
		says("tenant list --json", "[]")
		says("tenant set teama --partitions 1", "error", "a new one needs --prefix")
		says(create, "tenant teama: prefix teama-; partitions 100; storage 50.0 GiB")
		says(create, "nothing changed")
		says(create+" --json", `"changed": false`, `"storage_bytes": 53687091200`)
		says("tenant set teama --produce-rate 1MiB/s --storage unlimited --bound retention.ms=1h..7d --bound segment.bytes=..1GiB",
			"storage unlimited; produce rate 1.0 MiB/s; retention.ms from 3600000 (1h 0m) to 604800000 (7d 0h)", "at most 1073741824")
		says("tenant set teama --bound segment.bytes=unlimited", "teama: segment.bytes unlimited")
		says("role add pay bob", "added")
		says("tenant set teama --member pay", "error", `write "Group:pay"`)
		says("tenant set teama --member User:ann --member ann --member Group:pay --admin eve", `no user "ann" yet`,
			"eve added as admin; ann and Group:pay added as member")
		says("tenant show teama", "members: ann, Group:pay", "retention.ms from", "100", "unlimited", "No ACL lets others in")
		says("acl explain bob read teama-x", "allowed", "belongs to the tenant teama")
		says("acl explain bob read dlq.teama-x --json", `"tenant_member"`, `"tenant": "teama"`)
		says("acl explain bob delete teama-x", "denied", "neither does the tenant teama")
		says("tenant set teama --remove-member ann --remove-member anne --remove-member eve",
			"ann removed as member", `does not name "anne"`, `"eve" is still an admin`)
		says("tenant list", "teama", "0 of 100")
		says("tenant set teama --partitions UNLIMITED --bound retention.ms=Unlimited",
			"partitions unlimited; retention.ms unlimited")
		says("tenant set teama --member CN=kim,O=shop --member User:a,b", `"CN=kim,O=shop" and "a,b" added`)
		says("tenant show teama", `members: Group:pay, "CN=kim,O=shop", "a,b"`)
		says("tenant set teama --remove-member a,b", `"a,b" removed`)

		for flags, want := range map[string]string{
			"--partitions 0": "greater than 0", "--storage 1.5": "add a unit", "--storage=": "--storage",
			"--consume-rate=-1": "--consume-rate", "--prefix=": "The prefix of a tenant", "--prefix dlq": "dead-letter",
			"--bound retention.ms=7d": "MIN..MAX", "--bound retention.ms=7d..1h": "the minimum first",
			"--bound retention.ms=..0": "greater than 0", "--bound retention.ms=soon..": "is not a time",
			"--bound retention=1..2": "no topic config", "--bound cleanup.policy=1..2": "whole number",
			"--member group:pay": `write "Group:pay"`, "--member *": "cannot belong", "--admin ann\r": "carriage return",
			"--member bob,eve": `write "User:bob,eve" for one`, "--bound cleanup.policy=delete": "whole number",
			"--member kim --remove-member kim": "both added and removed",
		} {
			says("tenant set teama "+flags, "error", want)
		}
		says("tenant set teamb --prefix team", "error", "overlaps")
		says("tenant show teamb", "error", "no such tenant")
	})
}

func TestTenantShowListsTheACLsThatLetOthersIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		says := terminal{t, chroniktest.Start(t, chroniktest.Configure(enforcing)).Client(t)}.says
		says("tenant set teama --prefix teama- --member ann", "added")
		for _, rule := range []string{
			"allow in1 read team*", "allow in2 read dlq.teama-x", "allow in3 group *", "allow in4 read --subject teama-x",
			"allow in5 delete cluster", "allow in6 describe transaction:teama-1*",
			"allow out read teamb-*", "allow out read teama", "deny out read teama-x", "allow ann delete teama-x",
		} {
			says("acl "+rule+" -y", "!error")
		}
		says("tenant show teama", "These ACLs", "in1", "in2", "in3", "in4", "in5", "in6", "!\nout ", "!\nann ")
	})
}

func TestChangesOfTenantsThatOpenTopicsNeedYes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Topics(3, "a-orders", "b-orders"), chroniktest.Configure(enforcing))
		says := terminal{t, b.Client(t)}.says
		says("tenant set b --prefix b- --member ann", "error", "--yes", "takes over the existing topic b-orders")
		says("tenant set c --prefix c- --admin ANONYMOUS", "error", "--yes", "has not logged in")
		says("tenant set a --prefix a- --partitions 2", "!error", "takes over", "reached its limit of partitions: 3 of 2")
		says("tenant set a --prefix d-", "error", "--yes", "gives up the prefix a-, with 1 topic")
		says("tenant delete a", "error", "--yes", "access.open_unruled")
		says("tenant list", "a-", "!b-", "!c-", "!d-")
		says("tenant set a --prefix d- -y", "tenant a: prefix d-")
		says("tenant delete a -y", "tenant a deleted")
		says("tenant delete a -y", "error", "no such tenant")
	})
}

func TestTheFirstTenantDoesNotLockOutWhoCreatesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) {
			c.Access.ACLs, c.Access.OpenUnruled = true, true
		}))
		says := terminal{t, b.Client(t)}.says
		says("tenant set a --prefix a-", "error", "you would be locked out")
		says("acl allow ANONYMOUS admin -y", "!error")
		says("tenant set a --prefix a-", "tenant a: prefix a-")
	})
}

func TestTenantsWithoutACLs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		says := terminal{t, chroniktest.Start(t).Client(t)}.says
		says("tenant set a --prefix a- --partitions 5", "partitions 5")
		says("tenant set a --member ann", "error", "access.acls is off")
		says("tenant show a", "Every client may use its names")
	})
}

// unknownType gives the resource of each DescribeConfigs request a type that no broker knows, so that the node
// answers as Kafka and older versions do about tenants.
type unknownType struct{ net.Conn }

func (c unknownType) Write(request []byte) (int, error) {
	if kmsg.Key(request[5]) == kmsg.DescribeConfigs { // Only an empty name and some flags follow the type.
		request = bytes.Clone(request)
		request[bytes.LastIndexByte(request, byte(admintag.TenantResource))]++
	}
	return c.Conn.Write(request)
}

func TestTheCommandsSayThatABrokerHasNoTenants(t *testing.T) {
	for _, denies := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) { c.Access.ACLs = denies }))
			dial := b.Client(t).OptValue(kgo.Dialer).(func(context.Context, string, string) (net.Conn, error))
			old := b.Client(t, kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := dial(ctx, network, address)
				return unknownType{conn}, err
			}))
			for _, line := range []string{"list", "show a", "set a --prefix a-", "set a --member ann", "delete a -y"} {
				terminal{t, old}.says("tenant "+line, "error: the cluster has no tenants")
			}
		})
	}
}
