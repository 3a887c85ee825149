package pages_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/tests/harness/oidcmock"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// ssoCluster is a cluster whose consoles have the providers "staff" and "broken". Node 3 is behind a TLS proxy.
type ssoCluster struct {
	*cluster
	staff   *oidcmock.Provider
	audited atomic.Pointer[audit.Event] // the newest event of a login
}

func withSSO(t *testing.T, test func(*testing.T, *ssoCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c, broken := &ssoCluster{staff: oidcmock.New("https://staff.example")}, oidcmock.New("https://broken.example")
		broken.Down.Store(true)
		issuer := func(name string, provider *oidcmock.Provider) login.OAuthOptions {
			return login.OAuthOptions{
				Issuer: provider.Issuer, GroupsClaim: "groups", Transport: provider,
				SSO: login.SSOOptions{Name: name, ClientID: oidcmock.ClientID, ClientSecret: oidcmock.ClientSecret},
			}
		}
		oauth, err := login.OpenOAuth(issuer("broken", broken), issuer("staff", c.staff))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(oauth.Close)
		c.cluster = startCluster(t, true, func(o *broker.Options) {
			if o.Config.NodeID == 3 {
				o.Config.Admin.ConsoleURL = "https://Chronik.example/"
			}
			o.Pages = func(host *console.Host) console.Pages {
				env := *host.Env
				env.Audit = audit.NewRecorder(kit.AddressFor("audit", c.keepEvent))
				host.OAuth, host.Env = oauth, &env
				return pages.New(host)
			}
		})
		test(t, c)
	})
}

// keepEvent stands in for the audit actor, whose log would fold repeated failures into a count.
func (c *ssoCluster) keepEvent(message any) {
	event := reflect.ValueOf(message).Elem().FieldByName("Event").Interface().(audit.Event)
	c.audited.Store(&event)
}

func (c *ssoCluster) expectFailedLogin(reason string) {
	c.t.Helper()
	if event := c.audited.Load(); event == nil || event.Kind != audit.LoginFailed || !strings.Contains(event.Reason, reason) {
		c.t.Errorf("the last audit event is %+v, want a failed login because of %q", event, reason)
	}
}

// browse returns a browser that follows no redirects.
func (c *ssoCluster) browse(node int32) *browser {
	b := c.cluster.browse(node)
	b.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return b
}

func (c *ssoCluster) response(b *browser, request *http.Request) *http.Response {
	c.t.Helper()
	response, err := b.Do(request)
	c.must(err)
	c.t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

// bob is a person in some groups, whose token lasts 20 seconds.
func bob(groups ...string) oidcmock.Person {
	return oidcmock.Person{ID: oidcmock.Claims{
		"sub": "bob", "groups": append(groups, "everybody"), "exp": time.Now().Unix() + 20,
	}}
}

// authorize takes a browser through the provider, and returns the path that it is sent back to.
func (c *ssoCluster) authorize(b *browser, to string, person oidcmock.Person) string {
	c.t.Helper()
	response := c.response(b, b.request(http.MethodGet, "/login/staff?to="+url.QueryEscape(to), ""))
	return c.staff.Authorize(response.Header.Get("Location"), person).RequestURI()
}

func (c *ssoCluster) signOn(person oidcmock.Person) *browser {
	c.t.Helper()
	b := c.browse(1)
	b.expectPage(c.authorize(b, "/", person), http.StatusOK, "Logged in")
	return b
}

func (b *browser) expectPage(path string, wantStatus int, want string) {
	b.t.Helper()
	if status, text := b.get(path); status != wantStatus || !strings.Contains(text, want) {
		b.t.Errorf("GET %.60s: got %d %s, want %d with %s", path, status, text, wantStatus, want)
	}
}

// The two sessions have the same principal and address, so only their groups keep their cached clients and
// their live pages apart.
func TestGroupsOfASignOnCountOnAllNodesUntilTheTokenExpires(t *testing.T) {
	withSSO(t, func(t *testing.T, c *ssoCluster) {
		c.create("salaries", 6)
		const count = 30
		var records []*kgo.Record
		for i := range count {
			records = append(records, &kgo.Record{Topic: "salaries", Key: fmt.Append(nil, i), Value: []byte("lamp")})
		}
		c.produce(records...)
		_, err := c.admin.CreateACLs(c.ctx, kadm.NewACLs().Allow("Group:payroll").Deny("Group:interns").
			Topics("salaries").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpAll))
		c.must(err)
		begun := time.Now()
		allowed, denied := c.signOn(bob("payroll")), c.signOn(bob("payroll", "interns"))
		for _, path := range []string{"/records?topic=salaries", "/records?topic=salaries&from=oldest&value=lamp"} {
			if _, text := allowed.get(path); strings.Count(text, `<tr data-at="`) != count {
				t.Errorf("%s: got %s, want %d records", path, text, count)
			}
			if status, text := denied.get(path); status == http.StatusOK && strings.Contains(text, `<tr data-at="`) {
				t.Errorf("%s: a denied group gets %s", path, text)
			}
		}

		streams := map[*browser]*http.Response{}
		for _, b := range []*browser{allowed, denied} {
			request := b.request(http.MethodGet, "/topics", "")
			request.Header.Set("Accept", "text/event-stream")
			streams[b] = c.response(b, request)
		}
		for b, stream := range streams {
			events, err := io.ReadAll(stream.Body)
			c.must(err)
			text := string(events)
			if strings.Contains(text, "salaries") != (b == allowed) || !strings.Contains(text, "event: gone") {
				t.Errorf("allowed is %t, and the events are %s", b == allowed, text)
			}
			b.expectPage("/topics", http.StatusSeeOther, "/login")
		}
		if lasted := time.Since(begun); lasted < 19*time.Second || lasted > 31*time.Second {
			t.Errorf("the streams of tokens for 20s have lasted %v", lasted)
		}
	})
}

