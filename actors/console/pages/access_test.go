package pages_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// teller posts forms to a page and checks what it says.
func teller(t *testing.T, b *browser, path string) func(want string, fields ...string) string {
	return func(want string, fields ...string) string {
		t.Helper()
		status, text := b.post(path, fields...)
		if !strings.Contains(html.UnescapeString(text), want) {
			t.Fatalf("POST %s: got %d %s, want %q", path, status, text, want)
		}
		return text
	}
}

// lineKey returns what the button "Remove" of the line with some words stands for.
func lineKey(t *testing.T, text, words string) string {
	t.Helper()
	for row := range strings.SplitSeq(text, "<tr>") {
		key := regexp.MustCompile(`name="rules" value="([^"]+)"`).FindStringSubmatch(row)
		if key != nil && strings.Contains(row, words) {
			return html.UnescapeString(key[1])
		}
	}
	t.Fatalf("got %s, want a line with %q that can be removed", text, words)
	return ""
}

// TestAUserFromCreationToDeletion: somebody gets a password and a permission, can use them, loses them again,
// and no page ever has the password.
func TestAUserFromCreationToDeletion(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		const name, secret, other = "kim ü/1", "open, sesame <1>", "shut, sesame <2>"
		admin := c.browse(1).as(stage.Admin, stage.Password)
		says := teller(t, admin, "/access")
		for _, text := range []string{
			says("two different passwords", "do", "create", "name", name, "password", secret, "repeated", other),
			says("was created", "do", "create", "name", name, "password", secret, "repeated", secret),
			says("There is a user "+name+" already", "do", "create", "name", name, "password", other, "repeated", other),
		} {
			if strings.Contains(html.UnescapeString(text), "sesame") {
				t.Errorf("the page has the password: %s", text)
			}
		}
		path := "/access/users/" + url.PathEscape(name)
		says = teller(t, admin, path)
		rule := []string{"do", "rule", "may", "yes", "what", "read", "on", "orders\r\n pay* ", "group", "kims"}
		says(name+" may read topic orders and topics pay*, with group kims.", rule...)
		kim := c.browse(2).as(name, secret)
		if _, text := kim.get("/topics"); strings.Contains(text, "orders") {
			t.Errorf("got %s, want that nothing is allowed before the second click", text)
		}
		text := says(name+" may read topic orders", "again", formOf(rule...).Encode())
		c.eventually("kim sees the topic", func() bool { // her list of topics is cached for a moment
			_, seen := kim.get("/topics")
			return strings.Contains(seen, "orders")
		})
		removal := formOf("do", "remove", "rules", lineKey(t, text, "topic orders"))
		says("Remove this permission?", "do", "remove", "rules", removal.Get("rules"))
		if text := says("1 ACL removed.", "again", removal.Encode()); strings.Contains(text, "topic orders<") ||
			!strings.Contains(text, "topics pay*") {
			t.Errorf("got %s, want only the one line gone", text)
		}
		says("There is no such ACL", "do", "remove", "rules", removal.Get("rules"))
		says("has the new password", "do", "password", "password", other, "repeated", other)
		c.browse(3).as(name, other)
		says("Delete user "+name+"?", "do", "delete")
		says("User "+name+" was deleted.", "again", formOf("do", "delete").Encode())
		if _, text := admin.get("/access?q=kim"); strings.Contains(text, "<td>yes</td>") {
			t.Errorf("got %s, want nobody with a password", text)
		}
	})
}

// TestWhoWouldShutThemselvesOutIsWarned: by a removal, by a denial, and by deleting themselves. It has to be
// typed that this is meant.
func TestWhoWouldShutThemselvesOutIsWarned(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		admin := teller(t, c.browse(1).as(stage.Admin, stage.Password), "/access")
		admin("was created", "do", "create", "name", "otto", "password", "second", "repeated", "second")
		admin = teller(t, c.browse(1).as(stage.Admin, stage.Password), "/access/users/otto")
		text := admin("otto may do everything.", "again", formOf("do", "rule", "what", "admin").Encode())
		removal := []string{"do", "remove", "rules", lineKey(t, text, "the cluster")}
		if text := admin("Remove this permission?", removal...); strings.Contains(text, "You shut yourself out") {
			t.Errorf("got %s, want no warning for somebody else", text)
		}
		b := c.browse(2).as("otto", "second")
		otto := teller(t, b, "/access/users/otto")
		const warning = "You shut yourself out"
		otto(warning, removal...)
		otto(warning, "do", "delete")
		otto(warning, "do", "rule", "may", "not", "what", "alter", "on", "cluster")
		otto("Nothing was changed.", "again", formOf(removal...).Encode(), "word", "yes")
		otto("1 ACL removed.", "again", formOf(removal...).Encode(), "word", "shut out")
		if status, text := b.post("/access/users/otto", removal...); status != http.StatusForbidden {
			t.Errorf("got %d %s, want that he may not any more", status, text)
		}
	})
}

