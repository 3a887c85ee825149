package registrytest

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/rest"
)

// Store is a rest.Store whose log is in memory. It is safe for concurrent use. The timestamps of its
// records count from 1.
type Store struct {
	current atomic.Pointer[catalog.Catalog]

	mu      sync.Mutex
	builder *catalog.Builder
	next    int64 // the offset of the next record
}

// NewStore returns an empty store.
func NewStore() *Store {
	s := &Store{builder: catalog.NewBuilder()}
	s.current.Store(s.builder.Snapshot())
	return s
}

// Handler returns the REST API of a new, empty registry without authentication.
func Handler() http.Handler { return NewStore().Handler() }

// Handler returns the REST API of the store, without authentication.
func (s *Store) Handler() http.Handler { return rest.Handler(rest.Options{Store: s}) }

// Current implements rest.Store.
func (s *Store) Current() (*catalog.Catalog, error) { return s.current.Load(), nil }

// Sync implements rest.Store.
func (s *Store) Sync(context.Context) (*catalog.Catalog, error) { return s.Current() }

// Update implements rest.Store.
func (s *Store) Update(_ context.Context, change func(*catalog.Catalog) ([]catalog.Record, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	records, err := change(s.current.Load())
	if err != nil {
		return err
	}
	for _, r := range records {
		r.Timestamp = cmp.Or(r.Timestamp, s.next+1)
		if err := s.builder.Apply(s.next, r); err != nil {
			return err
		}
		s.next++
	}
	s.current.Store(s.builder.Snapshot())
	return nil
}

// Append adds records to the log, as an import of another registry's topic does.
func (s *Store) Append(records ...catalog.Record) error {
	return s.Update(context.Background(), func(*catalog.Catalog) ([]catalog.Record, error) {
		return records, nil
	})
}
