package kerberos

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/login"
)

// A generation holds maxLogins authenticators, in about 10 MiB. One principal gets only a part of that, so it
// cannot lock out the others. Further logins are refused until the next generation begins.
const (
	maxLogins            = 400_000
	maxLoginsOfPrincipal = maxLogins / 4
)

var errReplay = errors.New("its authenticator was used before: this is a replay")

// replayCache remembers authenticators for as long as their time is within the clock skew (RFC 4120, section
// 3.2.3). It forgets a whole generation at once, and so needs neither a sweep nor a goroutine.
type replayCache struct {
	span time.Duration // of a generation; a client whose clock is ahead stays acceptable for twice the skew

	mu                sync.Mutex
	current, previous generation
	// complete is the time after which the cache has all authenticators. Earlier ones may have been used before
	// the node started, or may have been forgotten before its clock was set back.
	complete time.Time
}

type generation struct {
	begun, newest time.Time
	seen          map[[16]byte]struct{}
	logins        map[string]int // by principal
}

func newReplayCache(skew time.Duration, now time.Time) *replayCache {
	return &replayCache{span: 2 * skew, current: newGeneration(now), complete: now}
}

func newGeneration(now time.Time) generation {
	return generation{begun: now, seen: map[[16]byte]struct{}{}, logins: map[string]int{}}
}

// add records the ciphertext of an authenticator that a principal has made at a time. An exchange with mutual
// authentication does not depend on a complete cache, since its last message needs a key that is new.
func (c *replayCache) add(ciphertext []byte, principal string, made, now time.Time, isMutual bool) error {
	hash := sha256.Sum256(ciphertext)
	id := [16]byte(hash[:])
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.current.begun) > c.span {
		if c.previous.newest.After(c.complete) {
			c.complete = c.previous.newest
		}
		c.previous, c.current = c.current, newGeneration(now)
	}
	_, isCurrent := c.current.seen[id]
	_, isPrevious := c.previous.seen[id]
	switch {
	case isCurrent || isPrevious:
		return errReplay
	case !isMutual && !made.After(c.complete):
		return fmt.Errorf("its authenticator is older than the node's replay cache, so %w", login.ErrTryAgain)
	case len(c.current.seen) >= maxLogins || c.current.logins[principal] >= maxLoginsOfPrincipal:
		return fmt.Errorf("the replay cache has no room for its authenticator, so %w", login.ErrTryAgain)
	}
	c.current.seen[id] = struct{}{}
	c.current.logins[principal]++
	if made.After(c.current.newest) {
		c.current.newest = made
	}
	return nil
}
