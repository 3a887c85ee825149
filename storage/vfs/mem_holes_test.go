package vfs

import "testing"

func TestHolesTakeNoSpaceUntilTheyAreWritten(t *testing.T) {
	m := NewMem()
	m.SetCapacity(300)
	file, err := m.Create("/sparse")
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range []struct{ at, size, written, free int64 }{
		{1000, 100, 100, 200}, {500, 100, 100, 100}, {450, 300, 200, 0}, {1000, 100, 100, 0}, {0, 1, 0, 0},
	} {
		n, err := file.WriteAt(make([]byte, w.size), w.at)
		space, _ := m.Free("/")
		if int64(n) != w.written || IsNoSpace(err) != (w.written < w.size) || space.Free != w.free {
			t.Fatalf("%+v: wrote %d bytes (%v), and %d are free", w, n, err, space.Free)
		}
	}
	if err := file.Preallocate(1100); !IsNoSpace(err) {
		t.Errorf("got %v for filling the holes, want ENOSPC", err)
	}
	err = file.Truncate(500)
	if space, _ := m.Free("/"); err != nil || space.Free != 250 {
		t.Errorf("got %d free bytes (%v) after truncating, want 250", space.Free, err)
	}
}
