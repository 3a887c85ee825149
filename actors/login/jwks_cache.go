package login

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/backoff"
)

const (
	// keysPause is the minimum time between two JWKS refreshes that tokens with unknown keys trigger.
	keysPause = 5 * time.Second

	// fileRefresh is the maximum refresh interval of a JWKS in a local file, which is cheap to read.
	fileRefresh = time.Minute

	// maxWaitingForKeys bounds the authentications that wait for a refresh.
	maxWaitingForKeys = 1000
)

// keysBackoff paces the attempts after a failed refresh.
var keysBackoff = backoff.Policy{Min: time.Second, Max: time.Minute}

// jwksCache holds the latest JWKS of an issuer, and refreshes it on a background goroutine. The keys stay in
// use until a refresh succeeds, so clients can authenticate while the provider is down. Only a token with an
// unknown key waits for a refresh.
type jwksCache struct {
	read    keySource
	refresh time.Duration
	pause   time.Duration // minimum time between refreshes that clients trigger
	log     zerolog.Logger

	keys    atomic.Pointer[keySet]   // nil before the first successful read
	next    atomic.Pointer[keysRead] // the next read, which has not begun
	last    atomic.Pointer[keysRead] // the newest read that has ended; nil before the first
	logged  []droppedKey             // already logged; only the refreshing goroutine uses it
	wanted  chan struct{}
	waiting atomic.Int64
	stop    context.CancelFunc
	stopped chan struct{}
}

// keysRead is one read of the JWKS. err is valid once over is closed.
type keysRead struct {
	over chan struct{}
	err  error
}

func newJWKSCache(read keySource, o OAuthOptions) *jwksCache {
	k := &jwksCache{
		read: read, refresh: o.Refresh, pause: o.pause, log: o.Log,
		wanted: make(chan struct{}, 1), stopped: make(chan struct{}),
	}
	k.next.Store(&keysRead{over: make(chan struct{})})
	return k
}

// start reads the JWKS after pause, and then periodically until close.
func (k *jwksCache) start(pause time.Duration) {
	ctx, stop := context.WithCancel(context.Background())
	k.stop = stop
	go k.run(ctx, pause)
}

// newest returns the current keys. The set is empty before the first read.
func (k *jwksCache) newest() keySet {
	if keys := k.keys.Load(); keys != nil {
		return *keys
	}
	return keySet{}
}

// failure returns the error of the newest read that has ended.
func (k *jwksCache) failure() error {
	if last := k.last.Load(); last != nil {
		return last.err
	}
	return nil
}

func (k *jwksCache) close() {
	k.stop()
	<-k.stopped
}

func (k *jwksCache) run(ctx context.Context, pause time.Duration) {
	defer close(k.stopped)
	var retry time.Duration
	var began time.Time
	for failed := false; k.sleep(ctx, pause, began); {
		began = time.Now()
		err := k.renew(ctx)
		switch {
		case ctx.Err() != nil:
		case err != nil && !failed:
			k.log.Warn().Err(err).Bool("have_older", k.keys.Load() != nil).Msg("cannot read the JWKS")
		case err == nil && failed:
			k.log.Info().Msg("the JWKS can be read again")
		}
		if failed = err != nil; failed {
			retry = keysBackoff.Next(retry)
			pause = min(retry, k.refresh)
		} else {
			pause, retry = k.refresh, 0
		}
	}
}

// sleep waits until the next refresh is due, or is requested by await. It returns false when ctx ends.
func (k *jwksCache) sleep(ctx context.Context, pause time.Duration, began time.Time) bool {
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

// renew reads the JWKS once and wakes the callers of await.
func (k *jwksCache) renew(ctx context.Context) (err error) {
	this := k.next.Swap(&keysRead{over: make(chan struct{})})
	defer func() {
		if crash := recover(); crash != nil { // untrusted input must not crash the process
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
func (k *jwksCache) logDropped(dropped []droppedKey) {
	for _, key := range dropped {
		if slices.Contains(k.logged, key) {
			continue
		}
		level := zerolog.WarnLevel
		if key.expected {
			level = zerolog.InfoLevel
		}
		k.log.WithLevel(level).Str("kid", key.id[:min(len(key.id), maxQuotedBytes)]).Int("position", key.position).
			Str("reason", key.reason).Msg("dropped a key of the JWKS")
	}
	k.logged = dropped
}

// await waits for the end of a read that begins after the call.
func (k *jwksCache) await(ctx context.Context) error {
	if k.waiting.Add(1) > maxWaitingForKeys {
		k.waiting.Add(-1)
		return errors.New("too many authentications wait for the JWKS")
	}
	defer k.waiting.Add(-1)
	next := k.next.Load() // load it first, since the requested read may finish at once
	select {
	case k.wanted <- struct{}{}:
	default: // a refresh is requested already and has not begun
	}
	select {
	case <-next.over:
		return next.err
	case <-k.stopped:
		return errors.New("the node stops")
	case <-ctx.Done():
		return errors.New("reading the JWKS took too long")
	}
}
