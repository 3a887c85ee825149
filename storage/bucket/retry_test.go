package bucket

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

// useEveryCall stores so many objects, and checks the result of each method.
func useEveryCall(t *testing.T, b Bucket, count int) {
	t.Helper()
	ctx, into := t.Context(), make([]byte, 2)
	for i := range count {
		must(t, b.Put(ctx, fmt.Sprintf("a/%d/x", i), BodyOf([]byte("data"))))
	}
	data, err := b.Read(ctx, "a/0/x", 4)
	equal(t, string(data), err, "data")
	err = b.ReadAt(ctx, "a/0/x", into, 1)
	equal(t, string(into), err, "at")
	must(t, b.Remove(ctx, "a/0/x"))
	objects, err := b.List(ctx, "a")
	equal(t, len(objects), err, fmt.Sprint(count-1))
	folders, err := b.Folders(ctx, "a")
	equal(t, len(folders), err, fmt.Sprint(count-1))
}

func TestCallsSucceedThoughMostRequestsFail(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		var requests atomic.Int32
		m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
			switch requests.Add(1) % 4 {
			case 1:
				refuse(w, http.StatusServiceUnavailable, "SlowDown")
			case 2:
				http.Error(w, "<html>a proxy</html>", http.StatusBadGateway)
			case 3:
				m.serve(httptest.NewRecorder(), r)
				panic(http.ErrAbortHandler)
			default:
				return false
			}
			return true
		})
		useEveryCall(t, m.open(t, m.options()), 30*mockPage)
	})
}

func TestAFolderOutlastsAnErrorAtAnyStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for step, left := 1, 0; left <= 0; step++ {
			left = step
			useEveryCall(t, open(t, Options{URL: root, FS: vfs.NewFaulty(mountedMem(t), func(op vfs.Op) error {
				if left--; left == 0 && op.Kind != vfs.OpRemove { // A lock file that stays would be listed.
					return syscall.ESTALE
				}
				return nil
			})}), 3)
		}
	})
}

func TestAPutWhoseAnswerIsLostComparesTheContent(t *testing.T) {
	for stored, want := range map[string]error{"data": nil, "date": ErrExists, "dat": ErrExists, "data+": ErrExists} {
		inVirtualTime(t, func(t *testing.T, m *mock) {
			m.intercept(func(http.ResponseWriter, *http.Request) bool {
				m.objects["a prefix/a"] = []byte(stored)
				m.intercept(nil)
				panic(http.ErrAbortHandler)
			})
			if err := m.open(t, m.options()).Put(t.Context(), "a", BodyOf([]byte("data"))); !errors.Is(err, want) {
				t.Errorf("with %q in the bucket: got %v, want %v", stored, err, want)
			}
		})
	}
}

func TestADeadlineEndsTheRetriesAndKeepsTheCause(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		m.intercept(func(w http.ResponseWriter, _ *http.Request) bool { refuse(w, 503, "SlowDown"); return true })
		b := m.open(t, m.options())
		for _, call := range []func(context.Context) error{
			func(ctx context.Context) error { return b.Remove(ctx, "a") },
			func(ctx context.Context) error { _, err := b.List(ctx, "a"); return err },
		} {
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			says(t, call(ctx), "throttled", "deadline")
			equal(t, time.Since(began), nil, "1s")
			cancel()
		}
	})
}

func TestAPutThatSucceedsAfterAFailedSyncIsDurable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for cause, want := range map[error]error{syscall.ESTALE: nil, syscall.EIO: syscall.EIO} {
			disk, failed := mountedMem(t), false
			b := open(t, Options{URL: root, FS: vfs.NewFaulty(disk, func(op vfs.Op) error {
				if op.Kind != vfs.OpSyncDir || failed {
					return nil
				}
				failed = true
				return cause
			})})
			if err := b.Put(t.Context(), "a/b", BodyOf([]byte("data"))); !errors.Is(err, want) {
				t.Errorf("after %v: got %v, want %v", cause, err, want)
			} else if err == nil {
				for seed := range uint64(30) {
					after := open(t, Options{URL: root, FS: disk.CrashClone(rand.New(rand.NewPCG(seed, 0)))})
					data, err := after.Read(t.Context(), "a/b", 4)
					equal(t, string(data), err, "data")
				}
			}
		}
	})
}
