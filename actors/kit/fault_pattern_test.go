package kit

import "testing"

func TestFaultPatternsMatchFormerTypeNames(t *testing.T) {
	former := map[string]string{"pkg": "oldpkg", "pkg.New": "pkg.Old", "split.New": "origin.Old"}
	for _, test := range []struct {
		pattern, name string
		want          bool
	}{
		{"pkg.New", "pkg.New", true},
		{"pkg.Old", "pkg.New", true},
		{"pkg.O*", "pkg.New", true},
		{"oldpkg.Old", "pkg.New", true},
		{"oldpkg.Other", "pkg.Other", true},
		{"origin.Old", "split.New", true},
		{`\*oldpkg.Old`, "*pkg.New", true},
		{"pkg.Old", "*pkg.New", false},
		{"pkg.New", "pkg.Old", false},
		{"pkg.Old*", "pkg.Newer", false},
		{"origin.*", "split.Other", false},
		{"*.Old", "other.New", false},
		{"string", "string", true},
	} {
		r := rule{Fault: Fault{Message: test.pattern}}
		if got := r.fitsType(test.name, former); got != test.want {
			t.Errorf("pattern %s, type %s: got %v, want %v", test.pattern, test.name, got, test.want)
		}
	}
}