func TestASignOnEndsOnlyInTheBrowserThatBeganIt(t *testing.T) {
	withSSO(t, func(t *testing.T, c *ssoCluster) {
		b, other := c.browse(1), c.browse(1)
		b.expectPage("/login/broken", http.StatusServiceUnavailable, "Log in with staff")
		c.expectFailedLogin("connection refused")
		b.expectPage("/login/unknown", http.StatusNotFound, "no such provider")

		callback, secondTab := c.authorize(b, "/topics?q=a&page=2", bob()), c.authorize(b, "/nodes", bob())
		const wrongState = "not begun in this browser"
		other.expectPage(callback, http.StatusBadRequest, wrongState)
		c.authorize(other, "/", bob())
		other.expectPage(callback, http.StatusBadRequest, wrongState)
		b.expectPage(strings.Replace(callback, "state=", "state=AAAA", 1), http.StatusBadRequest, wrongState)
		b.expectPage(strings.Replace(callback, "/staff/", "/broken/", 1), http.StatusBadRequest, wrongState)
		c.expectFailedLogin("not issued to this browser")
		for _, refused := range []*browser{b, other} {
			refused.expectPage("/topics", http.StatusSeeOther, "/login")
		}

		b.expectPage(callback, http.StatusOK, `url=/topics?q=a&amp;page=2"`)
		b.expectPage(callback, http.StatusUnauthorized, "Single sign-on has failed")
		c.expectFailedLogin("invalid_grant")
		b.expectPage(secondTab, http.StatusOK, `url=/nodes"`)
		for _, to := range []string{
			"//elsewhere.example", `/\elsewhere.example`, "/\t/elsewhere.example", "https://elsewhere.example",
			"javascript:void(0)", "/" + strings.Repeat("x", 1000),
		} {
			b.expectPage(c.authorize(b, to, bob()), http.StatusOK, `url=/"`)
		}

		other.post("/login", "user", stage.Admin, "password", "guessed")
		c.expectFailedLogin("wrong password")
	})
}

func TestSignOnAndLogoutBehindATLSProxy(t *testing.T) {
	withSSO(t, func(t *testing.T, c *ssoCluster) {
		const origin = "https://chronik.example"
		b := c.browse(3)
		b.Jar = nil
		with := func(cookie *http.Cookie, method, path string) *http.Request {
			if !cookie.Secure || !cookie.HttpOnly {
				t.Errorf("the cookie is %s", cookie)
			}
			request := b.request(method, path, "")
			request.Header.Del("Sec-Fetch-Site")
			request.Header.Set("Origin", origin)
			request.AddCookie(cookie)
			return request
		}
		b.expectPage("/login", http.StatusOK, `href="`+origin+"/login/staff?")
		begun := c.response(b, b.request(http.MethodGet, "/login/staff", ""))
		callback := c.staff.Authorize(begun.Header.Get("Location"), bob())
		if !strings.HasPrefix(callback.String(), origin+"/login/staff/callback?") {
			t.Errorf("the provider sends the browser to %s", callback)
		}
		session := c.response(b, with(begun.Cookies()[0], http.MethodGet, callback.RequestURI())).Cookies()[0]
		_, text := b.send(with(session, http.MethodPost, "/logout"))
		for _, want := range []string{"url=https://staff.example/logout?", "id_token_hint=", url.QueryEscape(origin + "/login")} {
			if !strings.Contains(text, want) {
				t.Errorf("the logout is %s, want %s in it", text, want)
			}
		}
		if status, _ := b.send(with(session, http.MethodGet, "/topics")); status != http.StatusSeeOther {
			t.Errorf("the cookie after the logout: got %d", status)
		}
	})
}
