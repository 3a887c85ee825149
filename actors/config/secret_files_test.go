package config

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// givenSecret is a secret with the ways to give it.
type givenSecret struct {
	place    secretPlace
	header   string // the lines of a file before its key
	variable string // empty if there is none
}

func eachSecret(t *testing.T, check func(*testing.T, givenSecret)) {
	for _, list := range append(slices.Sorted(maps.Keys(lists)), "") {
		for _, s := range settingsOf(list) {
			given := givenSecret{secretPlace{key: s.Key}, "", s.Env[0]}
			if list != "" { // The secret belongs to the second entry.
				given = givenSecret{secretPlace{list, 1, s.Key}, fmt.Sprintf("[[%s]]\n[[%[1]s]]\nname = 'b'\n", list), ""}
			}
			if list == listenersKey {
				given.variable = (&Listener{Name: "b"}).variable(s.Key)
			}
			if s.isSecret {
				t.Run(given.place.String(), func(t *testing.T) { check(t, given) })
			}
		}
	}
}

// load returns the secret, and the problems that concern it. A single setting rarely is a whole configuration.
func (g givenSecret) load(t *testing.T, lines string, environ ...string) (secret, problems string) {
	t.Helper()
	c, notes, err := Load(Source{Path: "a.toml", Text: []byte(g.header + lines), Environ: environ})
	if shown := fmt.Sprint(c.Values(), notes, err); strings.Contains(shown, "hush") || strings.Contains(shown, "not a setting") {
		t.Errorf("%s %q: a secret is shown, or a key is unknown: %v %v", lines, environ, notes, err)
	}
	return g.place.field(&c).String(), fmt.Sprint(err)
}

func fileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEverySecretCanComeFromAFile(t *testing.T) {
	const want = `ann:hush "0123456789abcdef"`
	eachSecret(t, func(t *testing.T, g givenSecret) {
		utf16 := "\xff\xfe" + strings.Join(strings.Split(want+"\r\n", ""), "\x00") + "\x00"
		for _, saved := range []string{want, want + "\n", want + "\r\n\r\n", "\ufeff" + want + "\r\n", utf16} {
			path := fileWith(t, saved)
			if got, _ := g.load(t, fmt.Sprintf("%s_file = '%s'", g.place.key, path)); got != want {
				t.Errorf("key, %q: got %q", saved, got)
			}
			if g.variable == "" {
				continue
			}
			if got, _ := g.load(t, "", g.variable+"_FILE=~/file\r", "HOME="+filepath.Dir(path)); got != want {
				t.Errorf("variable, %q: got %q", saved, got)
			}
		}
	})
}

func TestTheEnvironmentOverridesASecretInEitherForm(t *testing.T) {
	eachSecret(t, func(t *testing.T, g givenSecret) {
		if g.variable == "" {
			return
		}
		for _, line := range []string{" = 'hush-old'", "_file = '" + fileWith(t, "hush-old") + "'", "_file = 'missing'"} {
			for _, variable := range []string{"=hush-new", "_FILE=" + fileWith(t, "hush-new")} {
				got, problems := g.load(t, g.place.key+line, g.variable+variable)
				if got != "hush-new" || strings.Contains(problems, "_file") {
					t.Errorf("%s under %s: got %q, %s", line, variable, got, problems)
				}
			}
		}
	})
}

func TestAnUnusableSecretFileIsAnError(t *testing.T) {
	eachSecret(t, func(t *testing.T, g givenSecret) {
		named := func(path string) string { return fmt.Sprintf("%s_file = '%s'\n", g.place.key, path) }
		good, inline := fileWith(t, "hush"), g.place.key+" = 'hush'\n"
		for lines, want := range map[string]string{
			named(""):                          "_file: is empty",
			named(fileWith(t, "\ufeff \r\n")):  "file is empty",
			named(fileWith(t, "hush\nhush\n")): "has several lines",
			named(fileWith(t, "hush\x01hush")): "invisible character",
			named(good + "-not"):               "file-not",
			named(filepath.Dir(good)):          "is a folder",
			named(good) + inline:               "keep one of them",
			inline + named(good):               "keep one of them",
			g.place.key + "_file = 3":          "takes a text",
		} {
			if _, problems := g.load(t, lines); !strings.Contains(problems, want) || !strings.Contains(problems, "a.toml:") {
				t.Errorf("%s: got %s, want %s", lines, problems, want)
			}
		}
		if g.variable == "" {
			return
		}
		if _, problems := g.load(t, "", g.variable+"=hush", g.variable+"_FILE="+good); !strings.Contains(problems, "keep one") {
			t.Errorf("both variables: got %s", problems)
		}
	})
}

func TestSecretFilesInInlineTables(t *testing.T) {
	text := fmt.Sprintf("access = { first_user_file = '%s' }\nlisteners = [{ name = 'a', bind = ':1', "+
		"tls = { cert = 'a.p12', password_file = '%s' } }]", fileWith(t, "ann:hush \n"), fileWith(t, "store\n"))
	c, _ := load(t, text, nil, nil)
	if c.Access.FirstUser != "ann:hush " || c.Listeners[0].TLS.Password != "store" {
		t.Errorf("got %q and %q", c.Access.FirstUser, c.Listeners[0].TLS.Password)
	}
}

func TestACommandDoesWithoutTheSecretFilesOfTheNode(t *testing.T) {
	text := "node_id = 1\npeer_secret_file = 'missing'\naccess.first_user_file = 'missing'\n" +
		"peers = [{ id = 1, kafka = 'a', raft = 'a' }, { id = 2, kafka = 'b', raft = 'b' }]"
	source := Source{Path: "a.toml", Text: []byte(text), Asking: true}
	if _, _, err := Load(source); err != nil {
		t.Error(err)
	}
	source.Environ = []string{"CHRONIK_ADMIN_API_KEY_FILE=missing"}
	if _, _, err := Load(source); err == nil {
		t.Error("the command goes on without the file that its own environment names")
	}
}
