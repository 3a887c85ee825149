package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

// users has the groups of each user, and implements storage.UserStore.
type users map[string][]string

var staff = users{"pia": {"payments"}, "ivo": {"payments", "interns"}}

func (u users) ExampleClientID() string                     { return "unused" }
func (u users) GetUserByUsername(name string) *storage.User { return u.GetUserByID(name) }

func (u users) GetUserByID(name string) *storage.User {
	if u[name] == nil {
		return nil
	}
	return &storage.User{ID: name, Username: name, Password: name}
}

// client is the console's registration, whose address is known only after the provider has started.
type client struct {
	op.Client
	console  string
	lifetime time.Duration
}

func (c client) RedirectURIs() []string           { return []string{c.console + "/login/staff/callback"} }
func (c client) PostLogoutRedirectURIs() []string { return []string{c.console + "/login"} }
func (c client) IDTokenLifetime() time.Duration   { return c.lifetime }

// store adds groups, mandatory PKCE and a record of logouts to the library's storage in memory.
type store struct {
	*storage.Storage

	mu      sync.Mutex
	client  client
	logouts []string
}

func newStore() *store {
	web := storage.WebClient("console", "console-secret")
	return &store{
		Storage: storage.NewStorageWithClients(staff, map[string]*storage.Client{web.GetID(): web}),
		client:  client{Client: web, lifetime: time.Hour},
	}
}

func (s *store) GetClientByClientID(_ context.Context, id string) (op.Client, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id != s.client.GetID() {
		return nil, errors.New("no such client")
	}
	return s.client, nil
}

func (s *store) CreateAuthRequest(ctx context.Context, r *oidc.AuthRequest, user string) (op.AuthRequest, error) {
	if r.CodeChallengeMethod != oidc.CodeChallengeMethodS256 || r.Nonce == "" {
		return nil, errors.New("PKCE with S256 and a nonce are required")
	}
	return s.Storage.CreateAuthRequest(ctx, r, user)
}

func (s *store) SetUserinfoFromRequest(
	ctx context.Context, info *oidc.UserInfo, request op.IDTokenRequest, scopes []string,
) error {
	info.AppendClaims("groups", staff[request.GetSubject()])
	return s.Storage.SetUserinfoFromRequest(ctx, info, request, scopes)
}

func (s *store) TerminateSession(ctx context.Context, user, clientID string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.logouts = append(s.logouts, user)
	return s.Storage.TerminateSession(ctx, user, clientID)
}
