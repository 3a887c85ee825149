package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

const (
	// minPollInterval is the minimum time between two reads of the files, however many clients connect.
	minPollInterval = time.Second
	// idlePollInterval is how often the files are read while no client connects.
	idlePollInterval = 10 * time.Second
	// settled is the age at which a changed file counts as complete. Certificate and key are written one
	// after the other, and a chain is often assembled in several writes.
	settled = 200 * time.Millisecond
)

// Options describe the listener that uses the certificates. The zero value is usable.
type Options struct {
	Listener string // its name, in logs and metrics
	Log      zerolog.Logger
	Metrics  *Metrics // nil: none

	// Peer says that the files are those of the links between nodes, where each side verifies the other.
	Peer bool
	// HasPeers says, together with Peer, that the configuration lists other nodes.
	HasPeers bool
	// OwnClient says that commands present the listener's own certificate if it requires one of its clients.
	OwnClient bool
	// Hosts are the names under which the listener is reached. The certificate should name one of them.
	Hosts []string
	// KeepHosts are names that a renewal must not lose. The certificate in use need not have any of them.
	KeepHosts []string
	// MinVersion raises the lowest TLS version, which is 1.2, or 1.3 with Peer.
	MinVersion uint16
	// Disconnect reports whether to close the open connections of revoked certificates. Nil means always.
	Disconnect func() bool
	// Strict reports as problems, and not as warnings, the defects that only unusual clients or peers accept.
	// It is for a check before a start: a running node has to stay healthy with files that work.
	Strict bool
}

// Reloader holds the latest usable certificate of a listener, and reloads it when its files change. It is
// safe for concurrent use.
type Reloader struct {
	*Monitor

	files   Files
	options Options
	server  *tls.Config
	current atomic.Pointer[credentials] // for new connections
	revoked atomic.Pointer[revocations] // nil without Files.CRL
	open    connections
	opened  time.Time    // the monotonic origin of next; the wall clock may be set back
	next    atomic.Int64 // when to poll again

	polling   sync.Mutex   // held during a poll; only Reload waits for it
	candidate *credentials // the changed files, kept so that refused ones are not checked every second
	refused   string       // why the changed files are not in use

	refusedLists error        // why the CRL file is not in use
	enforced     *revocations // the lists for which open connections were last closed
}

// Open reads and checks the files. The error names the file and what is wrong with it. Defects that need not
// keep a node from starting are in the Status.
func Open(files Files, options Options) (*Reloader, error) {
	k := &Reloader{Monitor: newMonitor(&options), files: files, options: options, opened: time.Now()}
	set, err := files.read()
	if err != nil {
		return nil, err
	}
	first, err := load(set, &options, k.opened)
	if err == nil {
		err = first.startError()
	}
	if err != nil {
		return nil, err
	}
	k.server = tlspolicy.New()
	k.server.MinVersion, k.server.GetConfigForClient = first.config.MinVersion, k.forClient
	k.current.Store(first)
	if files.CRL != "" {
		if err := k.refreshRevocations(0); err != nil {
			return nil, fmt.Errorf("crl: %w", err)
		}
		k.open.chains, k.enforced = map[weak.Pointer[connection]][][]*x509.Certificate{}, k.revoked.Load()
	}
	k.report()
	k.start(k.poll)
	return k, nil
}

// Server returns the configuration for tls.Server. All connections of the listener share it, and each new one
// gets the newest certificate. With Options.Peer, its GetConfigForClient also returns the configuration for
// a connection that the node makes; package tls calls that function only on the side that listens.
func (k *Reloader) Server() *tls.Config { return k.server }

// forClient is called in each handshake.
func (k *Reloader) forClient(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	k.poll()
	if k.files.CRL != "" {
		return k.guard(k.current.Load().config, hello.Conn), nil
	}
	return k.current.Load().config, nil
}

