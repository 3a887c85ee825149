package rights

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/protocol/batch"
)

// onTenantNode runs a test against a node with all HTTP listeners, where ann is the admin of her own tenant, bob
// that of the foreign one, and root a super user.
func onTenantNode(t *testing.T, test func(*node)) {
	withTenants(t, func(t *testing.T, change func(*config.Config)) {
		onHTTPNode(t, func(c *config.Config) {
			change(c)
			c.Admin.RequireLogin, c.Registry.Bind, c.Access.SuperUsers = true, registryAddress, "User:root"
		}, func(n *node, _ *nodeLog) {
			_ = n.member("root").conn.Close() // Only the user is needed.
			n.joinTenant(own, ann, true)
			n.joinTenant(foreign, "User:bob", true)
			n.tenantScene(ownedTypes...).begin()
			n.rule(nil)
			test(n)
		})
	})
}

// expectInTenant is expect for an answer that may name the foreign tenant only if the request does.
func (n *node) expectInTenant(c caller, request, body string, want int) string {
	n.t.Helper()
	text := n.expect(c, request, body, want)
	if at := strings.Index(text, foreign); at >= 0 && !strings.Contains(request+body, foreign) {
		n.t.Errorf("%s names what another tenant has: %.300s", request, text[max(0, at-150):])
	}
	return text
}

// The admin API is about the whole cluster, so a tenant gets only what is public.
func TestATenantNeitherSeesNorChangesAnotherThroughTheAdminAPI(t *testing.T) {
	onTenantNode(t, func(n *node) {
		time.Sleep(5 * time.Second) // The nodes measure the usage every second.
		for _, route := range admin.Table() {
			line, exists := httpRoutes[route.Pattern]
			if !exists {
				n.t.Errorf("%s has no line in routes_test.go: may a tenant use it?", route.Pattern)
			} else if request := requestOf(route.Pattern); line.needs != "" {
				n.expectInTenant(local.as("ann", "ann"), request, line.body, 403)
			} else {
				n.expectInTenant(distant, request, "", 200)
				if _, text := n.send(local.as("ann", "ann"), request, ""); strings.Contains(text, foreign) {
					n.t.Errorf("%s names another tenant to one that has logged in", request)
				}
			}
		}
		if text := n.expect(local.as("root", "root"), "GET /metrics", "", 200); !strings.Contains(text, `tenant="`+foreign) {
			n.t.Error("the metrics of an administrator lack the foreign tenant")
		}
	})
}

// reach says what a tenant gets from a route of the registry.
type reach int

const (
	ownSubject reach = iota // It serves the tenant's subjects, and refuses the others.
	ownPart                 // Its answer has only the tenant's subjects.
	nothing                 // It needs a permission on the cluster.
	everybodys              // It says nothing of subjects.
)

const (
	fullLevel, readWrite = `{"compatibility":"FULL"}`, `{"mode":"READWRITE"}`
	ofSubject            = "/subjects/{subject}"
	ofVersion            = ofSubject + "/versions/{version}"
)

// tenantRoute is a request about a subject, in whose texts {subject} and {schema} stand for the subject and its
// schema.
type tenantRoute struct {
	reach  reach
	body   string
	first  string // a request with the body that prepares for this one
	status int    // for the tenant's own subject; 0 means 200
}

