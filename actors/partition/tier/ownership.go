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
	// ownershipTTL is how long uploads rely on the last ownership check.
	ownershipTTL = 10 * time.Second
	// unownedBackoff is the back-off from which on a prefix without an owner is reported as a problem.
	unownedBackoff = 4 * time.Second
)

// errUnowned means that this node sees an empty prefix. Only the controller's node acquires an empty prefix.
// Otherwise, with a folder that is not shared, each node would acquire its own, and a partition's old records
// would be on one disk that its other replicas cannot read.
var errUnowned = errors.New("all nodes need the same one, and a folder has to be shared among them")

// ownershipChecked is the result of an ownership check.
type ownershipChecked struct {
	ownership archive.Ownership
	err       error
}

// ensureOwnership reports whether the last ownership check is still valid. If not, it starts another check.
func (a *actor) ensureOwnership(c *kit.Context) bool {
	if c.Now().Before(a.until) {
		return true
	}
	if a.checkingOwner || !a.ownerRetry.due(c.Now()) {
		return false
	}
	a.checkingOwner = true
	var ownership archive.Ownership
	prefix, acquires := a.options.Prefix, a.options.IsController()
	a.tasks.Go(c, func(ctx context.Context) (err error) {
		if acquires {
			ownership, err = prefix.Acquire(ctx)
		} else if ownership, err = prefix.Confirm(ctx); errors.Is(err, archive.ErrEmpty) {
			err = fmt.Errorf("%w: %w", err, errUnowned)
		}
		return err
	}, func(err error) any { return ownershipChecked{ownership, err} })
	return false
}

// maybeAcquirePrefix makes the controller's node acquire the prefix once a tiered topic exists, even if that
// node leads no tiered partition itself.
func (a *actor) maybeAcquirePrefix(c *kit.Context) {
	current := a.options.Image()
	if a.ownership.Owner != 0 || a.searched == current.Version() || !a.options.IsController() {
		return
	}
	a.searched = current.Version()
	for topic := range current.Topics() {
		if kafkaconfig.IsTiered(topic.Configs) {
			a.ensureOwnership(c)
			return
		}
	}
}

func (a *actor) onOwnershipChecked(c *kit.Context, m ownershipChecked) {
	if m.err == nil && a.ownershipProblem() != nil {
		c.Log().Info().Stringer("bucket", a.options.Prefix.Bucket()).Msg("the bucket can be used again")
	}
	a.checkingOwner = false
	a.ownerRetry.after(c.Now(), m.err)
	if problem := a.ownershipProblem(); problem != nil {
		a.log.Error().Err(problem).Msg("cannot use the bucket; records stay on the local disk")
	}
	if m.err == nil {
		a.ownership, a.until = m.ownership, c.Now().Add(ownershipTTL)
		a.startTasks(c)
	}
}

// ownershipProblem returns the error of the last ownership check, if the operator should see it.
func (a *actor) ownershipProblem() error {
	if errors.Is(a.ownerRetry.err, errUnowned) && a.ownerRetry.pause < unownedBackoff {
		return nil
	}
	return a.ownerRetry.err
}
