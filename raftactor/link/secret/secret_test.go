//test:race

package secret

import (
	"fmt"
	"strings"
	"testing"
)

const (
	first  = "6f1c0e9a5b7d4c2188aa01f3"
	second = "02be77d1c3e94f60b5d2a9e8"
)

func mustParse(t testing.TB, text string) Secret {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestASecretIsWordsWithSpacesBetweenThem(t *testing.T) {
	for text, want := range map[string]struct {
		words int
		open  bool
		fault string
	}{
		"":                                      {open: true},
		"none":                                  {open: true},
		first:                                   {words: 1},
		"  " + first + "\n":                     {words: 1}, // as of a file
		first + " " + first:                     {words: 1},
		first + " " + second:                    {words: 2},
		first + " none":                         {words: 1, open: true},
		"none " + first + " " + second:          {words: 2, open: true},
		"hunter2":                               {fault: "word of 7 characters"},
		"correct horse battery staple":          {fault: "word of 7 characters"},
		first + " " + second + " " + second[1:]: {fault: "has 3 words"},
	} {
		s, err := Parse(text)
		if want.fault != "" {
			if err == nil || !strings.Contains(err.Error(), want.fault) || strings.Contains(err.Error(), "hunter") {
				t.Errorf("%q: got %v, want %q in it and not the secret", text, err, want.fault)
			}
			continue
		}
		if err != nil || len(s.words) != want.words || s.IsSet() != (want.words > 0) || s.IsOpen() != want.open {
			t.Errorf("%q: got %d words, open %t, %v", text, len(s.words), s.IsOpen(), err)
		}
	}
}

func TestASecretIsNotPrinted(t *testing.T) {
	options := struct{ Secret Secret }{mustParse(t, first)}
	for _, format := range []string{"%v", "%+v", "%#v", "%s"} {
		if got := fmt.Sprintf(format, options); strings.Contains(got, first) {
			t.Errorf("%s shows it: %s", format, got)
		}
	}
}
