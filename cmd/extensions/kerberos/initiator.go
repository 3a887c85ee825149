package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	krb5conf "github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/sasl"
	franz "github.com/twmb/franz-go/pkg/sasl/kerberos"

	"github.com/chronik-go/chronik/internal/kerberosclient"
	"github.com/chronik-go/chronik/internal/pemfile"
)

// kdcTimeout bounds the wait for a ticket. The library gives each attempt at a KDC five seconds.
const kdcTimeout = 30 * time.Second

// initiator implements sasl.Mechanism. Each login reads the files and asks the KDC, so there are no tickets
// to renew, and a rotated keytab or a new kinit counts at once.
type initiator struct{ kerberosclient.Options }

func newInitiator(options kerberosclient.Options) (sasl.Mechanism, error) {
	i := initiator{options}
	if _, err := i.newClient(); err != nil {
		return nil, fmt.Errorf("%w: %w", kerberosclient.ErrNoTicket, err)
	}
	return i, nil
}

// Name implements sasl.Mechanism.
func (initiator) Name() string { return "GSSAPI" }

// Authenticate implements sasl.Mechanism.
func (i initiator) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, kdcTimeout, errors.New("the KDC does not answer"))
	defer cancel()
	address = strings.ToLower(cmp.Or(i.Aliases[address], address))
	var (
		session sasl.Session
		first   []byte
		err     error
	)
	result := make(chan error, 1)
	go func() { // The library takes no context.
		result <- safely(func() error {
			user, err := i.newClient()
			if err == nil {
				defer user.Destroy()
				mechanism := franz.Auth{Client: user, Service: cmp.Or(i.Service, "kafka")}.AsMechanism()
				session, first, err = mechanism.Authenticate(ctx, address)
			}
			return err
		})
	}()
	select {
	case err = <-result:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w for %s: %w", kerberosclient.ErrNoTicket, address, err)
	}
	return discreetSession{session}, first, nil
}

// discreetSession replaces the library's error, which has the checksum that a forged token lacks.
type discreetSession struct{ sasl.Session }

// Challenge implements sasl.Session.
func (s discreetSession) Challenge(message []byte) (done bool, reply []byte, err error) {
	if done, reply, err = s.Session.Challenge(message); err != nil {
		err = errors.New("the broker's answer was not made with the key of the Kerberos ticket")
	}
	return done, reply, err
}

func (i initiator) newClient() (*client.Client, error) {
	settings, err := readKrb5Conf(cmp.Or(i.Config, "/etc/krb5.conf"))
	switch {
	case err != nil:
		return nil, err
	case i.Keytab != "":
		return i.fromKeytab(settings)
	}
	return i.fromCache(settings)
}

// readKrb5Conf reads the first existing file of a list.
func readKrb5Conf(list string) (settings *krb5conf.Config, err error) {
	var file pemfile.File
	for _, path := range filepath.SplitList(list) {
		if file, err = pemfile.ReadRegular(path); !errors.Is(err, os.ErrNotExist) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	err = safely(func() (err error) {
		settings, err = krb5conf.NewFromString(string(file.Text))
		return err
	})
	if settings == nil { // With settings, the error is only about a directive of Kerberos 4.
		return nil, fmt.Errorf("%s: %w", file.Path, err)
	}
	defaults := &settings.LibDefaults
	defaults.DefaultTGSEnctypeIDs = aesTypes
	if !strings.Contains(string(file.Text), "dns_lookup_kdc") {
		defaults.DNSLookupKDC = true // It is the default of MIT and Java, but not of the library.
	}
	return settings, nil
}

// isWanted reports whether Principal, which may be empty or lack its realm, names a principal.
func (i initiator) isWanted(components []string, realm string) bool {
	spellings := []string{"", strings.Join(components, "/"), principalName(components, realm)}
	return slices.Contains(spellings, i.Principal)
}

func (i initiator) fromKeytab(settings *krb5conf.Config) (*client.Client, error) {
	path := strings.TrimPrefix(i.Keytab, "FILE:")
	keys, principals, err := readKeytab(path, i.isWanted)
	switch {
	case err != nil:
		return nil, err
	case len(principals) == 0:
		return nil, fmt.Errorf("%s has no AES key of %s", path, cmp.Or(i.Principal, "any principal"))
	case len(principals) > 1:
		return nil, fmt.Errorf("%s has the keys of %s; name one principal", path, strings.Join(principals, ", "))
	}
	// The KDC has only the newest keys, and must not choose a type that the keytab lacks.
	version, newest, offered := uint32(0), keytab.New(), []int32(nil)
	for _, entry := range keys.Entries {
		version = max(version, entry.KVNO)
	}
	for _, keyType := range aesTypes {
		for _, entry := range keys.Entries {
			if entry.KVNO == version && entry.Key.KeyType == keyType {
				newest.Entries, offered = append(newest.Entries, entry), append(offered, keyType)
			}
		}
	}
	settings.LibDefaults.DefaultTktEnctypeIDs = offered
	owner := newest.Entries[0].Principal
	// Active Directory does not answer the library's request for FAST as it expects.
	return client.NewWithKeytab(strings.Join(owner.Components, "/"), owner.Realm, newest, settings,
		client.DisablePAFXFAST(true)), nil
}

func (i initiator) fromCache(settings *krb5conf.Config) (user *client.Client, err error) {
	path := strings.TrimPrefix(cmp.Or(i.Cache, fmt.Sprint("/tmp/krb5cc_", os.Getuid())), "FILE:")
	file, err := pemfile.ReadRegular(path)
	if err != nil {
		return nil, fmt.Errorf("the ticket cache has to be a file; run kinit with KRB5CCNAME=FILE:PATH (%w)", err)
	}
	var cache credentials.CCache
	if safely(func() (err error) {
		if err = cache.Unmarshal(file.Text); err == nil {
			user, err = client.NewFromCCache(&cache, settings)
		}
		return err
	}) != nil {
		return nil, fmt.Errorf("%s is no ticket cache with a ticket-granting ticket; run kinit", path)
	}
	owner := cache.DefaultPrincipal
	if !i.isWanted(owner.PrincipalName.NameString, owner.Realm) {
		return nil, fmt.Errorf("%s has the tickets of %s, and not of %s", path,
			principalName(owner.PrincipalName.NameString, owner.Realm), i.Principal)
	}
	if user.AffirmLogin() != nil { // Without a keytab, it only looks at the clock.
		return nil, fmt.Errorf("the tickets in %s have expired; run kinit", path)
	}
	return user, nil
}
