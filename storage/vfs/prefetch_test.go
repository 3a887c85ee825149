package vfs

import (
	"fmt"
	"testing"
)

type advisedFile struct {
	File
	advice string
}

func (f *advisedFile) prefetch(at, n int64)   { f.advice += fmt.Sprintf("prefetch %d %d;", at, n) }
func (f *advisedFile) evictRange(at, n int64) { f.advice += fmt.Sprintf("evict %d %d;", at, n) }
func (f *advisedFile) cached(int64) bool      { return false }

type wrappedFile struct{ File }

func (f wrappedFile) Unwrap() File                         { return f.File }
func (f wrappedFile) Change(change func(File) error) error { return change(f.File) }

func TestAdviceReachesAWrappedFile(t *testing.T) {
	inner := new(advisedFile)
	f := wrappedFile{inner}
	Prefetch(f, 1, 2)
	EvictRange(f, 3, 4)
	EvictRange(f, 5, 0) // The system would take that for the rest of the file.
	if want := "prefetch 1 2;evict 3 4;"; inner.advice != want || Cached(f, 0) {
		t.Errorf("got %q and cached %t, want %q and false", inner.advice, Cached(f, 0), want)
	}
}