// tenantRegistryRoutes has a line for each route of the registry.
var tenantRegistryRoutes = map[string]tenantRoute{
	"GET /schemas/ids/{id}":          {},
	"GET /schemas/ids/{id}/schema":   {},
	"GET /schemas/ids/{id}/subjects": {},
	"GET /schemas/ids/{id}/versions": {},
	"GET /schemas/guids/{guid}":      {},
	"GET /schemas/guids/{guid}/ids":  {},
	"GET /schemas/types":             {reach: everybodys},
	"GET /schemas":                   {reach: ownPart},
	"GET /subjects":                  {reach: ownPart},

	"POST " + ofSubject:                  {body: "{schema}"},
	"DELETE " + ofSubject:                {},
	"GET " + ofSubject + "/metadata":     {},
	"GET " + ofSubject + "/versions":     {},
	"POST " + ofSubject + "/versions":    {body: `{"schema":"{\"type\":\"record\",\"name\":\"a\",\"fields\":[]}"}`},
	"GET " + ofVersion:                   {},
	"DELETE " + ofVersion:                {},
	"GET " + ofVersion + "/schema":       {},
	"GET " + ofVersion + "/referencedby": {},
	"GET " + ofVersion + "/referencedBy": {},
	"POST " + ofVersion + "/tags":        {body: "{}", status: 422}, // Tags are not supported.

	"POST /compatibility" + ofSubject + "/versions":      {body: "{schema}"},
	"POST /compatibility" + ofVersion:                    {body: "{schema}"},
	"GET /associations" + ofSubject:                      {},
	"GET /associations/resources/{resource}":             {reach: ownPart},
	"GET /associations/resources/{namespace}/{resource}": {reach: ownPart},

	"GET /config":              {reach: nothing},
	"PUT /config":              {reach: nothing, body: fullLevel},
	"DELETE /config":           {reach: nothing},
	"GET /config/{subject}":    {first: "PUT /config/{subject}", body: fullLevel},
	"PUT /config/{subject}":    {body: fullLevel},
	"DELETE /config/{subject}": {first: "PUT /config/{subject}", body: fullLevel},
	"GET /mode":                {reach: nothing},
	"PUT /mode":                {reach: nothing, body: readWrite},
	"DELETE /mode":             {reach: nothing},
	"GET /mode/{subject}":      {first: "PUT /mode/{subject}", body: readWrite},
	"PUT /mode/{subject}":      {body: readWrite},
	"DELETE /mode/{subject}":   {first: "PUT /mode/{subject}", body: readWrite},

	"GET /contexts":               {reach: everybodys},
	"DELETE /contexts/{context}":  {reach: nothing},
	"GET /v1/metadata/id":         {reach: everybodys},
	"GET /v1/metadata/version":    {reach: everybodys},
	"GET /v1/metadata/deployment": {reach: everybodys},
	"GET /":                       {reach: everybodys},
	"POST /":                      {reach: everybodys},
}

func registryUser(name string) caller {
	user := registryClient.as(name, name)
	user.to = registryAddress
	return user
}

// addSubject registers a subject of a tenant, with a schema that names it and with an association. The result
// fills in the parameters of a route.
func (n *node) addSubject(prefix string) func(string) string {
	n.scenes++
	subject := fmt.Sprint(prefix, "subject", n.scenes)
	text := fmt.Sprintf(`{"type":"record","name":"a","doc":%q,"fields":[]}`, subject)
	schema := fmt.Sprintf(`{"schema":%q,"metadata":{"properties":{"a":"b"}}}`, text)
	var stored struct {
		ID   int
		GUID string
	}
	n.expect(registryUser("root"), "POST /subjects/"+subject+"/versions", schema, 200)
	version := n.expect(registryUser("root"), "GET /subjects/"+subject+"/versions/1", "", 200)
	if err := json.Unmarshal([]byte(version), &stored); err != nil {
		n.t.Fatal(err)
	}
	key := fmt.Appendf(nil, `{"keytype":"ASSOC","resourceName":"shared","resourceNamespace":"all",`+
		`"resourceType":"topic","associationType":"value","subject":%q,"magic":0}`, subject)
	association := batch.Record{Timestamp: time.Now().UnixMilli(), Key: key, Value: []byte(`{"resourceId":"shared"}`)}
	r := (&scene{topic: systemtopics.Schemas}).request(kmsg.Produce, 9).(*kmsg.ProduceRequest)
	r.Acks, r.TimeoutMillis, r.Topics[0].Partitions[0].Records = -1, 5000, batch.Build(batch.Options{}, association)
	n.allow("", everything(), nil)
	unguard := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: topicConfig, ResourceName: systemtopics.Schemas, // No route writes an association.
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "deletion.protection", Value: new("false")}},
	}}}
	if got := codes(n.administer(unguard)) + codes(n.ask(r)); got != "" {
		n.t.Fatal(got)
	}
	n.rule(nil)
	return strings.NewReplacer("{subject}", subject, "{schema}", schema, "{id}", fmt.Sprint(stored.ID),
		"{guid}", stored.GUID, "{version}", "1", "{resource}", "shared", "{namespace}", "all", "{context}", ".eu").Replace
}

// registryState returns what an administrator sees of the registry and of a subject.
func (n *node) registryState(fill func(string) string) (state string) {
	for _, path := range []string{"/schemas", "/config", "/mode", "/config/{subject}", "/mode/{subject}"} {
		_, text := n.send(registryUser("root"), "GET "+fill(path), "")
		state += text
	}
	return state
}

// checkSubjectRoute sends a request for a foreign subject, and then for one of the tenant.
func (n *node) checkSubjectRoute(user caller, request string, line tenantRoute) {
	for _, prefix := range []string{foreign, own} {
		fill, want := n.addSubject(prefix), cmp.Or(line.status, 200)
		if line.reach == nothing || line.reach == ownSubject && prefix == foreign {
			want = 403
		}
		if line.first != "" {
			n.expect(registryUser("root"), fill(line.first), line.body, 200)
		}
		before := n.registryState(fill)
		text := n.expectInTenant(user, fill(request), fill(line.body), want)
		if line.reach == ownPart && prefix == own && !strings.Contains(text, fill("{subject}")) {
			n.t.Errorf("%s lacks the tenant's own subject: %.300s", request, text)
		}
		if (want == 403 || prefix == foreign) && n.registryState(fill) != before {
			n.t.Errorf("%s has changed what the tenant does not own", request)
		}
	}
}

