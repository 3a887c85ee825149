package rights

import (
	"cmp"
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consoleRoute is a page or a form of the console. Its texts may name things of a scene: {topic}, {group}, {user}.
type consoleRoute struct {
	route  string // "GET PATH", or "POST PATH FORM" with the value of the field "do"
	needs  string // beyond a login
	query  string
	form   string
	status int    // with the permissions; 0 means 200 for a page and 303 for a form
	denied int    // the status without a permission; 0 means 403
	hides  string // without a permission the page is shown, but lacks this text
	after  string // a form of the same page that an administrator sends first
}

const quotas = "DescribeConfigs Cluster, AlterConfigs Cluster"

var consoleRoutes = []consoleRoute{
	{route: "GET /{$}", needs: describes, denied: 303},
	{route: "GET /topics", needs: "Describe Topic", query: "q={prefix}", hides: "{topic}"},
	{route: "POST /topics create", needs: "Create Cluster or Create Topic", form: "name={fresh}"},
	{route: "GET /topics/{topic}", needs: "Describe Topic"},
	{route: "POST /topics/{topic} set", needs: "Describe Topic, AlterConfigs Topic", form: "key=retention.ms&value=1h"},
	{route: "POST /topics/{topic} partitions", needs: "Alter Topic", form: "partitions=2"},
	{route: "POST /topics/{topic} delete", needs: "Delete Topic or Delete Cluster"},
	{route: "GET /topics/{topic}/groups", needs: "Describe Topic, Describe Group", hides: "/groups/{group}"},
	{route: "GET /topics/{topic}/configs", needs: "Describe Topic, DescribeConfigs Topic", hides: "segment.bytes"},
	{route: "POST /topics/{topic}/configs set", needs: "Describe Topic, AlterConfigs Topic", form: "key=retention.ms&value=1h"},
	{route: "POST /topics/{topic}/configs partitions", needs: "Alter Topic", form: "partitions=2"},
	{route: "POST /topics/{topic}/configs delete", needs: "Delete Topic or Delete Cluster"},
	{route: "GET /topics/{topic}/records", needs: "Read Topic", hides: "secret"},
	{route: "POST /topics/{topic}/records write", needs: "Write Topic", form: "value=x"},
	{route: "POST /topics/{topic}/records lines", needs: "Write Topic", form: `lines={"value":"x"}`},
	{route: "GET /records", needs: "Read Topic", query: "topic={topic}", hides: "secret"},
	{route: "GET /records/lines", needs: "Read Topic", query: "topic={topic}&at=0.0"},
	{route: "GET /records/{topic}/{partition}/{offset}", needs: "Read Topic"},
	{route: "POST /records write", needs: "Write Topic", query: "topic={topic}", form: "value=x"},
	{route: "POST /records lines", needs: "Write Topic", query: "topic={topic}", form: `lines={"value":"x"}`},
	{route: "GET /topics/{topic}/schemas", needs: "Describe Topic"},
	{route: "GET /topics/{topic}/permissions", needs: "Describe Topic, Describe Cluster"},
	// This node has no registry. TestSchemasFollowTheACLsOfEachUser in package pages checks the ACLs on subjects.
	{route: "GET /schemas"},
	{route: "GET /schemas/subjects/{subject}", status: 404},
	{route: "GET /schemas/subjects/{subject}/diff", status: 404},
	{route: "GET /schemas/add", status: 404},
	{route: "POST /schemas/add add", status: 404},
	{route: "GET /schemas/ids/{id}", status: 404},
	{route: "GET /groups", needs: "Describe Group or Describe Cluster", query: "q={prefix}", hides: "{group}"},
	{route: "GET /groups/{group}", needs: "Describe Group"},
	{route: "POST /groups/{group} move", needs: "Read Group, Read Topic", form: "to=end"},
	{route: "POST /groups/{group} delete", needs: "Delete Group"},
	{route: "GET /transactions", needs: "Describe TransactionalId", query: "q={prefix}", hides: "{transaction}"},
	{route: "GET /transactions/show", needs: "Describe TransactionalId", query: "id={transaction}", denied: 404},
	{route: "POST /transactions/show abort", needs: "Write TransactionalId", query: "id={transaction}"},
	{route: "GET /charts", needs: describes},
	{route: "GET /charts", needs: describes, query: "node={node}"},
	{route: "GET /charts", needs: "Describe Topic", query: "topic={topic}"},
	{route: "GET /charts", needs: "Describe Group, Describe Topic", query: "group={group}"},
	{route: "GET /clients", needs: describes},
	{route: "GET /clients/connections", needs: describes},
	{route: "GET /nodes", needs: describes},
	{route: "GET /nodes/{node}", needs: describes},
	{route: "GET /nodes/{node}/config", needs: "Describe Cluster, DescribeConfigs Cluster"},
	{route: "POST /nodes add", needs: alters, form: "node=2&kafka=b:1&raft=b:2", status: 400}, // it has no peers
	{route: "POST /nodes remove", needs: alters, form: "node=1", status: 400},
	{route: "POST /nodes balance", needs: alters, status: 400},
	{route: "POST /nodes raise", needs: alters, status: 400},
	{route: "GET /settings", needs: "DescribeConfigs Cluster"},
	{route: "POST /settings set", needs: alters, form: "key=reconciler.moves_per_node&value=8"},
	{route: "POST /settings unset", needs: alters, form: "key=reconciler.moves_per_node"},
	{route: "POST /nodes acknowledge", needs: alters, form: "through=1"},
	{route: "GET /mirrors", needs: describes},
	{route: "GET /mirrors/{mirror}", needs: describes, status: 404}, // it has no mirror
	{route: "GET /mirrors/{mirror}/{topic}", needs: describes, status: 404},
	{route: "GET /events", needs: describes, hides: "has started"},
	{route: "GET /plan", needs: describes},
	{route: "POST /plan automatic-on", needs: alters, status: 400},
	{route: "POST /plan automatic-off", needs: alters, status: 400},
	{route: "POST /plan maintenance-on", needs: alters, form: "node=1", status: 400},
	{route: "POST /plan maintenance-off", needs: alters, form: "node=1", status: 400},
	{route: "POST /plan cancel-removal", needs: alters, form: "node=1", status: 400},
	{route: "GET /access", needs: describes},
	{route: "POST /access create", needs: alters, form: "name={fresh}&password=x&repeated=x"},
	{route: "GET /access/users/{user}", needs: describes},
	{route: "POST /access/users/{user} password", needs: alters, form: "password=x&repeated=x"},
	{route: "POST /access/users/{user} delete", needs: alters},
	{route: "POST /access/users/{user} rule", needs: alters, form: "what=write&on={topic}"},
	{route: "POST /access/users/{user} remove", needs: alters, form: "rules={rules}", after: "do=rule&what=write&on={topic}"},
	{route: "POST /access/users/{user} join", needs: alters, form: "role={fresh}"},
	{route: "POST /access/users/{user} leave", needs: alters, form: "role={fresh}", after: "do=join&role={fresh}"},
	{route: "GET /access/roles", needs: describes},
	{route: "POST /access/roles join", needs: alters, form: "role={fresh}&users={user}"},
	{route: "GET /access/quotas", needs: "DescribeConfigs Cluster"},
	{route: "POST /access/quotas set", needs: "AlterConfigs Cluster", form: "user={user}&write=1GB"},
	{route: "POST /access/quotas delete", needs: quotas, form: "user={user}", after: "do=set&user={user}&write=1GB"},
	{route: "GET /tenants"}, // It has those that the user may see.
	{route: "GET /tree", needs: describes},
	{route: "GET /tree/{node}/{actor...}", needs: describes},
	{route: "POST /tree/{node}/{actor...} fail", needs: alters, form: "how=once"},
	{route: "POST /tree/{node}/{actor...} disarm", needs: alters},
}

// publicConsoleRoutes need no session. Each has a request, and its status for an anonymous browser.
var publicConsoleRoutes = map[string]struct {
	request string
	status  int
}{
	"GET /static/": {"GET /static/none", 404},
	"GET /login":   {"GET /login", 200},
	"POST /login":  {"POST /login", 401},
	"POST /logout": {"POST /logout", 303},
	"/":            {"GET /none", 303},

	"GET /login/{provider}":          {"GET /login/none", 404},
	"GET /login/{provider}/callback": {"GET /login/none/callback", 404},
}

func TestEveryConsoleRouteHasALine(t *testing.T) {
	registered := registeredConsoleRoutes(t)
	for _, route := range registered {
		_, public := publicConsoleRoutes[route]
		if !public && !slices.ContainsFunc(consoleRoutes, func(one consoleRoute) bool { return one.route == route }) {
			t.Errorf("%s has no line in console_test.go: which permissions does it need?", route)
		}
	}
	for _, one := range consoleRoutes {
		if !slices.Contains(registered, one.route) {
			t.Errorf("%s is not found in the sources of the console", one.route)
		}
	}
}

func (c caller) browser() caller {
	return c.with("Accept", "text/html").with("Content-Type", "application/x-www-form-urlencoded")
}

// session returns a browser in which ann has logged in.
func (n *node) session(c caller) caller {
	n.t.Helper()
	response, text := n.send(c.browser(), "POST /login", "user=ann&password=ann")
	if len(response.Cookies()) == 0 {
		n.t.Fatalf("got %d and no cookie: %s", response.StatusCode, text)
	}
	return c.browser().with("Cookie", response.Cookies()[0].Name+"="+response.Cookies()[0].Value)
}

func TestEveryConsoleRouteNeedsExactlyItsPermissions(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, _ *nodeLog) {
		for _, one := range publicConsoleRoutes {
			n.expect(proxied.browser(), one.request, "user=ann&password=wrong", one.status)
		}
		user := n.session(proxied)
		for _, line := range consoleRoutes {
			n.scene().checkConsoleRoute(user, line)
		}
	})
}

