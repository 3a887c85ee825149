package holdings

import "testing"

func TestEachResourceIsFreedOnce(t *testing.T) {
	var set Set
	freed := ""
	hold := func(name string) *Holding { return set.Hold(func() { freed += name }) }
	a, b, c, d := hold("a"), hold("b"), hold("c"), hold("d")
	c.Release()
	if !b.Take() || c.Take() {
		t.Error("only a resource that is still held can be taken")
	}
	set.Close()
	for _, holding := range []*Holding{a, b, c, d, hold("e"), nil, {}} {
		holding.Release()
	}
	if freed != "cade" {
		t.Errorf("freed %q, want cade", freed)
	}
}
