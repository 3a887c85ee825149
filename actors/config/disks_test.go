package config

import (
	"slices"
	"strings"
	"testing"
)

func TestDisksMeanTheSameHoweverTheyAreWritten(t *testing.T) {
	file := func(text string) Source { return Source{Path: "a.toml", Text: []byte("data_dir = '/a'\r\n" + text)} }
	variable := func(text string) Source {
		return Source{Environ: []string{"CHRONIK_DATA_DIR=/a", "CHRONIK_DATA_DIRS=" + text}}
	}
	for name, source := range map[string]Source{
		"array":               file("data_dirs = [\r\n '/b c', \"/d/\", # new\r\n]\r\n"),
		"text":                file("data_dirs = '/b c, /a ,/d,'\r\n"),
		"variable":            variable("/a,/b c,/d,/d\r"),
		"array in a variable": variable(`["/b c", "/d"]`),
	} {
		c, _, err := Load(source)
		if got := c.Disks(); err != nil || !slices.Equal(got, []string{"/a", "/b c", "/d"}) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestFurtherDisksNeedANamedDataDirectory(t *testing.T) {
	_, _, err := Load(Source{Environ: []string{"CHRONIK_DATA_DIRS=/a,/b"}})
	if err == nil || !strings.Contains(err.Error(), "needs data_dir too") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestImpossibleDisksAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"data_dirs = ['/a/b']":                          "/a/b lies inside /a",
		"data_dirs = ['/b,c']":                          "without a comma",
		"data_dirs = [1]":                               "paths in quotes",
		"data_dirs = ['/b']\n[storage]\nwal_dir = '/w'": "holds one write-ahead log",
		"[storage]\nshards = 17":                        "not between 0 and 16",
	} {
		_, _, err := Load(Source{Path: "a.toml", Text: []byte("data_dir = '/a'\n" + text)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
