package registry

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/capacity"
)

const (
	// updateTimeout bounds an Update with its wait in the queue and all its attempts.
	updateTimeout = 25 * time.Second
	// maxUpdates bounds the updates that run or wait on one node. Further ones get ErrBusy.
	maxUpdates = 1024
)

// Store is the handle of a node's registry. It outlives restarts of the actor, and any goroutine may use it.
// Sync and Update block, so actors send messages to Address instead.
type Store struct {
	system  *kit.System
	address kit.Address
	state   atomic.Pointer[state]
	updates atomic.Int32
	writing chan struct{} // It holds a token while an update runs.

	writes, conflicts atomic.Uint64
}

// state is what the actor publishes. Catalog is nil until the topic has been read.
type state struct {
	Snapshot
	problem problem
}

// Status describes the registry of a node.
type Status struct {
	Ready   bool // The topic has been read, and there is no problem.
	Counts  catalog.Counts
	Problem string // why writes are refused, and what the operator can do
}

// NewStore returns the handle of the actor that has, or will have, the given address.
func NewStore(system *kit.System, address kit.Address) *Store {
	s := &Store{system: system, address: address, writing: make(chan struct{}, 1)}
	s.state.Store(new(state))
	return s
}

// Address returns the address that receives Sync, Append and Yield.
func (s *Store) Address() kit.Address { return s.address }

// Current returns this node's newest catalog, which may lack recent writes of other nodes. It does not wait
// and needs no quorum. It fails while the topic is first read, is being restored, or has been deleted.
func (s *Store) Current() (*catalog.Catalog, error) {
	snapshot, err := s.snapshot()
	return snapshot.Catalog, err
}

func (s *Store) snapshot() (Snapshot, error) {
	switch now := s.state.Load(); {
	case now.problem.stopsReads:
		return Snapshot{}, now.problem
	case now.Catalog == nil:
		return Snapshot{}, ErrLoading
	default:
		return now.Snapshot, nil
	}
}

// Status returns the state of the registry without waiting.
func (s *Store) Status() (status Status) {
	now := s.state.Load()
	if now.Catalog != nil {
		status.Ready, status.Counts = true, now.Catalog.Counts()
	}
	if now.problem.exists() {
		status.Ready, status.Problem = false, now.problem.Error()
	}
	return status
}

// Footprint yields what the catalog counts in a capacity account, with its topic as the user.
func (s *Store) Footprint(yield func(string, capacity.Amount) bool) {
	if c := s.state.Load().Catalog; c != nil {
		yield(Topic, capacity.Amount{Count: int64(c.Counts().Schemas), Bytes: c.Bytes()})
	}
}

// Admit returns an error unless an account has room for the records of a change. isNew says that they add a
// schema.
func Admit(account *capacity.Account, records []catalog.Record, isNew bool) error {
	admit, bytes := account.AdmitGrowth, 0
	if isNew {
		admit = account.Admit
	}
	for _, record := range records {
		bytes += len(record.Key) + len(record.Value)
	}
	if refusal := admit(capacity.Schemas, Topic, int64(bytes)); refusal != nil {
		return catalog.Errorf(catalog.CodeNotPermitted, "%s", refusal.Message)
	}
	return nil
}

// Sync returns a catalog that includes every write that any node has acknowledged before the call. Without a
// quorum it fails after RequestTimeout, with an error that wraps context.DeadlineExceeded.
func (s *Store) Sync(ctx context.Context) (*catalog.Catalog, error) {
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout+callTimeout) // A replaced actor does not answer.
	defer cancel()
	synced, err := kit.Ask[Synced](ctx, s.system, s.address, func(replyTo kit.Address) any {
		return Sync{ReplyTo: replyTo}
	})
	if err != nil {
		return nil, err
	}
	return synced.Catalog, synced.Err
}

// Update calls change with a synced catalog, and appends the records that it returns as one batch. If another
// write comes first, Update calls change again. An error of change is returned as it is.
func (s *Store) Update(ctx context.Context, change func(*catalog.Catalog) ([]catalog.Record, error)) error {
	defer s.updates.Add(-1)
	if s.updates.Add(1) > maxUpdates {
		return ErrBusy
	}
	ctx, cancel := context.WithTimeout(ctx, updateTimeout)
	defer cancel()
	// The sync comes before the queue, so that concurrent updates share one round trip to the quorum.
	if _, err := s.Sync(ctx); err != nil {
		return err
	}
	select {
	case s.writing <- struct{}{}:
		defer func() { <-s.writing }()
	case <-ctx.Done():
		return fmt.Errorf("wait for earlier writes to the schema registry: %w", ctx.Err())
	}
	err := s.attempt(ctx, change)
	if errors.Is(err, ErrConflict) {
		defer s.address.Tell(Yield{})
	}
	for errors.Is(err, ErrConflict) {
		if _, err = s.Sync(ctx); err == nil {
			err = s.attempt(ctx, change)
		}
	}
	return err
}

func (s *Store) attempt(ctx context.Context, change func(*catalog.Catalog) ([]catalog.Record, error)) error {
	snapshot, err := s.snapshot()
	if err != nil {
		return err
	}
	records, err := change(snapshot.Catalog)
	if err != nil || len(records) == 0 {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	appended, err := kit.Ask[Appended](ctx, s.system, s.address, func(replyTo kit.Address) any {
		return Append{
			At: snapshot.Position, IDFloor: snapshot.Catalog.IDFloor(), Records: records, ReplyTo: replyTo,
		}
	})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	}
	return appended.Err
}
