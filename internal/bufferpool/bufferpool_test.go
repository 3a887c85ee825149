package bufferpool

import "testing"

func TestEachSizeHasAClassThatWastesLittle(t *testing.T) {
	lastClass, lastSize := 0, smallest
	for n := 1; n <= largest; n += 1 + n/1000 {
		class, size := classOf(n)
		isNext := class == lastClass+1 && size > lastSize || class == lastClass && size == lastSize
		if !isNext || size < n || size > max(n+n/8, smallest) {
			t.Fatalf("%d bytes: got class %d of %d bytes after class %d of %d", n, class, size, lastClass, lastSize)
		}
		lastClass, lastSize = class, size
	}
	if lastClass != len(pools)-1 {
		t.Errorf("got %d classes, want %d", lastClass+1, len(pools))
	}
}

func TestOnlyTheLastReleaseGivesTheMemoryBack(t *testing.T) {
	memory := append(Take(1000)[:0], "batch"...)
	b := Own(memory)
	if b.RetainFor(memory[1:]) != b || b.RetainFor(make([]byte, 1)) != nil {
		t.Fatal("want a reference for a part of the memory, and none for other memory")
	}
	if b.Release(); string(memory) != "batch" {
		t.Fatal("the memory was cleared while it had a reference")
	}
	if b.Release(); memory[0] != 0 {
		t.Error("the memory was not cleared")
	}
}

func TestMemoryOfOtherSizesIsNotRecycled(t *testing.T) {
	for _, memory := range [][]byte{nil, make([]byte, 1001), Take(largest + 1)} {
		if b := Own(memory); b != nil {
			t.Errorf("got a buffer for %d bytes", cap(memory))
		} else {
			b.Retain().Release()
		}
	}
}

func TestAUseAfterTheLastReleasePanics(t *testing.T) {
	for name, use := range map[string]func(*Buffer){"Retain": func(b *Buffer) { b.Retain() }, "Release": (*Buffer).Release} {
		t.Run(name, func(t *testing.T) {
			b := Own(Take(100))
			b.Release()
			defer func() {
				if recover() == nil {
					t.Error("got no panic")
				}
			}()
			use(b)
		})
	}
}
