package agebucket

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestAWrongKeyIsNamedAndChangesNothing(t *testing.T) {
	s := newSite(t)
	right, wrong := s.newKey(), s.newKey()
	s.put(s.start(1, []testKey{right}).ready().Bucket(), backup, "text")
	s.must(s.raw.Remove(t.Context(), first+"b"), s.raw.Remove(t.Context(), "owners/0000000001"))
	before, n, ctx := s.objects(""), s.start(2, []testKey{wrong}), t.Context()
	b := n.Bucket()
	_, readErr := b.Read(ctx, backup, 100)
	_, listErr := b.List(ctx, cluster)
	_, takeErr := n.TakeOver(ctx)
	for _, err := range []error{
		n.acquire(), readErr, listErr, takeErr, b.ReadAt(ctx, segment, make([]byte, 1), 0), b.Remove(ctx, backup),
		b.Put(ctx, segment, bucket.BodyOf(nil)),
	} {
		if s.refuses(err, right.id); !errors.Is(err, archive.ErrKey) {
			t.Errorf("got %v, want ErrKey", err)
		}
	}
	if !maps.Equal(before, s.objects("")) {
		t.Error("the bucket has changed")
	}
	n.holds(right)
	n.ready().has(backup, "text")
	n.holds(wrong)
	s.refuses(n.acquire(), "wrong key")
}

func TestANodeWithoutKeysRefusesTheBucket(t *testing.T) {
	s := newSite(t)
	s.start(1, []testKey{s.newKey()}).ready()
	const words = "remote.age_key_file is not set"
	s.refuses(s.start(2, nil).acquire(), words)
	s.removeAll("owners")
	s.refuses(s.start(2, nil).acquire(), words)
	s.removeAll("")
	s.refuses(s.start(1, nil).acquire(), words)
}

func TestLostAndDamagedCopiesAreWrittenAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		keys := []testKey{s.newKey()}
		running := s.start(1, keys).ready().ready()
		s.put(running.Bucket(), backup, "text")
		want := s.objects("")
		flipped := want[first+"a"][:500] + "\x00\x01" + want[first+"a"][502:]
		for i, harm := range []func() *node{
			func() *node { s.must(s.raw.Remove(t.Context(), first+"a")); return s.start(1, keys, withoutCopy) },
			func() *node { s.replace(first+"a", flipped); return s.start(1, keys, withoutCopy) },
			func() *node { s.replace(first+"b", flipped); time.Sleep(examineInterval); return running },
			func() *node { s.removeAll(archive.FolderKeyring, "owners"); return running },
			func() *node { s.removeAll(archive.FolderKeyring); return s.start(1, keys) },
			func() *node { s.replace(first+"a", ""); s.replace(first+"b", ""); return s.start(1, keys) },
		} {
			if harm().ready().has(backup, "text"); !maps.Equal(want, s.objects("")) {
				t.Fatalf("case %d: the bucket is not as it was", i)
			}
		}
		s.replace(first+"a", flipped)
		s.replace(first+"b", "")
		s.refuses(s.start(2, keys).acquire(), "damaged")
		s.removeAll(archive.FolderKeyring)
		s.refuses(s.start(2, keys, acceptPlain).acquire(), "keyring is lost")
		s.must(s.raw.Remove(t.Context(), fence))
		s.refuses(s.start(2, keys, acceptPlain).acquire(), "keyring is lost")
	})
}

func TestAKeyIsReplacedNodeByNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		old, next := s.newKey(), s.newKey()
		one, two := s.start(1, []testKey{old}).ready(), s.start(2, []testKey{old}).ready()
		s.put(one.Bucket(), backup, "before")
		s.refuses(one.retire(old), "only working one")
		s.refuses(one.retire(next), "has no key")
		one.holds(old, next)
		for range 3 {
			one.ready()
			two.ready()
		}
		s.refuses(one.retire(old), "node 2 has no other key")
		two.holds(next)
		earlier := two.ready().encrypted().ring.Load()
		s.must(one.retire(old), one.retire(old))
		time.Sleep(keyringTTL + 1)
		s.put(two.Bucket(), segment, "after")
		if _, err := earlier.openHeader(segment, []byte(s.stored(segment))); !errors.Is(err, errIdentity) {
			t.Errorf("the old keyring opens a new object: %v", err)
		}
		for _, n := range []*node{one.ready(), s.start(3, []testKey{next})} {
			n.has(backup, "before")
			n.has(segment, "after")
		}
		s.refuses(s.start(4, []testKey{old}).acquire(), "wrong key")
		s.refuses(one.encrypted().AddKeys(t.Context(), old.file), "retired")
		want := fmt.Sprint(State{"file:///bucket", 3, 2, 2, 0, []KeyState{{next.id, false, []int32{1, 2}}, {old.id, true, []int32{1}}}})
		if got := fmt.Sprint(one.state()); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		for name := range s.objects(archive.FolderKeyring) {
			if generation := generationOf(name); generation == 1 || generation == 2 {
				t.Errorf("%s is left", name)
			}
		}
	})
}