func TestAHiddenGroupWithMembersDoesNotFailTheGroupsOfATopic(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, _ *nodeLog) {
		user, hidden, visible := n.session(proxied), n.scene(), n.scene()
		hidden.joinSynced()
		acls := []kmsg.CreateACLsRequestCreation{
			needsOf(n.t, "Describe Group")[0][0].binding(hidden.group, kmsg.ACLPermissionTypeDeny),
		}
		for _, one := range everything() {
			acls = append(acls, one.binding("", kmsg.ACLPermissionTypeAllow))
		}
		n.ruleFor(ann, acls...)
		if text := n.expect(user, "GET /topics/"+visible.topic+"/groups", "", 200); !strings.Contains(text, "/groups/"+visible.group) {
			n.t.Errorf("the page lacks group %s: %s", visible.group, text)
		}
	})
}

// consoleRequest prepares the scene for a line, and returns the request, its body and the text that is hidden.
func (s *scene) consoleRequest(user caller, line consoleRoute) (request, body, hidden string) {
	s.does(kmsg.AlterUserSCRAMCredentials, 0, alterUser)
	fill := strings.NewReplacer(
		"{$}", "", "{topic}", s.topic, "{fresh}", s.fresh, "{group}", s.group, "{user}", s.user, "{prefix}", s.prefix,
		"{partition}", "0", "{offset}", "0", "{node}", "1", "{actor...}", "broker/exporter", "{subject}", "a", "{id}", "1",
		"{transaction}", s.transaction,
	).Replace
	if strings.Contains(line.route, " /transactions") {
		s.begin()
	}
	confirmed := func(form string) string {
		if strings.HasPrefix(line.route, "POST /topics/") && strings.HasSuffix(line.route, " delete") {
			return "again=" + url.QueryEscape(fill(form)) + "&word=" + s.topic
		}
		if strings.HasSuffix(line.route, " abort") {
			return "again=" + url.QueryEscape(fill(form)) + "&word=abort"
		}
		return "again=" + url.QueryEscape(fill(form))
	}
	words := strings.Fields(fill(line.route))
	request = words[0] + " " + words[1] + "?" + fill(line.query)
	if line.after != "" {
		s.permit(ann, everything())
		s.expect(user, request, confirmed(line.after), 303)
		_, rules, _ := strings.Cut(s.expect(user, "GET "+words[1], "", 200), `name="rules" value="`)
		rules, _, _ = strings.Cut(rules, `"`)
		line.form = strings.ReplaceAll(line.form, "{rules}", url.QueryEscape(html.UnescapeString(rules)))
	}
	if len(words) > 2 {
		body = confirmed("do=" + words[2] + "&" + line.form)
	}
	return request, body, fill(line.hides)
}

