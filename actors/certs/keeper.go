package certs

import (
	"crypto/tls"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/pemfile"
)

const (
	// lookEvery is how often the files are read at most, however many clients connect.
	lookEvery = time.Second
	// lookAnyway is how often they are read without clients.
	lookAnyway = 10 * time.Second
	// settled is the age from which on a file counts as complete. Certificate and key are written one after the
	// other, and a chain of certificates is often put together piece by piece.
	settled = 200 * time.Millisecond
)

// Options say whose certificates they are. The zero value works.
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
	// Strict reports as problems, and not as warnings, the defects that only unusual clients or peers accept.
	// It is for a check before a start: a running node has to stay healthy with files that work.
	Strict bool
}

// Keeper has the newest usable certificate of a listener. Any goroutine may use it.
type Keeper struct {
	*Monitor

	files   Files
	options Options
	server  *tls.Config
	current atomic.Pointer[credentials] // for new connections
	born    time.Time                   // the times below count from here: the machine's clock may be set back
	next    atomic.Int64                // when to look again

	looking   sync.Mutex   // held while somebody looks; nobody waits for it
	candidate *credentials // the changed files, kept so that refused ones are not checked every second
	refused   string       // why the changed files are not in use
}

// Open reads and checks the files. The error names the file and what is wrong with it. Defects that need not
// keep a node from starting are in the Status.
func Open(files Files, options Options) (*Keeper, error) {
	k := &Keeper{Monitor: newMonitor(&options), files: files, options: options, born: time.Now()}
	set, err := files.read()
	if err != nil {
		return nil, err
	}
	first, err := load(set, &options, k.born)
	if err == nil {
		err = first.startError()
	}
	if err != nil {
		return nil, err
	}
	k.server = &tls.Config{MinVersion: first.config.MinVersion, GetConfigForClient: k.forClient}
	k.current.Store(first)
	k.report()
	k.start(k.look)
	return k, nil
}

// Server returns the configuration for tls.Server. All connections of the listener share it, and each new one
// gets the newest certificate. With Options.Peer, its GetConfigForClient also returns the configuration for
// a connection that the node makes; package tls calls that function only on the side that listens.
func (k *Keeper) Server() *tls.Config { return k.server }

// forClient is called in each handshake.
func (k *Keeper) forClient(*tls.ClientHelloInfo) (*tls.Config, error) {
	k.look()
	return k.current.Load().config, nil
}

// look reads the files if it is time to. One goroutine does it while the others go on with what is there, so
// that a file system that does not answer delays one client and not all.
func (k *Keeper) look() {
	now := time.Since(k.born)
	if int64(now) < k.next.Load() || !k.looking.TryLock() {
		return
	}
	defer k.looking.Unlock()
	if int64(now) < k.next.Load() {
		return // somebody has looked between the two lines above
	}
	k.next.Store(int64(now + lookEvery))
	k.reloadIfOutdated()
	k.refresh(now)
	k.report()
}

// reloadIfOutdated chooses the chain again when a certificate has expired, since the files in use may have
// its successor.
func (k *Keeper) reloadIfOutdated() {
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

// refresh takes changed files if they can be used. Else all stays as it is.
func (k *Keeper) refresh(now time.Duration) {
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

// renew makes changed files those of new connections, or returns why not.
func (k *Keeper) renew(set fileSet) error {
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

func (k *Keeper) report() {
	current := k.current.Load()
	status := current.status(&k.options, k.born, time.Now())
	status.Refused = k.refused
	k.publish(status)
}