func TestANodeThatIsGoneDoesNotKeepAKey(t *testing.T) {
	s := newSite(t)
	old, next := s.newKey(), s.newKey()
	s.start(2, []testKey{old}).ready()
	n := s.start(1, []testKey{old, next}).ready()
	s.must(n.retire(old, 2))
	if nodes := n.state().Keys[1].Nodes; len(nodes) != 1 {
		t.Errorf("the retired key is at the nodes %d", nodes)
	}
}

func TestEachStepMayBeInterrupted(t *testing.T) {
	old, next := newSite(t).newKey(), newSite(t).newKey()
	for _, wasPlain := range []bool{false, true} {
		for failAt, reached := 0, true; reached; failAt++ {
			s, count := newSite(t), 0
			if wasPlain {
				s.put(s.start(1, nil).ready().Bucket(), backup, "plain")
			}
			steps := func() error {
				n := s.start(1, []testKey{old}, acceptPlain)
				if _, err := n.ReadOwnership(t.Context()); errors.Is(err, archive.ErrKey) { // The old key is retired.
					n.holds(next)
				}
				if err := n.acquire(); err != nil {
					return err
				}
				if err := n.Bucket().Put(t.Context(), segment, bucket.BodyOf([]byte("sealed"))); err != nil && !errors.Is(err, bucket.ErrExists) {
					return err
				}
				n.holds(old, next)
				if err := n.acquire(); err != nil {
					return err
				}
				return n.retire(old)
			}
			s.inject = func(op vfs.Op) error {
				if op.Kind == vfs.OpRename || op.Kind == vfs.OpRemove && !strings.HasSuffix(op.Name, ".part") {
					if count++; count > failAt {
						return syscall.EROFS
					}
				}
				return nil
			}
			_ = steps() // The second run has to complete it.
			s.inject, reached = nil, count > failAt
			s.must(steps())
			n := s.start(2, []testKey{next})
			if n.has(segment, "sealed"); wasPlain {
				n.has(backup, "plain")
			}
			if state := n.state(); state.Copies != 2 || state.Identities != 2 || s.stored(fence) == "" {
				t.Fatalf("after a failure of step %d: %+v", failAt, state)
			}
		}
	}
}

func TestAPlainBucketIsEncryptedOnlyOnRequest(t *testing.T) {
	s := newSite(t)
	keys, plain := []testKey{s.newKey()}, s.start(1, nil).ready()
	s.put(plain.Bucket(), backup, "old backup")
	s.put(plain.Bucket(), segment, "old segment")
	s.refuses(s.start(2, keys).acquire(), "remote.age_accept_plain")
	_, err := s.startIn("BBBBBBBBBBBBBBBBBBBBBA", 3, keys, acceptPlain).TakeOver(t.Context())
	s.refuses(err, "has no keyring")

	allHaveKeys := false
	n := s.start(2, keys, acceptPlain, func(o *archive.KeyOptions) { o.MayBegin = func() bool { return allHaveKeys } })
	n.ready().has(segment, "old segment")
	s.refuses(n.Bucket().Put(t.Context(), backup+"2", bucket.BodyOf(nil)), "still plain")
	plain.ready()

	allHaveKeys = true
	s.put(n.ready().Bucket(), backup+"2", "new backup")
	s.refuses(plain.acquire(), "is encrypted")
	n = s.start(4, keys)
	n.has(backup, "old backup")
	n.has(segment, "old segment")
	n.has(backup+"2", "new backup")
	for _, name := range []string{backup, backup + "2", backup + "3"} {
		s.replace(name, "bad backup")
		n.rejects(name)
	}
	s.must(n.Bucket().Remove(t.Context(), backup))
	s.put(n.Bucket(), backup, "the name is used again")
	n.has(backup, "the name is used again")
}