// poll reads the files if that is due. One goroutine polls while the others use the current certificate, so
// a hanging file system delays only one client.
func (k *Reloader) poll() {
	now := time.Since(k.opened)
	if int64(now) < k.next.Load() || !k.polling.TryLock() {
		return
	}
	defer k.polling.Unlock()
	if int64(now) < k.next.Load() {
		return // another goroutine has polled meanwhile
	}
	k.examine(now)
}

// Reload reads the files at once, and from now on opens them with the passwords in changed. It returns why
// the files cannot be used; the earlier ones then stay in use.
func (k *Reloader) Reload(changed Files) error {
	k.polling.Lock()
	defer k.polling.Unlock()
	f := &k.files
	f.Password, f.KeyPassword, f.CAPassword = changed.Password, changed.KeyPassword, changed.CAPassword
	now := time.Since(k.opened)
	if k.examine(now); k.next.Load() == int64(now+settled) { // A file was written a moment ago.
		time.Sleep(settled)
		k.examine(time.Since(k.opened))
	}
	if refused := k.Status().Refused; refused != "" {
		return errors.New(refused)
	}
	inUse := k.current.Load().files // A wrong password for unchanged files would show only at the next start.
	inUse.source = *f
	_, err := inUse.decode()
	return err
}

// examine reads the files, and publishes the status. The caller holds k.polling.
func (k *Reloader) examine(now time.Duration) {
	k.next.Store(int64(now + minPollInterval))
	k.reloadIfOutdated()
	k.refresh(now)
	if k.files.CRL != "" {
		k.refusedLists = k.refreshRevocations(now)
		k.disconnectRevoked()
	}
	k.report()
}

// reloadIfOutdated chooses the chain again when a certificate has expired, since the files in use may have
// its successor.
func (k *Reloader) reloadIfOutdated() {
	current, now := k.current.Load(), time.Now()
	if !current.outdated(now) {
		return
	}
	again, err := load(current.files, &k.options, now)
	if err != nil { // The successor is unusable, so the chain stays and is reported as it is.
		kept := *current
		kept.loaded, kept.defects = now, nil
		kept.add(brokenChain, problem, err)
		kept.add(brokenChain, problem, kept.check(&k.options))
		again = &kept
	}
	k.current.Store(again)
}

// refresh switches to changed files if they are usable, and otherwise records why they are not.
func (k *Reloader) refresh(now time.Duration) {
	set, err := k.files.read()
	switch age := time.Since(set.modified()); {
	case err != nil:
	case set.equal(&k.current.Load().files):
		if k.refused != "" {
			k.log.Info().Msg("certificate files are again those that are in use")
		}
	case age >= 0 && age < settled:
		k.next.Store(int64(now + settled))
		return
	default:
		err = k.renew(set)
	}
	k.refused = ""
	if err != nil {
		k.refused = err.Error()
	}
}

// renew validates changed files and puts them into use for new connections.
func (k *Reloader) renew(set fileSet) error {
	if now := time.Now(); k.candidate == nil || !set.equal(&k.candidate.files) || k.candidate.outdated(now) {
		candidate, err := load(set, &k.options, now)
		if err != nil {
			return err
		}
		k.candidate = candidate
	}
	if err := k.candidate.mayReplace(k.current.Load(), &k.options); err != nil {
		return err
	}
	before := k.current.Swap(k.candidate)
	if k.options.Peer && before.verifyClient(k.candidate.chain) != nil {
		k.log.Warn().Msg("the earlier CA file does not cover the new certificate; nodes with that file refuse it")
	}
	leaf := k.candidate.chain[0]
	k.log.Info().Str("certificate", pemfile.Describe(leaf)).Time("ends", leaf.NotAfter).
		Msg("new connections use the changed certificate files")
	return nil
}

func (k *Reloader) report() {
	current := k.current.Load()
	status := current.status(&k.options, k.opened, time.Now())
	status.Refused = k.refused
	if k.refusedLists != nil {
		status.Refused = strings.TrimPrefix(k.refused+"; "+k.refusedLists.Error(), "; ")
	}
	if lists := k.revoked.Load(); lists != nil {
		lists.describe(&status, current, &k.options, time.Now())
	}
	k.publish(status)
}
