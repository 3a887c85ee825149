package login

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

const (
	// keysPause is the least time between two reads that clients cause by tokens with unknown keys.
	keysPause = 5 * time.Second

	// keysRetry and slowestKeysRetry bound the pause after a read that failed, which doubles each time.
	keysRetry        = time.Second
	slowestKeysRetry = time.Minute

	// fileRefresh is how often a file is read at least: that costs nothing.
	fileRefresh = time.Minute

	// mostWaitingForKeys bounds the logins that wait for a read.
	mostWaitingForKeys = 1000
)

// keyring holds the newest keys of the issuer. What it has stays in use until there is something better:
// while the URL is down, everybody goes on to log in. A goroutine reads; only logins whose key is unknown
// wait for it.
type keyring struct {
	read    keySource
	refresh time.Duration
	pause   time.Duration // the least one between reads that clients cause
	log     zerolog.Logger

	keys    atomic.Pointer[keySet]   // nil before the first read that went well
	next    atomic.Pointer[keysRead] // which has not begun
	last    atomic.Pointer[keysRead] // the newest read that has ended; nil before the first
	logged  []droppedKey             // what the log has said; only the reading goroutine uses it
	wanted  chan struct{}
	waiting atomic.Int64
	stop    context.CancelFunc
	stopped chan struct{}
}

// keysRead is one read of the keys. The error may be looked at once it is over.
type keysRead struct {
	over chan struct{}
	err  error
}

func newKeyring(read keySource, o OAuthOptions) *keyring {
	k := &keyring{
		read: read, refresh: o.Refresh, pause: o.pause, log: o.Log,
		wanted: make(chan struct{}, 1), stopped: make(chan struct{}),
	}
	k.next.Store(&keysRead{over: make(chan struct{})})
	return k
}

// start reads the keys after a pause, and again and again until close.
func (k *keyring) start(pause time.Duration) {
	ctx, stop := context.WithCancel(context.Background())
	k.stop = stop
	go k.run(ctx, pause)
}

// newest returns the keys, none before the first read.
func (k *keyring) newest() keySet {
	if keys := k.keys.Load(); keys != nil {
		return *keys
	}
	return keySet{}
}

// failure returns the error of the newest read that has ended.
func (k *keyring) failure() error {
	if last := k.last.Load(); last != nil {
		return last.err
	}
	return nil
}

func (k *keyring) close() {
	k.stop()
	<-k.stopped
}

func (k *keyring) run(ctx context.Context, pause time.Duration) {
	defer close(k.stopped)
	retry := keysRetry
	var began time.Time
	for failed := false; k.rest(ctx, pause, began); {
		began = time.Now()
		err := k.renew(ctx)
		switch {
		case ctx.Err() != nil:
		case err != nil && !failed:
			k.log.Warn().Err(err).Bool("have_older", k.keys.Load() != nil).Msg("cannot read the keys of tokens")
		case err == nil && failed:
			k.log.Info().Msg("the keys of tokens can be read again")
		}
		if failed = err != nil; failed {
			pause, retry = min(retry, k.refresh), min(2*retry, slowestKeysRetry)
		} else {
			pause, retry = k.refresh, keysRetry
		}
	}
}

// rest waits for the next read, which may come earlier if a login wants it. It returns false when ctx ends.
func (k *keyring) rest(ctx context.Context, pause time.Duration, began time.Time) bool {
	due := time.NewTimer(pause)
	defer due.Stop()
	select {
	case <-due.C:
		return true
	case <-ctx.Done():
		return false
	case <-k.wanted:
	}
	due.Reset(time.Until(began.Add(k.pause)))
	select {
	case <-due.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// renew reads the keys once and tells those who wait.
func (k *keyring) renew(ctx context.Context) (err error) {
	this := k.next.Swap(&keysRead{over: make(chan struct{})})
	defer func() {
		if crash := recover(); crash != nil { // what strangers write must not end the process
			err = errors.New("reading them failed in an unexpected way")
		}
		this.err = err
		k.last.Store(this)
		close(this.over)
	}()
	keys, err := k.read(ctx)
	if err == nil || len(keys.dropped) > 0 {
		k.logDropped(keys.dropped)
	}
	if err != nil {
		return err
	}
	k.keys.Store(&keys)
	return nil
}

// logDropped names each dropped key once, and not again at every refresh.
func (k *keyring) logDropped(dropped []droppedKey) {
	for _, key := range dropped {
		if slices.Contains(k.logged, key) {
			continue
		}
		level := zerolog.WarnLevel
		if key.expected {
			level = zerolog.InfoLevel
		}
		k.log.WithLevel(level).Str("kid", key.id[:min(len(key.id), longestQuoted)]).Int("position", key.position).
			Str("reason", key.reason).Msg("dropped a key of the JWKS")
	}
	k.logged = dropped
}

// await waits for the end of a read that begins after the call.
func (k *keyring) await(ctx context.Context) error {
	if k.waiting.Add(1) > mostWaitingForKeys {
		k.waiting.Add(-1)
		return errors.New("too many logins wait for the keys of their tokens")
	}
	defer k.waiting.Add(-1)
	next := k.next.Load() // before asking for it: it may begin and end at once
	select {
	case k.wanted <- struct{}{}:
	default: // somebody has asked, and nobody has begun
	}
	select {
	case <-next.over:
		return next.err
	case <-k.stopped:
		return errors.New("the node stops")
	case <-ctx.Done():
		return errors.New("reading the keys of tokens took too long")
	}
}
