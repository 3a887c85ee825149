package agebucket

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	cluster = "AAAAAAAAAAAAAAAAAAAAAA"
	backup  = cluster + "/backups/1-00000001"
	segment = cluster + "/topics/t/0/1.log"
	first   = archive.FolderKeyring + "/0000000001."
	fence   = "owners/4294967295"
)

// site is a folder in memory, with the files of nodes beside it.
type site struct {
	*testing.T
	disk   vfs.FS
	raw    bucket.Bucket // as it is without keys
	inject func(vfs.Op) error
	reads  int
}

func newSite(t *testing.T) *site {
	s := &site{T: t}
	mem := vfs.NewMem()
	s.must(vfs.MkdirAllSync(mem, "/bucket"))
	s.disk = vfs.NewFaulty(mem, func(op vfs.Op) error {
		if s.inject != nil {
			return s.inject(op)
		}
		return nil
	})
	s.raw = s.open()
	return s
}

func (s *site) open() bucket.Bucket {
	b, err := bucket.Open(bucket.Options{URL: "/bucket", FS: s.disk, Count: func(operation string, _ int64, _ error) {
		if operation == "get" {
			s.reads++
		}
	}})
	s.must(err)
	return b
}

func (s *site) must(errs ...error) {
	s.Helper()
	if err := errors.Join(errs...); err != nil {
		s.Fatal(err)
	}
}

// refuses checks an error, which must not be a verdict on an object.
func (s *site) refuses(err error, words string) {
	s.Helper()
	if err == nil || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), "AGE-SECRET-KEY-1") ||
		errors.Is(err, bucket.ErrMissing) || errors.Is(err, partitionlog.ErrChanged) || errors.Is(err, archive.ErrEmpty) {
		s.Fatalf("got %v, want an error with %q", err, words)
	}
}

type testKey struct{ id, file string }

func (s *site) newKey() testKey {
	file := filepath.Join(s.TempDir(), "key")
	id, err := NewKeyFile(file)
	s.must(err)
	return testKey{id, file}
}

func (s *site) put(b bucket.Bucket, name, text string) {
	s.Helper()
	s.must(b.Put(s.Context(), name, bucket.BodyOf([]byte(text))))
}

func (s *site) stored(name string) string {
	s.Helper()
	data, err := s.raw.Read(s.Context(), name, 1<<30)
	s.must(err)
	return string(data)
}

func (s *site) replace(name, text string) {
	s.Helper()
	s.must(s.raw.Remove(s.Context(), name))
	s.put(s.raw, name, text)
}

func (s *site) removeAll(folders ...string) {
	for _, folder := range folders {
		for name := range s.objects(folder) {
			s.must(s.raw.Remove(s.Context(), name))
		}
	}
}

func (s *site) objects(folder string) map[string]string {
	listed, err := s.raw.List(s.Context(), folder)
	s.must(err)
	objects := map[string]string{}
	for _, object := range listed {
		objects[object.Name] = s.stored(object.Name)
	}
	return objects
}

// node is one process of a node.
type node struct {
	*site
	*archive.Prefix
	file string
}

// start starts a node of the cluster, on the disk that the node of that id has had before.
func (s *site) start(id int32, keys []testKey, more ...func(*archive.KeyOptions)) *node {
	return s.startIn(cluster, id, keys, more...)
}

func (s *site) startIn(cluster string, id int32, keys []testKey, more ...func(*archive.KeyOptions)) *node {
	n := &node{site: s, Prefix: archive.NewPrefix(s.open(), func() string { return cluster }, nil)}
	if len(keys) > 0 {
		n.file = filepath.Join(s.TempDir(), "keys")
		n.holds(keys...)
	}
	options := archive.KeyOptions{
		File: n.file, Node: id, FS: s.disk, Copy: fmt.Sprint("/copy-", id), MayBegin: func() bool { return true },
	}
	for _, change := range more {
		change(&options)
	}
	s.must(n.UseKeys(options))
	return n
}

func acceptPlain(o *archive.KeyOptions) { o.AcceptPlain = true }
func withoutCopy(o *archive.KeyOptions) { o.Copy = "" }

func (n *node) holds(keys ...testKey) {
	var text []byte
	for _, key := range keys {
		one, err := os.ReadFile(key.file)
		n.must(err)
		text = append(text, one...)
	}
	n.must(os.WriteFile(n.file, text, 0o600))
}

func (n *node) acquire() error {
	_, err := n.Acquire(n.Context())
	return err
}

func (n *node) ready() *node {
	n.Helper()
	n.must(n.acquire())
	return n
}

func (n *node) encrypted() *Bucket { return n.Bucket().(*Bucket) }

func (n *node) retire(key testKey, gone ...int32) error {
	return n.encrypted().Retire(n.Context(), key.id, 1, gone)
}

func (n *node) state() State {
	n.Helper()
	state, err := n.encrypted().State(n.Context(), 1)
	n.must(err)
	return state
}

func (n *node) has(name, want string) {
	n.Helper()
	whole, err := n.Bucket().Read(n.Context(), name, int64(len(want)))
	part := make([]byte, len(want)/2)
	n.must(err, n.Bucket().ReadAt(n.Context(), name, part, int64(len(want)-len(part))))
	listed, err := n.Bucket().List(n.Context(), path.Dir(name))
	n.must(err)
	for _, object := range listed {
		if object.Name == name && object.Bytes != int64(len(want)) {
			n.Fatalf("%s is listed with %d bytes, want %d", name, object.Bytes, len(want))
		}
	}
	if string(whole) != want || !bytes.HasSuffix(whole, part) {
		n.Fatalf("%s has other bytes than were put", name)
	}
}

// rejects checks that an object counts as damaged.
func (n *node) rejects(name string) {
	n.Helper()
	_, err := n.Bucket().Read(n.Context(), name, 1<<20)
	rangeErr := n.Bucket().ReadAt(n.Context(), name, make([]byte, 1), 0)
	if !errors.Is(err, partitionlog.ErrChanged) || !errors.Is(rangeErr, partitionlog.ErrChanged) {
		n.Fatalf("%s: got %v and %v, want it to be damaged", name, err, rangeErr)
	}
}
