package pages_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestWhoMayNotGetsASentenceAndNothingHappens: the console does with each user what Kafka's protocol lets
// them do.
func TestWhoMayNotGetsASentenceAndNothingHappens(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		c.create("payments", 1)
		c.makeUser("bob", "only reads payments", "payments")
		b := c.browse(1).as("bob", "only reads payments")
		if status, text := b.get("/topics"); status != http.StatusOK || !strings.Contains(text, "payments") ||
			strings.Contains(text, "orders") {
			t.Errorf("got %d and a list that is not his: %s", status, text)
		}
		for path, fields := range map[string][]string{
			"/topics":          {"do", "create", "name", "bobs"},
			"/topics/payments": {"do", "set", "key", "retention.ms", "value", "1000"},
		} {
			status, text := b.post(path, fields...)
			if status != http.StatusForbidden || !strings.Contains(text, "uthoriz") {
				t.Errorf("POST %s %v: got %d %s, want 403 and a sentence", path, fields, status, text)
			}
		}
		status, text := b.post("/topics/payments", "again", formOf("do", "delete").Encode(), "word", "payments")
		if status != http.StatusForbidden || !strings.Contains(text, "uthoriz") {
			t.Errorf("delete: got %d %s, want 403 and a sentence", status, text)
		}
		if status, _ := b.get("/topics/orders"); status != http.StatusForbidden {
			t.Errorf("a topic that he may not see: got %d, want 403", status)
		}
		if _, text := c.browse(2).as(stage.Admin, stage.Password).get("/topics"); strings.Contains(
			text, "bobs") || !strings.Contains(text, "payments") {
			t.Errorf("something has happened: %s", text)
		}
	})
}

// TestASessionEndsWithThePassword: who gets a new password, or is removed, is out at once, also where they
// logged in on another node.
func TestASessionEndsWithThePassword(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.create("payments", 1)
		c.makeUser("eve", "first", "payments")
		b := c.browse(3).as("eve", "first")
		if _, text := b.get("/topics"); !strings.Contains(text, "payments") {
			t.Fatalf("got %s, want her topics", text)
		}
		c.makeUser("eve", "second", "payments")
		if _, text := b.get("/topics"); !strings.Contains(text, `type="password"`) {
			t.Error("she is still in")
		}
	})
}

// TestWithoutALoginThereIsNothingToSee: every page leads to the login, and a wrong password leads nowhere.
func TestWithoutALoginThereIsNothingToSee(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		b := c.browse(1)
		for _, path := range []string{"/", "/topics", "/topics/orders", "/nothing"} {
			if _, text := b.get(path); !strings.Contains(text, `type="password"`) || strings.Contains(text, "1 001") {
				t.Errorf("GET %s: got %s, want the login", path, text)
			}
		}
		if status, text := b.post("/login", "user", stage.Admin, "password", "wrong"); status !=
			http.StatusUnauthorized || !strings.Contains(text, "do not belong together") {
			t.Errorf("a wrong password: got %d %s", status, text)
		}
		b.as(stage.Admin, stage.Password)
		b.post("/logout")
		if _, text := b.get("/"); !strings.Contains(text, `type="password"`) {
			t.Errorf("after the logout: got %s, want the login", text)
		}
	})
}
