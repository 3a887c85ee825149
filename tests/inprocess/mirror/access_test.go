package mirror

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

const secret = "the-password-of-the-mirror"

func as(user, password string) kgo.Opt {
	return kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism())
}

// startGuarded starts a node that needs a login and has ACLs. Its clients log in as its first user.
func (w *world) startGuarded(name, credentials string) *cluster {
	c := w.start(name, 1, func(n *testcluster.Node) {
		s := &n.Config
		s.Listeners = []config.Listener{{Name: "closed", Bind: s.Bind.Kafka, SASL: []string{"PLAIN"}}}
		s.Bind.Kafka, s.Mirror.CredentialsFile = config.Off, credentials
		s.Access.ACLs, s.Access.FirstUser = true, "root-"+name+":root"
	})
	c.connect(as("root-"+name, "root"))
	return c
}

func (c *cluster) setUser(name, password string) {
	c.t.Helper()
	altered, err := c.admin.AlterUserSCRAMs(c.ctx, nil, []kadm.UpsertSCRAM{
		{User: name, Password: password, Mechanism: kadm.ScramSha256, Iterations: 4096},
	})
	c.must(err)
	c.must(altered.Error())
}

func (c *cluster) allow(user string, on *kadm.ACLBuilder, operations ...kadm.ACLOperation) *kadm.ACLBuilder {
	c.t.Helper()
	on.Allow("User:" + user).AllowHosts("*").Operations(operations...).ResourcePatternType(kadm.ACLPatternLiteral)
	created, err := c.admin.CreateACLs(c.ctx, on)
	c.must(err)
	c.must(created[0].Err)
	return on
}

func (w *world) writeCredentials(file, hosts, password string) {
	text := fmt.Sprintf("[site]\nhosts = [%q]\nmechanism = 'plain'\nuser = 'mirror'\npassword = %q\n", hosts, password)
	w.must(os.WriteFile(file, []byte(text), 0o600))
}

func TestAddNamesEachMissingPermissionAndAccessFollows(t *testing.T) {
	run(t, func(w *world) {
		file := filepath.Join(w.t.TempDir(), "credentials.toml")
		a, b := w.startGuarded("a", ""), w.startGuarded("b", file)
		a.create("orders", 1)
		a.write("orders", "a")
		a.setUser("mirror", secret)
		add := "add m --credentials site --from " + a.seeds()

		b.refuses("add m --from "+a.seeds(), "--credentials")
		w.writeCredentials(file, "*.elsewhere", secret)
		b.refuses(add, "are not for a-1:9092")
		w.writeCredentials(file, "a-*", "wrong")
		b.refuses(add, "cannot be used")
		w.writeCredentials(file, "a-*", secret)
		b.refuses(add, "may hide topics", "Describe on the cluster", "Alter if that is Chronik", "hide groups")
		a.allow("mirror", kadm.NewACLs().Topics("*"), kadm.OpDescribe)
		b.refuses(add, "lacks Read on orders", "DescribeConfigs")
		a.allow("mirror", kadm.NewACLs().Topics("*"), kadm.OpRead, kadm.OpDescribeConfigs)
		a.allow("mirror", kadm.NewACLs().Groups("*"), kadm.OpDescribe)
		a.allow("mirror", kadm.NewACLs().Clusters(), kadm.OpDescribe, kadm.OpAlter)
		w.start("open", 1, func(n *testcluster.Node) { n.Config.Mirror.CredentialsFile = file }).refuses(add, "set access.acls")
		output := b.mirror(add)
		w.must(mentions(output, "cannot fence the source"))
		b.expect("orders", "0:a")

		a.setUser("ann", "first")
		rule := a.allow("ann", kadm.NewACLs().Topics("orders"), kadm.OpRead)
		_, err := a.admin.AlterClientQuotas(w.ctx, []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new("ann")}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "consumer_byte_rate", Value: 1e6}},
		}})
		w.must(err)
		annReads := func(password, want string) {
			w.t.Helper()
			w.eventually(func() error {
				consumer := b.Client(w.t, as("ann", password), kgo.ConsumeTopics("orders"))
				defer consumer.Close()
				return same(listed(w.poll(consumer)), want)
			})
		}
		annReads("first", "0:a")
		w.eventually(func() error {
			quotas, _ := b.admin.DescribeClientQuotas(w.ctx, false, nil) // The check misses them.
			return mentions(quotas, "consumer_byte_rate")
		})
		a.setUser("ann", "second")
		annReads("second", "0:a")
		_, err = a.admin.DeleteACLs(w.ctx, rule)
		w.must(err)
		annReads("second", "")

		a.setUser("mirror", secret+"-2") // The standby reads its file again.
		w.writeCredentials(file, "a-*", secret+"-2")
		a.restart()
		a.write("orders", "b")
		b.expect("orders", "0:a 1:b")

		b.refuses("promote m --yes --timeout 5s", "needs AlterConfigs on the topics and ClusterAction")
		a.allow("mirror", kadm.NewACLs().Topics("*"), kadm.OpAlterConfigs)
		a.allow("mirror", kadm.NewACLs().Clusters(), kadm.OpClusterAction)
		output += b.mirror("promote m --yes") + b.mirror("status --json")
		if strings.Contains(output+a.Log.String()+b.Log.String(), secret) {
			t.Error("the password is in an output or in a log")
		}
	})
}

func TestCutsAreRefusedWithoutTheirPermission(t *testing.T) {
	run(t, func(w *world) {
		file := filepath.Join(w.t.TempDir(), "credentials.toml")
		w.writeCredentials(file, "a-*", secret)
		a, b := w.startGuarded("a", ""), w.startGuarded("b", file)
		a.create("orders", 1)
		a.setUser("mirror", secret)
		a.allow("mirror", kadm.NewACLs().Topics("*"), kadm.OpRead, kadm.OpDescribeConfigs)
		add := "add m --cuts --without acls,groups,users --credentials site --from " + a.seeds()
		b.refuses(add, "--cuts", "lacks ClusterAction")
		a.allow("mirror", kadm.NewACLs().Clusters(), kadm.OpClusterAction)
		b.mirror(add)
		b.awaitCut()
	})
}