func TestATenantNeitherSeesNorChangesAnotherThroughTheRegistry(t *testing.T) {
	onTenantNode(t, func(n *node) {
		routes := n.registryRoutes()
		if len(routes) < len(tenantRegistryRoutes) {
			n.t.Errorf("got %d routes for %d lines", len(routes), len(tenantRegistryRoutes))
		}
		for _, route := range routes {
			request := route[1] + " " + route[2]
			line, exists := tenantRegistryRoutes[request]
			if !exists {
				n.t.Errorf("%s has no line in tenant_web_test.go: what does a tenant get from it?", request)
				continue
			}
			if strings.HasSuffix(request, "}/metadata") {
				request += "?key=a&value=b"
			}
			n.checkSubjectRoute(registryUser("ann"), request, line)
		}
	})
}

// tenantSchemaPages has the routes of the console whose lines in consoleRoutes are for a node without a registry.
var tenantSchemaPages = map[string]tenantRoute{
	"GET /schemas":                         {reach: ownPart},
	"GET /schemas/subjects/{subject}":      {},
	"GET /schemas/subjects/{subject}/diff": {},
	"GET /schemas/ids/{id}":                {},
	"GET /schemas/add":                     {reach: everybodys},
	"POST /schemas/add add": {
		body: "again=do%3Dadd%26type%3DAVRO%26subject%3D{subject}-new%26schema%3D%2522int%2522", status: 303,
	},
}

func TestATenantNeitherSeesNorChangesAnotherThroughTheConsole(t *testing.T) {
	onTenantNode(t, func(n *node) {
		user := n.session(proxied)
		for _, route := range registeredConsoleRoutes(n.t) {
			_, isKnown := publicConsoleRoutes[route]
			if line, exists := tenantSchemaPages[route]; exists {
				n.checkSubjectRoute(user, strings.TrimSuffix(route, " add"), line)
				continue
			}
			for _, line := range consoleRoutes {
				if line.route == route && !strings.Contains(route, " /schemas") {
					isKnown = true
					n.checkPageInTenant(user, line)
				}
			}
			if !isKnown {
				n.t.Errorf("%s has no line in console_test.go or tenant_web_test.go: what does a tenant get from it?", route)
			}
		}
		if text := n.expectInTenant(user, "GET /tenants", "", 200); !strings.Contains(text, own+"team") {
			n.t.Errorf("the page lacks her tenant: %s", text)
		}
	})
}

// checkPageInTenant makes each resource of a line foreign in turn, and then none.
func (n *node) checkPageInTenant(user caller, line consoleRoute) {
	try := func(isAllowed bool, foreignTypes ...acl.ResourceType) {
		s := n.tenantScene(foreignTypes...)
		request, body, hidden := s.consoleRequest(user, line)
		n.rule(nil)
		n.ruleFor(ann)
		time.Sleep(6 * time.Second) // The console's clients keep metadata for a moment.
		trial, served := &trial{scene: s, before: s.look()}, 200
		if body != "" {
			served = 303
		}
		if isAllowed {
			if text := n.expectInTenant(user, request, body, cmp.Or(line.status, served)); !strings.Contains(text, hidden) {
				n.t.Errorf("%s lacks %s of the tenant", request, hidden)
			}
			return
		}
		denied := cmp.Or(line.denied, 403)
		if strings.HasSuffix(line.route, " move") && slices.Contains(foreignTypes, kmsg.ACLResourceTypeTopic) {
			denied = 400 // The offsets of a foreign topic are hidden, so the group has none to move.
		} else if strings.HasSuffix(line.route, " abort") {
			denied = 404 // A foreign transaction is hidden.
		}
		if hidden == "" {
			n.expectInTenant(user, request, body, denied)
		} else if _, text := n.send(user, request, body); strings.Contains(text, hidden) {
			n.t.Errorf("%s shows %s to another tenant", request, hidden)
		}
		if difference := trial.difference(); difference != "" {
			n.t.Errorf("%s has changed what the tenant does not own: %s", request, difference)
		}
	}
	needs, tried := needsOf(n.t, line.needs), []acl.ResourceType(nil)
	for _, need := range needs {
		if r, isOwned := need.ownedRight(); isOwned && !slices.Contains(tried, r.on) {
			tried = append(tried, r.on)
			try(false, r.on)
		}
	}
	try(beyondTenant(needs, true) == nil)
}
