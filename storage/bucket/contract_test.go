//test:race

package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/azurite"
)

// eachKind runs a test with the options of an empty bucket of each kind.
func eachKind(t *testing.T, test func(*testing.T, Options)) {
	t.Run("s3", func(t *testing.T) {
		m := newMock(t)
		m.objects["a prefix of another/x"] = []byte("not ours")
		m.objects["a prefix/"] = nil // as a console makes for a folder
		test(t, m.options())
	})
	t.Run("google", func(t *testing.T) { test(t, newMock(t).asGoogle()) })
	t.Run("azure", func(t *testing.T) { test(t, newMock(t).asAzure(false).options()) })
	t.Run("hierarchical azure", func(t *testing.T) { test(t, newMock(t).asAzure(true).options()) })
	if azurite.Wanted() {
		t.Run("azurite", func(t *testing.T) { test(t, optionsOf(azurite.Start(t))) })
	}
	t.Run("memory", func(t *testing.T) { test(t, Options{URL: root, FS: mountedMem(t)}) })
	t.Run("disk", func(t *testing.T) { test(t, Options{URL: "file://" + t.TempDir()}) })
}

const root = "/mnt/bucket"

func mountedMem(t *testing.T) *vfs.Mem {
	disk := vfs.NewMem()
	must(t, vfs.MkdirAllSync(disk, root))
	return disk
}

func open(t *testing.T, options Options) Bucket {
	t.Helper()
	b, err := Open(options)
	must(t, err)
	return b
}

// Wrap is set while the suites run with encryption.
var Wrap func(Bucket) (Bucket, error)

// openWrapped is open for the tests that hold for an encrypted bucket too.
func openWrapped(t *testing.T, options Options) Bucket {
	t.Helper()
	if Wrap == nil {
		return open(t, options)
	}
	b, err := Wrap(open(t, options))
	must(t, err)
	return b
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func says(t *testing.T, err error, words ...string) {
	t.Helper()
	for _, word := range words {
		if err == nil || !strings.Contains(err.Error(), word) || strings.Contains(err.Error(), mockSecret) {
			t.Errorf("got %v, want an error with %q and no secret", err, word)
		}
	}
}

func equal(t *testing.T, got any, err error, want string) {
	t.Helper()
	if err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
}

func TestWhatIsPutIsRead(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		b, ctx := openWrapped(t, options), t.Context()
		data := bytes.Repeat([]byte("0123456789abc"), 200_000)
		for name, data := range map[string][]byte{"a/b+c %41/ü.log": data, "empty": nil} {
			must(t, b.Put(ctx, name, BodyOf(data)))
			if got, err := b.Read(ctx, name, int64(len(data))); err != nil || !bytes.Equal(got, data) {
				t.Errorf("%s: got %d bytes, %v", name, len(got), err)
			}
		}
		const name = "a/b+c %41/ü.log"
		for _, part := range [][2]int{{0, 1}, {0, len(data)}, {7, 100}, {len(data) - 1, len(data)}, {5, 5}} {
			into := make([]byte, part[1]-part[0])
			if err := b.ReadAt(ctx, name, into, int64(part[0])); err != nil || !bytes.Equal(into, data[part[0]:part[1]]) {
				t.Errorf("bytes %d: other bytes, or %v", part, err)
			}
		}
		for _, offset := range []int{len(data) - 5, len(data), len(data) + 100} {
			says(t, b.ReadAt(ctx, name, make([]byte, 10), int64(offset)), b.String(), name, "shorter")
		}
		_, err := b.Read(ctx, name, int64(len(data))-1)
		says(t, err, "limit")
	})
}

func TestWhatIsMissingIsToldApart(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		b, ctx := openWrapped(t, options), t.Context()
		_, err := b.Read(ctx, "a/b", 10)
		for _, err := range []error{err, b.ReadAt(ctx, "a/b", make([]byte, 1), 0)} {
			if !errors.Is(err, ErrMissing) {
				t.Errorf("got %v, want ErrMissing", err)
			}
		}
		must(t, b.Remove(ctx, "a/b"))
	})
}

func TestOneOfManyWritersWins(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		b, ctx := openWrapped(t, options), t.Context()
		for round := range 20 {
			name := fmt.Sprint("owners/", round)
			var writers sync.WaitGroup
			var wins, winner atomic.Int32
			for writer := range int32(4) {
				writers.Go(func() {
					if b.Put(ctx, name, BodyOf([]byte{byte(writer)})) == nil {
						wins.Add(1)
						winner.Store(writer)
					}
				})
			}
			writers.Wait()
			if err := b.Put(ctx, name, BodyOf([]byte("late"))); wins.Load() != 1 || !errors.Is(err, ErrExists) {
				t.Fatalf("%d writers won, and a late one got %v", wins.Load(), err)
			}
			got, err := b.Read(ctx, name, 10)
			equal(t, got, err, fmt.Sprintf("[%d]", winner.Load()))
		}
	})
}

