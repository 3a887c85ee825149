package access

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// terminal runs command lines through one client.
type terminal struct {
	*testing.T
	client *kgo.Client
}

// says runs a command line, and looks for texts in its output or its error. A text after "!" must be missing.
func (t terminal) says(line string, want ...string) {
	t.Helper()
	var commands struct {
		ACL    ACLs          `cmd:"" name:"acl"`
		Group  groupCommands `cmd:""`
		Role   Roles         `cmd:""`
		Tenant Tenants       `cmd:""`
	}
	parsed, err := kong.Must(&commands).Parse(strings.Split(line, " "))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	world := session.World{
		Context: t.Context(), Stdout: &out, Stderr: &out,
		Connect: func(...kgo.Opt) (*kgo.Client, error) { return t.client, nil },
	}
	if err := parsed.Run(session.New(world, &session.Flags{JSON: strings.Contains(line, "--json")})); err != nil {
		fmt.Fprint(&out, "error: ", err)
	}
	for _, text := range want {
		if part, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(out.String(), part) == isUnwanted {
			t.Errorf("%s: got %q, want %q", line, &out, text)
		}
	}
	time.Sleep(time.Second) // All nodes learn of the change.
}

func enforcing(c *config.Config) {
	c.Access.ACLs, c.Access.SuperUsers = true, "User:ANONYMOUS;Group:admins"
}

func TestExplainNamesWhatDecides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Configure(func(c *config.Config) {
			enforcing(c)
			c.Access.OpenUnruled = true
		}))
		says := terminal{t, b.Client(t)}.says
		says("acl explain ann read orders", "allowed", "open_unruled")
		says("acl allow Group:pay read ord*", "Group:pay may read topics ord*")
		says("acl explain ann read orders", "denied", "no ACL allows it", "give --role")
		says("acl explain ann read orders --role temps", "denied", "!give --role")
		says("role add pay ann bob", "ann and bob added to role pay", "ldap.share_roles")
		says("role add pay bob", "added", "!ldap.share_roles")
		says("role list --member bob --json", `"User:bob"`, `"pay"`)
		says("acl explain ann describe orders", "allowed", "ALLOW Group:pay read on topics ord* from anywhere", "roles: pay")
		says("acl deny Group:temps read orders --host 2001:db8::/32", "may not")
		says("acl explain ann read orders --role temps", "allowed", "give --host")
		says("acl explain ann read orders --role temps --host 2001:db8::7 --json", `"deny_rule"`, `"2001:db8::/32"`)
		says("acl explain ann read orders --role temps --role admins --host 2001:db8::7", "allowed", "names Group:admins")
		says("acl list Group:temps", "not read")
		says("acl remove Group:temps --host 2001:DB8:0::/32 -y", "1 ACL removed")
		says("role remove pay ann anne -y", "error", `"anne" is no stored member`)
		says("role remove Group:pay ann -y", "ann removed")
		says("acl explain ann read orders", "denied")
		says("acl explain bob read orders", "allowed")
		for _, on := range []string{"cluster", "group:g", "transaction:t", "token:t", "user:bob"} {
			says("acl explain ann describe-configs "+on, "open_unruled")
		}
		says("acl explain ann describe-tokens user:bob", "open_unruled")

		says("acl deny pay read t", "error", `write "Group:pay"`)
		says("acl deny User:pay read t", "pay may not read")
		says("acl deny Group:claimed read t", "may not read")
		says("acl deny claimed read t", `write "Group:claimed"`, "may not read")
		says("role add ops ann,bob", "taken for one user", "!ldap.share_roles")
		for _, line := range []string{"acl deny ann\r read t", "acl deny ann read t\r", "role add ops ann\r", "role add ops\r ann"} {
			says(line, "error", "carriage return")
		}
		says("acl allow eve read local --host 127.0.0.1", "may read")
		says("acl explain eve read local --host 127.0.0.1", "allowed: eve may read topic local")
		says("acl explain eve read local --host via-127.0.0.1", "denied: eve may not read topic local")
		says("acl deny user:ann read orders", "error", `write "User:ann"`)
		says("acl deny Group:* read orders", "error", "no wildcard")
		says("acl deny ann read orders --host 10.0.0.0/33", "error", "no valid CIDR range")
		says("acl explain ann read ord*", "error", "many resources")
		says("acl explain ann read orders --host 10.0.0.0/8", "error", "no IP address")
		says("role add pay Group:temps", "error", "single users")

		// Old versions of the requests have no tags, so the node answers as one that ignores them.
		says = terminal{t, b.Client(t, kgo.MaxVersions(kversion.V2_3_0()))}.says
		for _, line := range []string{"role list", "role add pay eve", "role remove pay bob -y", "acl explain ann read a"} {
			says(line, "the broker knows neither roles nor acl explain")
		}
	})
}

func TestExplainWithoutACLs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		says := terminal{t, chroniktest.Start(t).Client(t)}.says
		says("acl explain ann alter cluster", "allowed", "access.acls is off on node 1")
		says("role add pay ann", "error", "access.acls")
	})
}

func TestAChangeOfMembersReachesOpenConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const closed = "node-1:9094"
		b := chroniktest.Start(t, chroniktest.Topics(1, "orders"), chroniktest.Configure(func(c *config.Config) {
			enforcing(c)
			c.Access.FirstUser, c.Audit.Topic = "ann:secret", true
			c.Listeners = []config.Listener{{Name: "closed", Bind: closed, SASL: []string{config.ScramSHA256}}}
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		admin := b.Client(t, kgo.ConsumeTopics("__chronik_audit"))
		ann := b.Client(t, kgo.SeedBrokers(closed), kgo.SASL(scram.Auth{User: "ann", Pass: "secret"}.AsSha256Mechanism()),
			kgo.ConsumeTopics("orders"))
		says := terminal{t, admin}.says
		write := func() error { return ann.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr() }
		says("acl deny Group:blocked read orders", "may not")
		says("acl deny Group:blocked write orders", "may not")
		if err := errors.Join(write(), ann.PollFetches(ctx).Err()); err != nil {
			t.Fatal(err)
		}
		says("role add blocked ann", "added")
		for _, err := range []error{write(), ann.PollFetches(ctx).Err()} {
			if !errors.Is(err, kerr.TopicAuthorizationFailed) {
				t.Errorf("as a member: got %v", err)
			}
		}
		says("role remove blocked ann -y", "removed")
		if err := write(); err != nil {
			t.Error(err)
		}
		audited := ""
		for !strings.Contains(audited, "RemoveRoleMembers") && ctx.Err() == nil {
			admin.PollFetches(ctx).EachRecord(func(r *kgo.Record) { audited += string(r.Value) })
		}
		if strings.Count(audited, "MEMBER:User:ann of Group:blocked") != 2 {
			t.Errorf("got the audit log %s, want both changes", audited)
		}
	})
}
