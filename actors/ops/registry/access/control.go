package access

import (
	"cmp"
	"net/http"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/registry/rest"
	"github.com/chronik-go/chronik/actors/request"
)

// listenerName is the name of the registry's listener in the audit log.
const listenerName = "registry"

// Control identifies the callers of the registry. It is safe for concurrent use.
type Control struct {
	env         *request.Env
	logins      *admin.Authenticator
	crossOrigin http.CrossOriginProtection
}

// New returns a Control that accepts the credentials of options. options.Env must be set.
func New(options admin.Access) *Control {
	return &Control{env: options.Env, logins: admin.NewAuthenticator(options, listenerName)}
}

// Authenticate returns the sender of a request to the listener. If it returns false, it has sent the refusal.
func (c *Control) Authenticate(w http.ResponseWriter, r *http.Request) (rest.Caller, bool) {
	// A page of another site must not use the browser's address, cached password or certificate.
	if err := c.crossOrigin.Check(r); err != nil {
		rest.WriteError(w, http.StatusForbidden, http.StatusForbidden, err.Error())
		return nil, false
	}
	client, refused := c.logins.Authenticate(w.Header(), r)
	if refused != nil {
		rest.WriteError(w, refused.Status, refused.Status, refused.Message)
		return nil, false
	}
	return &caller{c.env, client}, true
}

// Caller returns the caller for a user that the console has authenticated. An empty principal is anonymous.
func (c *Control) Caller(principal string, groups acl.Groups, host string) rest.Caller {
	return &caller{c.env, request.Client{
		Principal: cmp.Or(principal, request.Anonymous), Groups: groups, Host: host, Listener: listenerName,
	}}
}

// As returns a replacement for Authenticate that attributes every request to the same Caller.
func (c *Control) As(principal string, groups acl.Groups, host string,
) func(http.ResponseWriter, *http.Request) (rest.Caller, bool) {
	who := c.Caller(principal, groups, host)
	return func(http.ResponseWriter, *http.Request) (rest.Caller, bool) { return who, true }
}
