package listener

import (
	"time"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// credentialPollInterval is how often a listener looks for changed credentials. A subscription to the
// metadata would be quicker, but a script that creates thousands of users would then wake every connection
// thousands of times.
const credentialPollInterval = time.Second

// credentials identifies one version of the cluster's passwords, delegation tokens and roles. The sets
// are immutable, so == notices every change.
type credentials struct {
	passwords users.Set
	tokens    users.Tokens
	roles     acl.Set // A new role revokes the OAuth tokens that have a group of its name.
	settings  string  // The revision of the cluster's settings, which can lock out the users of a directory.
	enforced  bool    // access.disconnect_revoked
}

// pollCredentials has all connections check their credentials if any credential has changed. A connection
// also checks when its client has authenticated, which covers the changes before that moment.
func (a *Actor) pollCredentials(c *kit.Context) {
	env := a.options.Shared.Env
	if a.options.Config.Authenticator == nil {
		a.poll.Stop()
		return
	}
	latest := env.Image()
	current := credentials{
		latest.Users(), latest.Tokens(), latest.ACLs(), latest.Policy()[image.PolicyRevision],
		env.Access().DisconnectRevoked,
	}
	if current != a.credentials && (current.enforced || a.credentials.enforced) {
		a.credentials = current
		for _, child := range c.Children() {
			child.Tell(conn.CheckCredential{})
		}
	}
}
