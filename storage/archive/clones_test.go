package archive

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestAProcessWithoutItsQuorumDoesNotRefuseItsReplacement(t *testing.T) {
	for member, want := range map[bool]error{false: nil, true: ErrClone} {
		b, err := bucket.Open(bucket.Options{URL: "/", FS: vfs.NewMem()})
		if err != nil {
			t.Fatal(err)
		}
		cluster := func() string { return "cluster" }
		first, second := NewPrefix(b, cluster, nil), NewPrefix(b, cluster, nil)
		first.RunAs(1, 1, func() bool { return member })
		second.RunAs(1, 2, func() bool { return true })
		for _, p := range []*Prefix{first, second, first} {
			if _, err := p.Acquire(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := second.Confirm(t.Context()); !errors.Is(err, want) {
			t.Errorf("member=%t: got %v, want %v", member, err, want)
		}
	}
}