func TestABucketDoesNotGoBackToPlain(t *testing.T) {
	s := newSite(t)
	keys := []testKey{s.newKey()}
	s.start(1, keys).ready()
	s.removeAll(archive.FolderKeyring)
	s.must(s.raw.Remove(t.Context(), fence))
	s.put(s.raw, backup, "planted")
	fresh := s.start(2, keys)
	s.refuses(fresh.acquire(), "has no keyring")
	_, err := fresh.Bucket().Read(t.Context(), backup, 100)
	s.refuses(err, "has no keyring")
	s.start(1, keys, acceptPlain).ready().rejects(backup)
}

func TestAPlantedKeyringIsRefused(t *testing.T) {
	s := newSite(t)
	old, next := s.newKey(), s.newKey()
	n := s.start(1, []testKey{old, next}).ready()
	earlier, before := n.encrypted().ring.Load(), s.objects(archive.FolderKeyring)
	plant := func(c content) {
		c.Generation = 9
		s.must(c.startIdentity())
		stored, err := c.seal()
		s.must(err)
		s.replace(fmt.Sprintf(copyFormat, 9, 'a'), string(stored))
	}
	plant(content{Keys: []member{{ID: next.id, Recipient: earlier.Keys[1].Recipient}}})
	s.refuses(s.start(2, []testKey{next}).acquire(), "not written by")
	s.refuses(n.acquire(), "not written by")

	s.removeAll(archive.FolderKeyring)
	s.must(n.retire(old))
	plant(earlier.content)
	s.refuses(n.acquire(), "does not continue")
	s.refuses(s.start(1, []testKey{next}).acquire(), "does not continue")

	s.removeAll(archive.FolderKeyring)
	s.put(s.raw, first+"a", before[first+"a"])
	s.start(1, []testKey{next}).ready()
	s.refuses(s.start(3, []testKey{old}).acquire(), "wrong key")
}

func TestANodeThatReturnsKeepsAKeyringThatItDoesNotKnow(t *testing.T) {
	s := newSite(t)
	old, next := s.newKey(), s.newKey()
	s.must(s.start(1, []testKey{old, next}).ready().retire(old))
	s.removeAll("")
	s.put(s.start(2, []testKey{next}).ready().Bucket(), backup, "text")
	err := s.start(1, []testKey{next}).acquire()
	s.start(3, []testKey{next}).has(backup, "text")
	s.refuses(err, "does not continue")
}

func TestAKeyringOfTheSameSizeIsNoticedBeforeAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t)
		keys := []testKey{s.newKey()}
		running := s.start(1, keys).ready().ready()
		s.removeAll("")
		s.start(2, keys).ready()
		time.Sleep(keyringTTL + 1)
		s.refuses(running.Bucket().Put(t.Context(), segment, bucket.BodyOf(nil)), "does not continue")
	})
}

func TestKeyFiles(t *testing.T) {
	s := newSite(t)
	key := s.newKey()
	if _, err := NewKeyFile(key.file); !errors.Is(err, os.ErrExist) {
		t.Errorf("got %v, want the file to be kept", err)
	}
	if info, err := os.Stat(key.file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v", info, err)
	}
	//lint:ignore SA1019 Operators may have such keys already.
	classic, err := age.GenerateX25519Identity()
	s.must(err)
	other := testKey{file: filepath.Join(t.TempDir(), "other")}
	for text, words := range map[string]string{
		"# nothing\n": "has no key", classic.Recipient().String(): "line 1", "\n" + classic.String() + "X": "line 2",
	} {
		s.must(os.WriteFile(other.file, []byte(text), 0o600))
		_, err := New(s.raw, archive.KeyOptions{File: other.file})
		s.refuses(err, words)
	}
	_, err = New(s.raw, archive.KeyOptions{File: classic.String()})
	s.refuses(err, "name of a file")
	s.must(os.WriteFile(other.file, []byte(classic.String()+"\r\n"), 0o600))
	s.must(s.start(1, []testKey{key}).ready().encrypted().AddKeys(t.Context(), other.file))
	s.start(2, []testKey{other}).ready()
}
