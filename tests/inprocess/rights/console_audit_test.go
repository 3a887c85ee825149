package rights

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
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

// The audit log limits its lines by host, so a port in the host would give each connection a limit of its own.
func TestAForwardedLoginIsAuditedWithoutItsPort(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, log *nodeLog) {
		n.expect(proxied.browser(), "POST /login", "user=ann&password=wrong", 401)
		log.expect(true, `"failed login"`, `"via-127.0.0.1"`)
	})
}
