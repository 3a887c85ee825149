package filecache

import (
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestPoolDropsWhatIsCheapAndSparesTheNewcomer(t *testing.T) {
	pool, dropped := Pool{Limit: 2}, map[string]int{}
	slot := func(name string, cost int64) *Slot { return &Slot{Cost: cost, Drop: func() { dropped[name]++ }} }
	costly, cheap, large := slot("costly", 1), slot("cheap", 1), slot("large", 5)
	costly.costly.Store(true)
	pool.Add(costly)
	pool.Add(cheap)
	if pool.Add(slot("third", 1)); len(dropped) != 1 || dropped["cheap"] != 1 {
		t.Errorf("got %v dropped, want the cheap one", dropped)
	}
	if pool.Add(large); pool.Total() != 5 || dropped["large"] != 0 {
		t.Errorf("got %v dropped and %d kept, want only the newcomer kept", dropped, pool.Total())
	}
	for _, s := range []*Slot{large, large, cheap} {
		pool.Remove(s)
	}
	if dropped["large"] != 1 || dropped["cheap"] != 1 || pool.Total() != 0 {
		t.Errorf("got %v dropped and %d kept, want each dropped once", dropped, pool.Total())
	}
}

type closeCounter struct {
	vfs.File
	closed int
}

func (f *closeCounter) Close() error { f.closed++; return nil }

func TestHandleStaysOpenUntilASyncCoversAllWrites(t *testing.T) {
	file := &closeCounter{}
	h := new(Handle).Init(file)
	h.Begin()
	h.End()
	covered := h.Covered()
	h.Begin()
	h.End()
	h.Release()
	if h.Unpin(covered); file.closed != 0 || !h.Pinned() {
		t.Error("a sync that began before the last write has released the file")
	}
	if h.Unpin(h.Covered()); file.closed != 1 || h.Retain() {
		t.Errorf("got %d closes after the sync, want 1 and no further user", file.closed)
	}
}
