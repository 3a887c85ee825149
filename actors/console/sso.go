package console

import (
	"context"
	"net/url"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/protocol"
)

// ssoMechanism is the name of single sign-on in the audit log.
const ssoMechanism = "OIDC"

// SSOResponse is a provider's redirect back to the console, after its state has been checked.
type SSOResponse struct {
	Request      login.AuthRequest // the request that it answers
	Query        url.Values
	From         string // HOST:PORT of the browser
	LoggedOutURL string // where the provider sends the browser after a logout
}

// SignOn completes a single sign-on, and records the outcome in the audit log. The error is a *login.Error.
func (h *Host) SignOn(ctx context.Context, provider *login.SSO, response SSOResponse) (Entry, error) {
	who, err := provider.Finish(ctx, response.Request, response.Query, response.LoggedOutURL)
	if err != nil {
		h.RecordFailedSignOn(provider, response.From, err)
		return Entry{}, err
	}
	h.Env.Record(auditClient(who.Principal, response.From), audit.LoggedIn, ssoMechanism, protocol.None)
	return Entry{
		Principal: who.Principal, Groups: who.Groups, Until: who.Until, SSO: true, LogoutURL: who.LogoutURL,
		validity: who.Validity,
	}, nil
}

// RecordFailedSignOn writes to the audit log why the single sign-on of the browser at an address has failed.
func (h *Host) RecordFailedSignOn(provider *login.SSO, from string, err error) {
	h.Env.RecordFailedLogin(auditClient("", from), ssoMechanism, provider.Name()+": "+causeOf(err))
}
