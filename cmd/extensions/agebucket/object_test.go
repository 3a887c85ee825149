package agebucket

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

func noise(size int) string {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // It never fails.
	return string(data)
}

func TestObjectsAreAgeFilesAndKeepTheirSizes(t *testing.T) {
	s := newSite(t)
	keys := []testKey{s.newKey()}
	writer := s.start(1, keys).ready()
	ring := writer.encrypted().ring.Load()
	for _, size := range []int{0, 1, chunkBytes - 1, chunkBytes, chunkBytes + 1, 3 * chunkBytes, maxBufferedBytes + 7} {
		name, text := fmt.Sprint(cluster, "/", size), noise(size)
		s.put(writer.Bucket(), name, text)
		s.start(2, keys).has(name, text)
		opened, err := age.Decrypt(strings.NewReader(s.stored(name)), ring.identities[ring.newest])
		s.must(err)
		if got, err := io.ReadAll(opened); err != nil || string(got) != text {
			t.Errorf("age reads %d of %d bytes: %v", len(got), size, err)
		}
		if err := writer.Bucket().Put(t.Context(), name, bucket.BodyOf([]byte(text))); !errors.Is(err, bucket.ErrExists) {
			t.Errorf("got %v, want ErrExists", err)
		}
	}
}

func TestARangeTakesOneRequestAndTheHeaderOne(t *testing.T) {
	s := newSite(t)
	keys, text := []testKey{s.newKey()}, noise(5*chunkBytes+9)
	s.put(s.start(1, keys).ready().Bucket(), segment, text)
	reader := s.start(2, keys).ready()
	s.reads = 0
	ranges := [][2]int{{7, 9}, {0, len(text)}, {chunkBytes - 1, 3*chunkBytes + 1}, {chunkBytes, 2 * chunkBytes}, {len(text) - 1, len(text)}}
	for _, r := range ranges {
		into := make([]byte, r[1]-r[0])
		if s.must(reader.Bucket().ReadAt(t.Context(), segment, into, int64(r[0]))); string(into) != text[r[0]:r[1]] {
			t.Errorf("range %d has other bytes", r)
		}
	}
	if s.reads != len(ranges)+1 {
		t.Errorf("got %d requests for %d ranges", s.reads, len(ranges))
	}
	other := s.start(1, keys).ready().Bucket()
	s.must(other.Remove(t.Context(), segment))
	s.put(other, segment, "the name is used again")
	reader.has(segment, "the name is used again")
}

func TestEveryChangeOfAnObjectIsDamage(t *testing.T) {
	s := newSite(t)
	n := s.start(1, []testKey{s.newKey()}).ready()
	s.put(n.Bucket(), backup, "secret")
	s.put(n.Bucket(), segment, "others")
	intact := s.stored(backup)
	if strings.Contains(intact, "secret") {
		t.Fatal("the object is plain")
	}
	// The recipient of the identity is enough to encrypt to it, but not to authenticate.
	ring := n.encrypted().ring.Load()
	var planted bytes.Buffer
	w, err := age.Encrypt(&planted, ring.identities[ring.newest].Recipient())
	s.must(err)
	_, err = w.Write([]byte(noise(100)))
	s.must(err, w.Close())
	changes := []string{s.stored(segment), "secret", noise(len(intact)), planted.String(), intact[:len(intact)-1], ""}
	for at := range len(intact) {
		flipped := []byte(intact)
		flipped[at] ^= 1
		changes = append(changes, string(flipped))
	}
	for _, changed := range changes {
		s.replace(backup, intact)
		n.has(backup, "secret") // The header is cached now.
		s.replace(backup, changed)
		n.rejects(backup)
	}
}

func TestAnObjectOfAnUnknownIdentityIsNoDamage(t *testing.T) {
	s, other := newSite(t), newSite(t)
	other.put(other.start(1, []testKey{s.newKey()}).ready().Bucket(), backup, "text")
	n := s.start(1, []testKey{s.newKey()}).ready()
	s.put(s.raw, backup, other.stored(backup))
	_, err := n.Bucket().Read(t.Context(), backup, 100)
	if s.refuses(err, "not in the keyring"); !errors.Is(err, archive.ErrKey) {
		t.Errorf("got %v, want ErrKey", err)
	}
}

// changing returns other bytes in each pass.
type changing struct{ passes *byte }

func (c changing) ReadAt(into []byte, offset int64) (int, error) {
	if offset == 0 {
		*c.passes++
	}
	clear(into)
	into[0] = *c.passes
	return len(into), nil
}

func TestABodyThatChangesIsNotSent(t *testing.T) {
	s := newSite(t)
	n := s.start(1, []testKey{s.newKey()}).ready()
	body := bucket.Body{ReaderAt: changing{new(byte)}, Bytes: maxBufferedBytes + 1}
	s.refuses(n.Bucket().Put(t.Context(), segment, body), errSource.Error())
	body.Bytes, body.MD5[0] = 1, 1
	s.refuses(n.Bucket().Put(t.Context(), segment, body), errSource.Error())
	if left := s.objects(cluster); len(left) > 0 {
		t.Errorf("%d objects are left", len(left))
	}
}

func TestTheLimitIsOfThePlainContent(t *testing.T) {
	s := newSite(t)
	size := storedSize(maxObjectBytes)
	body := bucket.Body{ReaderAt: strings.NewReader(""), Bytes: size, Overhead: size - maxObjectBytes, MD5: [16]byte{1}}
	s.refuses(s.raw.Put(t.Context(), segment, body), "read what is to be stored")
	body.Bytes++
	s.refuses(s.raw.Put(t.Context(), segment, body), "limit")
}

func FuzzStoredBytes(f *testing.F) {
	var c content
	if err := c.startIdentity(); err != nil {
		f.Fatal(err)
	}
	ring, _ := c.parse()
	p, _ := ring.newHeader("a", 1)
	f.Add(p.header)
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := ring.openHeader("b", data); err == nil {
			t.Error("a header is accepted")
		}
		if _, err := openKeyring(data, nil); err == nil {
			t.Error("a keyring is accepted")
		}
	})
}

// The bucket has a plain object, one from before the retirement of a key, and one from after it.
func TestABucketOfFormat1IsRead(t *testing.T) {
	s := newSite(t)
	stored, err := bucket.Open(bucket.Options{URL: "testdata/format-1/bucket"})
	s.must(err)
	n := &node{site: s, Prefix: archive.NewPrefix(stored, func() string { return cluster }, nil)}
	s.must(n.UseKeys(archive.KeyOptions{File: "testdata/format-1/key"}))
	for _, name := range []string{"plain", "before", "after"} {
		n.has(cluster+"/"+name, "the object "+name)
	}
}
