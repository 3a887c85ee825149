package archive

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/storage/bucket"
)

// unconditional is one client of a service that lets the later of two writes win. Its requests take up to
// 200 ms.
type unconditional struct {
	bucket.Bucket
	random *rand.Rand
}

func (u unconditional) String() string { return "s3://unconditional" }

func (u unconditional) delay() {
	time.Sleep(time.Duration(u.random.Int64N(int64(200 * time.Millisecond))))
}

func (u unconditional) Put(ctx context.Context, name string, body bucket.Body) error {
	u.delay()
	return errors.Join(u.Bucket.Remove(ctx, name), u.Bucket.Put(ctx, name, body))
}

func (u unconditional) List(ctx context.Context, folder string) ([]bucket.Object, error) {
	u.delay()
	return u.Bucket.List(ctx, folder)
}

func TestOneOfSeveralClustersGetsAPrefixWithoutConditionalWrites(t *testing.T) {
	for seed := range uint64(200) {
		synctest.Test(t, func(t *testing.T) {
			b, clusters := newBucket(t), []string{"a", "b", "c"}
			errs := make([]error, len(clusters))
			var all sync.WaitGroup
			for i, cluster := range clusters {
				prefix := prefixOf(unconditional{b, rand.New(rand.NewPCG(seed, uint64(i)))}, cluster)
				all.Go(func() { _, errs[i] = prefix.Acquire(t.Context()) })
			}
			all.Wait()
			owner, err := prefixOf(b, "").ReadOwnership(t.Context())
			must(t, err)
			for i, cluster := range clusters {
				if wins := cluster == owner.Cluster; wins && errs[i] != nil || !wins && !errors.Is(errs[i], ErrForeign) {
					t.Errorf("seed %d: %s got %v, and the owner is %s", seed, cluster, errs[i], owner.Cluster)
				}
			}
			if objects, err := b.List(t.Context(), folderOwners); err != nil || len(objects) != 1 {
				t.Errorf("seed %d: got %v, %v, want only the owner", seed, objects, err)
			}
		})
	}
}

func TestTheClaimOfADeadClusterOnlyDelaysTheNext(t *testing.T) {
	for _, dead := range []string{"a", "c"} {
		synctest.Test(t, func(t *testing.T) {
			b := unconditional{newBucket(t), rand.New(rand.NewPCG(1, 1))}
			must(t, putIfAbsent(t.Context(), b, ownerName(1)+infixClaim+dead, ""))
			_, err := prefixOf(b, "b").Acquire(t.Context())
			must(t, err)
		})
	}
}
