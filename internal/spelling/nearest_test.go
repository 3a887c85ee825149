package spelling

import "testing"

func TestNearest(t *testing.T) {
	for _, test := range []struct{ a, b string }{{"", ""}, {"abc", "abc"}} {
		if d := Distance(test.a, test.b); d != 0 {
			t.Errorf("%q to %q: %d", test.a, test.b, d)
		}
	}
	for _, test := range []struct {
		a, b string
		want int
	}{{"kafka", "kakfa", 1}, {"kitten", "sitting", 3}, {"", "abc", 3}, {"ca", "abc", 3}} {
		if d := Distance(test.a, test.b); d != test.want {
			t.Errorf("%q to %q: got %d, want %d", test.a, test.b, d, test.want)
		}
	}
	if near, found := Nearest("zzzzzz", []string{"kafka"}); found {
		t.Errorf("%q is not near", near)
	}
}
