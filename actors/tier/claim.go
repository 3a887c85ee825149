package tier

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/storage/archive"
)

const (
	// claimHolds is for how long uploads rely on what the bucket has said about its owner.
	claimHolds = 10 * time.Second
	// foundingPause is the pause from which on it is no longer usual that the prefix is still unclaimed.
	foundingPause = 4 * time.Second
)

// errUnclaimed says that this node sees an empty prefix. Only the node that leads the metadata claims one:
// with a folder that is not shared, each node would claim its own, and a partition's old records would be on
// one disk that its other replicas cannot read.
var errUnclaimed = errors.New("all nodes need the same one, and a folder has to be shared among them")

// claimed says who owns the bucket.
type claimed struct {
	claim archive.Claim
	err   error
}

// holdsClaim tells whether the claim is fresh, and asks for a new one if not.
func (a *actor) holdsClaim(c *kit.Context) bool {
	if c.Now().Before(a.until) {
		return true
	}
	if a.claiming || !a.asking.due(c.Now()) {
		return false
	}
	a.claiming = true
	var claim archive.Claim
	place, founds := a.options.Place, a.options.Controls()
	a.errands.Go(c, func(ctx context.Context) (err error) {
		if founds {
			claim, err = place.Claim(ctx)
		} else if claim, err = place.Confirm(ctx); errors.Is(err, archive.ErrEmpty) {
			err = fmt.Errorf("%w: %w", err, errUnclaimed)
		}
		return err
	}, func(err error) any { return claimed{claim, err} })
	return false
}

// maybeFound has the node that leads the metadata claim the prefix for the others, also if it leads no tiered
// partition itself.
func (a *actor) maybeFound(c *kit.Context) {
	current := a.options.Image()
	if a.claim.Owner != 0 || a.searched == current.Version() || !a.options.Controls() {
		return
	}
	a.searched = current.Version()
	for topic := range current.Topics() {
		if kafkaconfig.IsTiered(topic.Configs) {
			a.holdsClaim(c)
			return
		}
	}
}

func (a *actor) onClaimed(c *kit.Context, m claimed) {
	if m.err == nil && a.claimProblem() != nil {
		c.Log().Info().Stringer("bucket", a.options.Place.Bucket()).Msg("the bucket can be used again")
	}
	a.claiming = false
	a.asking.after(c.Now(), m.err)
	if problem := a.claimProblem(); problem != nil {
		a.log.Error().Err(problem).Msg("cannot use the bucket; records stay on the local disk")
	}
	if m.err == nil {
		a.claim, a.until = m.claim, c.Now().Add(claimHolds)
		a.begin(c)
	}
}

// claimProblem returns why this node has no claim, if somebody should hear of that.
func (a *actor) claimProblem() error {
	if errors.Is(a.asking.err, errUnclaimed) && a.asking.pause < foundingPause {
		return nil
	}
	return a.asking.err
}
