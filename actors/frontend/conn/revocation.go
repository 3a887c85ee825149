package conn

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/protocol"
)

var (
	errTokenExpired = errors.New("the token has expired")
	errKilled       = errors.New("an administrator has closed the connection")
)

// credential is the state of a client's authentication.
//
// Invariant: expiry is the only timer that sends CheckCredential.
type credential struct {
	validity login.Validity // of the SASL credential; nil without one
	expiry   kit.Timer      // of the client's token
	refusal  kit.Timer      // delays a failed authentication; see respondSASL
}

// check returns why the credential is no longer valid. Otherwise it schedules another check for its expiry.
func (r *credential) check(c *kit.Context) error {
	if r.expiry != nil {
		r.expiry.Stop()
	}
	switch expires, revoked := r.validity(); {
	case revoked != nil, expires.IsZero():
		return revoked
	case expires.After(c.Now()):
		r.expiry = c.After(expires.Sub(c.Now()), CheckCredential{})
		return nil
	}
	return errTokenExpired
}

// checkCredential closes the connection if its credential was revoked or has expired.
func (a *Actor) checkCredential(c *kit.Context) {
	if a.credential.validity != nil && a.phase != closed && a.shared.Env.Access().DisconnectRevoked {
		if err := a.credential.check(c); err != nil {
			a.disconnect(c, endedRevoked, err)
		}
	}
}

// withholdsToken checks the credential at once if a request returns delegation tokens, and reports whether
// that has closed the connection. A token would outlast the revocation, so the listener's poll is too late.
// The check is repeated when a token has been created: a lagging node may learn only then that the metadata
// log has the deletion of the user before the token.
func (a *Actor) withholdsToken(c *kit.Context, r *protocol.Request) bool {
	if key := kmsg.Key(r.Key); key != kmsg.CreateDelegationToken && key != kmsg.DescribeDelegationToken {
		return false
	}
	a.checkCredential(c)
	return a.phase == closed
}

// disconnect closes the connection without answering its open requests, and audits that. Draining would let
// a waiting fetch deliver records to a client that has lost its access.
func (a *Actor) disconnect(c *kit.Context, reason string, cause error) {
	if a.phase != closed {
		a.shared.Env.RecordDisconnect(a.client, cause.Error())
		a.close(c, reason, nil)
	}
}

// Kill closes the given connections, and returns when all of them are closed or ctx has ended. Any goroutine
// outside an actor may call it.
func Kill(ctx context.Context, connections []Info) error {
	for _, one := range connections {
		one.actor.Tell(kill{})
	}
	for _, one := range connections {
		select {
		case <-one.closed:
		case <-ctx.Done():
			return fmt.Errorf("the connection from %s has not closed yet: %w", one.Address, ctx.Err())
		}
	}
	return nil
}
