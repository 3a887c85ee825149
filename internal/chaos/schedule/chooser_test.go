package schedule

import "testing"

func TestChoicesOfASeedDoNotDependOnTheOtherCandidates(t *testing.T) {
	wins := map[string]int{}
	weigh := func(name string) (string, int) { return name, len(name) }
	for seed := range 3000 {
		c := Chooser{seed, 1}
		all, some := Rank(c, []string{"a", "bb", "ccc"}, weigh), Rank(c, []string{"bb", "a"}, weigh)
		if wins[all[0]]++; all[0] != "ccc" && all[0] != some[0] {
			t.Fatalf("seed %d: got %v and %v", seed, all, some)
		}
	}
	for name, got := range wins {
		if want := 500 * len(name); got < want*9/10 || got > want*11/10 {
			t.Errorf("%s came first %d times, want about %d", name, got, want)
		}
	}
}
