package rights

import (
	"net/url"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
)

func TestAPermittedPageCausesNoRefusal(t *testing.T) {
	for _, test := range []struct{ path, rights string }{
		{"/topics", "Describe Topic"},
		{"/topics/{topic}", "Describe Topic"},
		{"/topics/{topic}", "Describe Topic, Describe Cluster"},
		{"/topics/{topic}", "Describe Topic, Describe Group"},
		{"/records?topic={topic}", "Read Topic"},
		{"/groups", "Describe Topic, Describe Group"},
		{"/groups/{group}", "Describe Group"},
		{"/groups/{group}", "Describe Topic, Describe Group"},
		{"/transactions", "Describe Topic"},
		{"/nodes", describes},
		{"/plan", describes},
		{"/access/users/{user}", describes},
		{"/access/roles", describes},
		{"/topics/{topic}/permissions", "Describe Topic, Describe Cluster"},
	} {
		t.Run(test.path+" "+test.rights, func(t *testing.T) {
			onHTTPNode(t, requireLogin, func(n *node, log *nodeLog) {
				s := n.scene()
				s.does(kmsg.AlterUserSCRAMCredentials, 0, alterUser)
				n.permit(ann, choices(needsOf(n.t, test.rights))[0])
				path := strings.NewReplacer("{topic}", s.topic, "{group}", s.group, "{user}", s.user).Replace(test.path)
				n.expect(n.session(distant), "GET "+path, "", 200)
				log.expect(false, `"refusal"`, ann)
			})
		})
	}
}

func TestOnlyAPageThatWasAskedForIsAuditedAsRefused(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, log *nodeLog) {
		user := n.session(distant)
		n.expect(user, "GET /", "", 303) // Every login leads here.
		log.expect(false, `"refusal"`, ann)
		n.expect(user, "GET /nodes", "", 403)
		log.expect(true, `"refusal"`, ann)
	})
}

func TestSchemasAndRolesAreAuditedWithTheConsoleUser(t *testing.T) {
	withBoth := func(c *config.Config) {
		requireLogin(c)
		c.Registry.Bind = config.On
	}
	onHTTPNode(t, withBoth, func(n *node, log *nodeLog) {
		user := n.session(distant)
		addSchema := "again=" + url.QueryEscape(`do=add&subject=counts&schema="int"`)
		n.expect(user, "POST /schemas/add", addSchema, 403)
		log.expect(true, `"refusal"`, ann, "counts")
		n.permit(ann, everything())
		n.expect(user, "POST /schemas/add", addSchema, 303)
		log.expect(true, `"change"`, ann, "counts")
		n.expect(user, "POST /access/roles", "again="+url.QueryEscape("do=join&role=billing&users=kim"), 303)
		log.expect(true, `"change"`, ann, "billing", "kim")
	})
}

// The audit log limits its lines by host, so a port in the host would give each connection a limit of its own.
func TestAForwardedLoginIsAuditedWithoutItsPort(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, log *nodeLog) {
		n.expect(proxied.browser(), "POST /login", "user=ann&password=wrong", 401)
		log.expect(true, `"failed login"`, `"via-127.0.0.1"`)
	})
}
