package main

import (
	"strings"
	"testing"
)

func TestAllStagesButPlainHaveTheTagForVirtualTime(t *testing.T) {
	repo := newRepository(t)
	t.Chdir(repo.root)
	for name, constraint := range map[string]string{"Any": "!never", "Virtual": "synctests", "Planted": "simbugs"} {
		repo.write("p/"+name+"_test.go",
			"//go:build "+constraint+"\n\npackage p\nimport \"testing\"\nfunc Test"+name+"(*testing.T) {}")
	}
	for command, want := range map[string]string{
		"plain": "1 passed", "unit -short": "2 passed", "seeds -tags simbugs": "3 passed",
	} {
		var out strings.Builder
		words := strings.Fields(command)
		err := runTests(&out, "bin", words[0], words[1:], []string{"./p"})
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %s, got %v and\n%s", command, want, err, &out)
		}
	}
}