func TestABadBodyLeavesNothing(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		b, ctx := openWrapped(t, options), t.Context()
		changed, short, large := BodyOf([]byte("data")), BodyOf([]byte("data")), BodyOf(nil)
		changed.MD5[0]++
		short.Bytes++
		large.Bytes = maxObjectBytes + 1
		says(t, b.Put(ctx, "a/b", changed), "checksum")
		says(t, b.Put(ctx, "a/b", short), "put a/b")
		says(t, b.Put(ctx, "a/b", large), "limit")
		objects, err := b.List(ctx, "")
		equal(t, objects, err, "[]")
	})
}

func TestListings(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		b, ctx := openWrapped(t, options), t.Context()
		for _, name := range []string{"t/a/1", "t/a/2", "t/a/x/3", "t/a-b/4", "t/file", "tt/5", "top"} {
			must(t, b.Put(ctx, name, BodyOf([]byte(name))))
		}
		for folder, want := range map[string][2]string{
			"":       {"[{t/a-b/4 7} {t/a/1 5} {t/a/2 5} {t/a/x/3 7} {t/file 6} {top 3} {tt/5 4}]", "[t tt]"},
			"t":      {"[{t/a-b/4 7} {t/a/1 5} {t/a/2 5} {t/a/x/3 7} {t/file 6}]", "[a a-b]"},
			"t/a/":   {"[{t/a/1 5} {t/a/2 5} {t/a/x/3 7}]", "[x]"},
			"t/file": {"[]", "[]"},
			"no/way": {"[]", "[]"},
		} {
			objects, err := b.List(ctx, folder)
			equal(t, objects, err, want[0])
			folders, err := b.Folders(ctx, folder)
			equal(t, folders, err, want[1])
		}
		must(t, b.Remove(ctx, "t/a-b/4"))
		folders, err := b.Folders(ctx, "t")
		equal(t, folders, err, "[a]")
	})
}

func TestNamesStayBelowThePrefix(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		b, ctx := openWrapped(t, options), t.Context()
		for _, name := range []string{"", ".", "../x", "a/../b", "/a", "a//b", "a/"} {
			_, err := b.Read(ctx, name, 1)
			for _, err := range []error{err, b.Put(ctx, name, BodyOf(nil)), b.Remove(ctx, name), b.ReadAt(ctx, name, nil, 0)} {
				if !errors.Is(err, errName) {
					t.Errorf("%q: got %v", name, err)
				}
			}
		}
		_, err := b.List(ctx, "..")
		says(t, err, errName.Error())
	})
}

func TestAnEndedContextIsNoEmptyListing(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := openWrapped(t, options).List(ctx, ""); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}

func TestRequestsAreCounted(t *testing.T) {
	eachKind(t, func(t *testing.T, options Options) {
		var counted []string
		options.Count = func(operation string, bytes int64, err error) {
			counted = append(counted, fmt.Sprint(operation, " ", bytes, " ", err))
		}
		b, ctx := open(t, options), t.Context()
		must(t, b.Put(ctx, "a", BodyOf([]byte("12345"))))
		says(t, b.Put(ctx, "a", BodyOf([]byte("12345"))), "already")
		must(t, b.ReadAt(ctx, "a", make([]byte, 2), 1))
		says(t, b.ReadAt(ctx, "b", make([]byte, 2), 1), "no such object")
		_, err := b.List(ctx, "")
		must(t, errors.Join(err, b.Remove(ctx, "a")))
		want := []string{
			"put 5 <nil>", "put 0 " + ErrExists.Error(), "get 2 <nil>", "get 0 " + ErrMissing.Error(), "list 0 <nil>",
			"delete 0 <nil>",
		}
		if !slices.Equal(counted, want) {
			t.Errorf("got %q, want %q", counted, want)
		}
	})
}

func TestURLs(t *testing.T) {
	for text, want := range map[string]string{
		"s3://logs": "s3://logs", "s3://logs/a/b/": "s3://logs/a/b", "file:///mnt/a%20b/": "file:///mnt/a%20b",
		"/mnt/x": "file:///mnt/x", "./x": "x", "GS://logs/a/": "gs://logs/a",
		"azblob://account/logs/": "azblob://account/logs", "azblob://account/logs/a/b": "azblob://account/logs/a/b",
	} {
		normal, err := NormalURL(text)
		equal(t, normal, err, want)
		equal(t, open(t, Options{URL: text, AccessKey: "a", SecretKey: "a2V5"}), CheckURL(text), want)
	}
	for _, text := range []string{
		"", "s3://", "s3:/logs", "s3://x", "s3://logs:9000/a", "s3://key:" + mockSecret + "@logs", "s3://logs/a//b",
		"s3://logs/../a", "s3://logs?region=x", "ftp://logs", "https://logs", "file://mnt/x", "file://", "s3://%" + mockSecret,
		"gs://", "azblob://account", "azblob://account/Logs", "azblob://account.example.com/logs", "azblob://account/logs//a",
		"azblob://account/logs?" + mockSAS,
	} {
		says(t, CheckURL(text), " ")
	}
}