// TestQuotasAreSetAndDeleted for a user, a client of a user, and all others.
func TestQuotasAreSetAndDeleted(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(3)
		says := teller(t, b, "/access/quotas")
		says("Whom is it for?", "do", "set", "write", "10MB")
		says("Nothing was typed to limit.", "do", "set", "user", "zoe")
		says(`"fast" is no`, "do", "set", "user", "zoe", "cpu", "fast")
		for want, fields := range map[string][]string{
			"user zoe":                      {"user", "zoe", "write", "10MB"},
			"user zoe with client <b>x</b>": {"user", "zoe", "client", "<b>x</b>", "cpu", "50%"},
			"every other client":            {"client", "*", "read", "1GB"},
		} {
			says("Set this quota?", append([]string{"do", "set"}, fields...)...)
			if _, text := b.get("/access/quotas"); strings.Contains(html.UnescapeString(text), "<bdi>"+want+"</bdi>") {
				t.Errorf("%s has a quota before the second click", want)
			}
			says("<bdi>"+want+"</bdi>", "again", formOf(append([]string{"do", "set"}, fields...)...).Encode())
		}
		says("Until now: write", "do", "set", "user", "zoe", "write", "unlimited")
		says("Delete the quota for user zoe?", "do", "delete", "user", "zoe")
		text := says("The quota was deleted.", "again", formOf("do", "delete", "user", "zoe").Encode())
		if strings.Contains(text, "<bdi>user zoe</bdi>") || !strings.Contains(text, "user zoe with client &lt;b&gt;x") {
			t.Errorf("got %s, want only the one gone", text)
		}
	})
}

// TestWhoMayNotChangeAccessChangesNothing: each form ends in a sentence.
func TestWhoMayNotChangeAccessChangesNothing(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.makeUser("uma", "reads payments", "payments")
		b := c.browse(1).as("uma", "reads payments")
		for _, path := range []string{"/access", "/access/users/uma", "/access/quotas"} {
			if status, text := b.get(path); status != http.StatusForbidden || !strings.Contains(text, "uthoriz") {
				t.Errorf("GET %s: got %d %s, want 403 and a sentence", path, status, text)
			}
		}
		for _, form := range []struct {
			path   string
			fields []string
		}{
			{"/access", []string{"do", "create", "name", "umas", "password", "x", "repeated", "x"}},
			{"/access/users/ann", []string{"do", "password", "password", "x", "repeated", "x"}},
			{"/access/users/ann", []string{"again", formOf("do", "delete").Encode()}},
			{"/access/users/uma", []string{"again", formOf("do", "rule", "what", "admin").Encode()}},
			{"/access/quotas", []string{"again", formOf("do", "set", "user", "uma", "write", "1GB").Encode()}},
		} {
			if status, text := b.post(form.path, form.fields...); status != http.StatusForbidden {
				t.Errorf("POST %s %v: got %d %s, want 403", form.path, form.fields, status, text)
			}
		}
		c.browse(2).as(stage.Admin, stage.Password)
	})
}

func TestWithoutLoginsTheAccessPageSaysHowToBegin(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		if _, text := c.browse(1).get("/access"); !strings.Contains(text, "Nobody logs in to this cluster") {
			t.Errorf("got %s, want how to begin", text)
		}
	})
}

func TestARoleHasAPageWithItsMembers(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		add := kmsg.NewPtrCreateACLsRequest()
		acl.MembersTag.Set(&add.UnknownTags, acl.MemberChange{Add: []acl.Member{{Group: "pay", Principal: "User:kim"}}})
		_, err := add.RequestWith(c.ctx, c.client)
		c.must(err)
		admin := c.browse(1).as(stage.Admin, stage.Password)
		says := teller(t, admin, "/access/users/Group:pay")
		rule := formOf("do", "rule", "may", "yes", "what", "read", "on", "orders", "host", "10.0.0.0/8")
		text := says("Group:pay may read topic orders, from 10.0.0.0/8", "again", rule.Encode())
		if !strings.Contains(text, `href="/access/users/kim"`) || strings.Contains(text, "Give a password") {
			t.Errorf("got %s, want the member and no form for a password", text)
		}
		says("A role is no user", "do", "password", "password", "secret", "repeated", "secret")
		for _, path := range []string{"/access", "/access/users/kim"} {
			if _, text := admin.get(path); !strings.Contains(text, "<bdi>Group:pay</bdi>") {
				t.Errorf("%s: got %s, want the role", path, text)
			}
		}
	})
}
