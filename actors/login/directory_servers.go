package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/serveronly"
)

// probeInterval is how often each server is probed, so that the status does not depend on logins.
const probeInterval = 30 * time.Second

// DirectoryClient speaks LDAP with the server at a URL. Its methods return when ctx ends. Any error but a
// Rejection means that the server is unusable.
type DirectoryClient interface {
	LogIn(ctx context.Context, url, user, password string) (DirectoryEntry, error)
	// Probe does as much of a login as is possible without a user.
	Probe(ctx context.Context, url string) error
}

// DirectoryEntry has the names of a user and of the user's groups, as the directory spells them.
type DirectoryEntry struct {
	User   string
	Groups []string
}

// Rejection is the reason, for the log, why a directory that works does not let a user in.
type Rejection string

// Error implements error.
func (r Rejection) Error() string { return string(r) }

// LDAP has the constructor of the DirectoryClient, in a program that links cmd/extensions/ldap.
var LDAP serveronly.Slot[func(config.LDAP) (DirectoryClient, error)]

// NewDirectoryClient checks the settings and reads the CA file. It makes no network request. Its errors begin
// with the key of a setting.
func NewDirectoryClient(settings config.LDAP) (DirectoryClient, error) {
	newClient, err := LDAP.Get("ldap.url")
	if err != nil {
		return nil, err
	}
	return newClient(settings)
}

type directoryServer struct {
	url     string
	failure atomic.Pointer[string] // of the last request; nil if the server has answered it
}

type directoryRequest func(ctx context.Context, client DirectoryClient, url string) error

// askAny asks one server after the other until one answers. Those that have failed last time come last.
func (d *Directory) askAny(ctx context.Context, request directoryRequest) (err error) {
	var working, failing []*directoryServer
	for _, server := range d.servers {
		if server.failure.Load() == nil {
			working = append(working, server)
		} else {
			failing = append(failing, server)
		}
	}
	for _, server := range append(working, failing...) {
		var answered bool
		if answered, err = d.ask(ctx, server, request); answered {
			break
		}
	}
	return err
}

// ask sends a request to one server, and notes whether that works.
func (d *Directory) ask(
	ctx context.Context, server *directoryServer, request directoryRequest,
) (answered bool, err error) {
	limited, cancel := context.WithTimeout(ctx, d.options.Settings.Timeout)
	defer cancel()
	err = request(limited, *d.client.Load(), server.url)
	switch _, rejected := errors.AsType[Rejection](err); {
	case err == nil, rejected:
		if server.failure.Swap(nil) != nil {
			d.options.Log.Info().Str("url", server.url).Msg("an LDAP server works again")
		}
		return true, err
	case ctx.Err() != nil: // The client has left, which says nothing about the server.
		return false, ctx.Err()
	case limited.Err() != nil:
		err = fmt.Errorf("no answer within %v", d.options.Settings.Timeout)
	}
	err = fmt.Errorf("%s: %w", server.url, err)
	if server.failure.Swap(new(err.Error())) == nil {
		d.options.Log.Warn().Err(err).Msg("an LDAP server cannot be used")
	}
	return false, err
}

func (d *Directory) probe(ctx context.Context, server *directoryServer) {
	for ctx.Err() == nil {
		_, _ = d.ask(ctx, server, func(ctx context.Context, client DirectoryClient, url string) error {
			return client.Probe(ctx, url) // ask keeps the result.
		})
		select {
		case <-time.After(probeInterval):
		case <-ctx.Done():
		}
	}
}

// outage returns the failures of all servers, or nil if one of them works.
func (d *Directory) outage() error {
	var failures []string
	for _, server := range d.servers {
		failure := server.failure.Load()
		if failure == nil {
			return nil
		}
		failures = append(failures, *failure)
	}
	return errors.New(strings.Join(failures, "; "))
}

// Problems returns a sentence if no user of the directory can log in. A nil Directory has none.
func (d *Directory) Problems() []string {
	if d == nil {
		return nil
	}
	reason := d.options.Closed()
	if err := d.outage(); err != nil {
		reason = cmp.Or(reason, err.Error())
	}
	if reason == "" {
		return nil
	}
	return []string{"the users of the LDAP directory cannot log in: " + reason}
}
