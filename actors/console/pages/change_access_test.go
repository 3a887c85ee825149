package pages_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
)

func TestAScriptLetsNobodyInWithoutYes(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.mustRun("acl allow Group:ops admin --yes", "acl allow Group:near admin --host 192.0.2.1 --yes",
			"acl deny Group:blocked admin", "role add guests ANONYMOUS --yes")
		many := "" // A change with these names is too large for a preview.
		for i := range 1500 {
			many += fmt.Sprintf(" %0100d", i)
		}
		for _, line := range []string{"role add near dora", "role add ops" + many, "acl allow Group:guests read" + many} {
			if out, err := c.command(line, nil); err == nil || !strings.Contains(err.Error(), "needs --yes") {
				t.Errorf("%.30s: got %.300s, want that it needs --yes", line, out)
			}
		}
		c.mustRun("role add blocked dora", "role add pay"+many)
	})
}

func TestWhatWasGivenCanBeFoundAndRemovedByTheSameWords(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.mustRun("user set User:bob", "acl allow bob_ read orders_", "role add pay_ bob_")
		for line, want := range map[string]string{
			"user list User:bob": "bob", "acl list bob_": "topic orders",
			"acl explain bob_ read orders_": "allowed: bob may read topic orders\n",
		} {
			if out, err := c.command(line, nil); err != nil || !strings.Contains(out, want) {
				t.Errorf("%s: got %q, want %q", line, out, want)
			}
		}
		// A rule that another tool has stored with the blank goes first, and alone.
		_, err := c.admin.CreateACLs(c.ctx, kadm.NewACLs().Allow("User:bob").AllowHosts("*").Topics("orders ").
			ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead))
		c.must(err)
		for range 2 {
			if out, _ := c.command("acl remove bob_ read orders_ --yes", nil); !strings.Contains(out, "1 ACL removed") {
				t.Errorf("got %q, want that one ACL is removed", out)
			}
		}
		c.mustRun("role remove pay_ bob_ --yes")
	})
}

func TestNoClientIDWritesToTheAuditLog(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.mustRun("topic create "+systemtopics.Audit, "set audit.topic true")
		time.Sleep(time.Second)
		record := &kgo.Record{Topic: systemtopics.Audit, Value: []byte("{}")}
		err := c.newClient(kgo.ClientID("__admin_client")).ProduceSync(c.ctx, record).FirstErr()
		if !errors.Is(err, kerr.PolicyViolation) {
			t.Errorf("got %v, want POLICY_VIOLATION", err)
		}
	})
}

func TestTheQuestionAboutADiskNamesItsNode(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		question := ""
		out, _ := c.command("disk give-up 2 /mnt/b --force", func(q string) error { question = q; return errDeclined })
		if question != "Give up /mnt/b of node 2?" {
			t.Errorf("got %q after %q", question, out)
		}
	})
}