func (s *scene) checkConsoleRoute(user caller, line consoleRoute) {
	const caches = 6 * time.Second // the console's clients keep metadata for a moment
	request, body, hidden := s.consoleRequest(user, line)
	needs, trial := needsOf(s.t, line.needs), &trial{scene: s, before: s.look()}
	for _, anonymous := range []caller{local, distant, proxied, user.with("Cookie", user.headers[len(user.headers)-1]+"x")} {
		if response, _ := s.send(anonymous.browser(), request, body); !strings.HasPrefix(response.Header.Get("Location"), "/login") {
			s.t.Errorf("%s without a session: got %d, want the login", line.route, response.StatusCode)
		}
	}
	for _, missing := range needs {
		s.permit(ann, everything(), missing...)
		time.Sleep(caches)
		if hidden == "" {
			s.expect(user, request, body, cmp.Or(line.denied, 403))
		} else if _, text := s.send(user, request, body); strings.Contains(text, hidden) {
			s.t.Errorf("%s without %s shows %s", line.route, missing, hidden)
		}
	}
	if difference := trial.difference(); difference != "" {
		s.t.Errorf("%s has changed something without a permission: %s", line.route, difference)
	}
	s.permit(ann, choices(needs)[0])
	time.Sleep(caches)
	served := 200
	if body != "" {
		served = 303
	}
	if !strings.Contains(s.expect(user, request, body, cmp.Or(line.status, served)), hidden) {
		s.t.Errorf("%s with %s lacks %s", line.route, line.needs, hidden)
	}
}
