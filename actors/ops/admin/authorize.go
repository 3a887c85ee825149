package admin

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// refusal says why a request is not served.
type refusal struct {
	status    int
	answer    string // for the caller; it never reveals whether a user exists
	reason    string // for the audit log, if that may know more than the response
	mechanism string // of the login that has failed; empty if none has
}

func unauthorized(answer string) *refusal {
	return &refusal{status: http.StatusUnauthorized, answer: answer}
}

func failedLogin(mechanism, answer, reason string) *refusal {
	return &refusal{status: http.StatusUnauthorized, answer: answer, reason: reason, mechanism: mechanism}
}

var (
	keyRequired = &refusal{
		status: http.StatusForbidden,
		answer: "this needs admin.api_key in the header " + APIKeyHeader + "; a login can replace the key only " +
			"with access.acls and without access.open_unruled",
	}
	noMetadata = &refusal{
		status: http.StatusServiceUnavailable,
		answer: "the node knows no users and ACLs yet; use admin.api_key, or, for the status and the bootstrap " +
			"of a new cluster, access.first_user",
	}
	unknownPolicy = &refusal{
		status: http.StatusServiceUnavailable,
		answer: "the node is starting, and does not know the settings of its cluster yet; ask another node",
	}
	staleMetadata = &refusal{
		status: http.StatusServiceUnavailable,
		answer: "the node is starting, and its users and ACLs may be stale; ask another node, or use admin.api_key",
	}
)

// authorize returns the caller of a request, and a refusal unless that caller may use the route. A request
// that is to be relayed needs a login even for a public route: the other node's listener may be private.
func (o *Options) authorize(r *http.Request, route Route, relay bool) (who caller, refused *refusal) {
	if who = callerOf(r); o.Access.Update != nil {
		panic("BUG: got the access rules of the start, want those of Options.current")
	}
	if o.Access.Closed != "" && (route.Exposure != Public || relay) {
		return who, &refusal{status: http.StatusForbidden, answer: o.Access.Closed}
	}
	isOpen := route.Exposure == Public || o.Access.isPublic(route.Exposure) && !o.Access.isForeign(r)
	if isOpen && (!relay || who.source == fromConsole) {
		return who, nil
	}
	if who.source == fromListener {
		if o.Access.lacksTLS(r) {
			return who, tlsRequired
		}
		if who, refused = o.authenticate(r, route.bootstrap && !relay); refused != nil {
			return who, refused
		}
		if !who.trusted && o.needsAPIKey(route, relay) {
			return who, keyRequired
		}
	}
	if o.Access.Unknown && o.trustsLocal() && (!route.reads() && !route.bootstrap || relay && !o.isOwn(r)) {
		return who, unknownPolicy
	}
	return who, o.Access.check(who, route)
}

// isOwn reports whether the parameter node names this node.
func (o *Options) isOwn(r *http.Request) bool {
	return r.URL.Query().Get(nodeParameter) == fmt.Sprint(o.Status().NodeID)
}

// needsAPIKey reports whether no login can replace the key. Unless ACLs deny by default, every user may have
// the permissions on the cluster, or be able to create the ACL for them, so the key would guard nothing.
func (o *Options) needsAPIKey(route Route, relay bool) bool {
	return o.APIKey != "" && !o.Access.DeniesByDefault && (route.Exposure == Protected || relay)
}

func (a *Access) isStarting() bool { return a.Starting != nil && a.Starting() }

// byMetadata makes a refusal temporary if it rests on users or ACLs that the node may still be replaying, so
// that a command which waits for the node goes on waiting.
func (a *Access) byMetadata(refused *refusal) *refusal {
	if a.isStarting() {
		refused.status = http.StatusServiceUnavailable
		refused.answer += ", as far as this node knows while it is starting"
	}
	return refused
}

func (a *Access) isPublic(exposure Exposure) bool {
	switch exposure {
	case Public:
		return true
	case PublicMetrics:
		return !a.RequireLogin || a.PublicMetrics
	case PublicByDefault:
		return !a.RequireLogin
	}
	return false
}

// check applies the ACLs to a caller that is authenticated.
func (a *Access) check(who caller, route Route) *refusal {
	if who.trusted || a.Logins == nil { // without logins there are no ACLs
		return nil
	}
	client, env := who.Client, *a.Env
	if !a.hasMetadata() {
		env.Settings.Access, env.ClusterAccess = *env.Access(), nil
		env.Settings.Access.Unruled = false // ACLs that are not loaded yet must not count as absent
	}
	client.Principal = cmp.Or(client.Principal, request.Anonymous) // the empty principal is that of a broker
	switch {
	case !env.May(client, route.Operation, acl.Cluster):
		return a.byMetadata(&refusal{status: http.StatusForbidden, answer: fmt.Sprintf(
			"%s from %s lacks the permission %s on the cluster", client.Principal, client.Host, route.Operation)})
	case !route.reads() && !route.bootstrap && a.isStarting():
		return staleMetadata
	}
	return nil
}

// refuse answers a request that is not served, and adds it to the audit log.
func (o *Options) refuse(w http.ResponseWriter, route Route, who caller, refused *refusal) {
	o.Access.audit(route, who, refused)
	o.Access.challenge(w.Header(), refused)
	http.Error(w, refused.answer, refused.status)
}

// challenge names the accepted authentication schemes in the header of a 401 response.
func (a *Access) challenge(header http.Header, refused *refusal) {
	if a.Logins != nil && refused.status == http.StatusUnauthorized {
		header.Add("WWW-Authenticate", `Basic realm="chronik", charset="UTF-8"`)
		if slices.Contains(a.Logins.Mechanisms(), login.OAuthBearer) {
			header.Add("WWW-Authenticate", `Bearer realm="chronik"`)
		}
	}
}

func (a *Access) audit(route Route, who caller, refused *refusal) {
	switch reason := cmp.Or(refused.reason, refused.answer); {
	case a.Env == nil, who.optional:
	case refused.mechanism != "":
		a.Env.RecordFailedLogin(who.Client, refused.mechanism, reason)
	default:
		a.Env.Audit.Record(audit.Event{
			Kind: audit.Refused, Time: a.Env.Now(), Reason: route.Pattern + ": " + reason,
			Principal: cmp.Or(who.Principal, request.Anonymous), Host: who.Host, Listener: listenerName,
			Action: route.Operation.String(), Resources: []string{acl.Cluster.Type.String() + ":" + acl.Cluster.Name},
			Outcome: protocol.ClusterAuthorizationFailed.String(),
		})
	}
}
