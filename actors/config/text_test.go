package config

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/chronik-go/chronik/internal/textfile"
)

// TestATextMeansTheSameHoweverItIsSaved: env files of Windows, docker --env-file and copied paths add what
// nobody sees, and no setting of any kind may take that for a part of its value.
func TestATextMeansTheSameHoweverItIsSaved(t *testing.T) {
	around := []string{"%s\r", " %s ", "\t%s", `"%s"`, `'%s'`, "“%s”", `"%s"` + "\r", "\u202a%s", "\ufeff%s", "%s\u00a0", "%s\n"}
	for _, form := range around {
		put := func(value string) string { return strings.Replace(form, "%s", value, 1) }
		environ := []string{"HOME=/home/ada"}
		for name, value := range map[string]string{
			"DATA_DIR": "/srv/data", "NODE_ID": "4", "BIND": "127.0.0.1:1", "LOG_LEVEL": "debug", "RACK": "a b",
			"TOPICS_AUTO_CREATE": "false", "LOG_SEGMENT_BYTES": "5MiB", "LOG_RETENTION_TIME": "3d", "PEER_TLS_CERT": "~/c",
			"PEER_TLS_KEY": "k", "PEER_TLS_CA": "a", "ACCESS_SUPER_USERS": "User:a; User:b",
		} {
			environ = append(environ, "CHRONIK_"+name+"="+put(value))
		}
		check := func(source string, c Config, err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("%q in %s: %v", form, source, err)
			}
			if c.DataDir != "/srv/data" || c.NodeID != 4 || c.Bind.Kafka != "127.0.0.1:1" || c.LogLevel != "debug" ||
				c.Rack != "a b" || c.Topics.AutoCreate || c.Log.SegmentBytes != 5<<20 || c.Log.RetentionTime != 3*day {
				t.Errorf("%q in %s: got %+v", form, source, c)
			}
		}
		c, _, err := Load(Source{Environ: environ})
		check("the environment", c, err)
		if c.PeerTLS != (PeerTLS{Cert: "/home/ada/c", Key: "k", CA: "a"}) || len(c.Access.Principals()) != 2 || c.Access.Principals()[1] != "User:b" {
			t.Errorf("%q: got %+v, super users %q", form, c.PeerTLS, c.Access.Principals())
		}
		if got := Path([]string{"CHRONIK_CONFIG=" + put("/etc/c.toml")}); got != "/etc/c.toml" {
			t.Errorf("%q: the file is %q", form, got)
		}
		flags := map[string]string{"data_dir": put("/srv/data"), "node_id": put("4"), "bind.kafka": put("127.0.0.1:1"), "log_level": put("debug")}
		c, _, err = Load(Source{Flags: flags, Environ: environ})
		check("flags", c, err)
	}
}

func TestAKeyKeepsItsQuotes(t *testing.T) {
	c, _ := load(t, "", []string{"CHRONIK_ADMIN_API_KEY=\"secret\"\r"}, nil)
	if c.Admin.APIKey != `"secret"` {
		t.Errorf("got %q, want what clients would have to send", c.Admin.APIKey)
	}
}

// TestAKeyIsNotTold: what is wrong with a configuration is logged.
func TestAKeyIsNotTold(t *testing.T) {
	for _, key := range []string{`"secret`, "sec\x01ret"} {
		c, _, err := Load(Source{Environ: []string{"CHRONIK_ADMIN_API_KEY=" + key}})
		if err == nil && c.Admin.APIKey != key || err != nil && strings.Contains(err.Error(), "ret") {
			t.Errorf("got %q, %v", c.Admin.APIKey, err)
		}
	}
}

// The password of the first user is what was written: who logs in types the same. A blank at its end is told.
func TestThePasswordOfTheFirstUserStaysAsItIs(t *testing.T) {
	for _, password := range []string{`secret `, ` "in quotes" `, `'x'`, "it's"} {
		for _, source := range []Source{
			{Path: "f", Text: fmt.Appendf(nil, "access.first_user = %q\r\n", " ann:"+password)},
			{Environ: []string{"CHRONIK_ACCESS_FIRST_USER=ann:" + password + "\r"}},
		} {
			c, notes, err := Load(source)
			name, got := c.Access.First()
			told := slices.ContainsFunc(notes, func(note string) bool { return strings.Contains(note, "ends with a blank") })
			if err != nil || name != "ann" || got != password || told != strings.HasSuffix(password, " ") {
				t.Errorf("%q: got %q and %q, %v, %v", password, name, got, notes, err)
			}
		}
	}
	if _, _, err := Load(Source{Environ: []string{"CHRONIK_ACCESS_FIRST_USER=ann: "}}); err == nil {
		t.Error("a password of nothing but a blank is taken")
	}
}

func TestAnEmptyTextOfTheEnvironmentIsNoText(t *testing.T) {
	for _, value := range []string{"", " ", "\r", `""`, `''`} {
		if c, _ := load(t, "data_dir = 'x'", []string{"CHRONIK_DATA_DIR=" + value}, nil); c.DataDir != "x" {
			t.Errorf("%q: got %q", value, c.DataDir)
		}
	}
}

func TestPathsThatAShellWouldHaveChanged(t *testing.T) {
	for written, want := range map[string]string{
		"~": "/home/ada", "~/data": "/home/ada/data", "./~": "./~", "a~": "a~", "/x/$y": "/x/$y", "./$HOME": "./$HOME",
	} {
		c, _ := load(t, "data_dir = '"+written+"'", []string{"HOME=/home/ada"}, nil)
		if c.DataDir != want || c.DataDirAsWritten() != written {
			t.Errorf("%q: got %q, written as %q; want %q", written, c.DataDir, c.DataDirAsWritten(), want)
		}
	}
	for written, want := range map[string]string{
		"~":        `data_dir: "~" is the home directory, and HOME is not set; write the whole path, or ./~ for a folder of that name`,
		"~ada/x":   `data_dir: "~ada/x" is the home directory of another user; write the whole path, or ./~ada/x for a folder of that name`,
		"$HOME/x":  `data_dir: "$HOME/x": variables are not expanded here; write the whole path, or ./$HOME/x for a folder of that name`,
		"file:///": `data_dir: "file:///" is not a path; leave out the word before the colon`,
		`"/data`:   `environment CHRONIK_DATA_DIR: data_dir: "\"/data" has a quote on only one side`,
		"/da\rta":  `environment CHRONIK_DATA_DIR: data_dir: "/da\rta" contains an invisible character, U+000D; type it again`,
	} {
		if _, _, err := Load(Source{Environ: []string{"CHRONIK_DATA_DIR=" + written}}); err == nil || err.Error() != want {
			t.Errorf("%q:\n got %v\nwant %s", written, err, want)
		}
	}
}

// TestANodeOfAClusterIsToldWhoItIs: two nodes that both take themselves for the first would share its
// records.
func TestANodeOfAClusterIsToldWhoItIs(t *testing.T) {
	missing := "node_id: is missing, and [[peers]] lists 3 nodes; say which of them this one is, with node_id = 1 above " +
		"the tables, CHRONIK_NODE_ID=1 or --node-id 1"
	stored := func(dir string) (int32, bool) { return 3, dir == "./data" }
	for name, test := range map[string]struct {
		source Source
		want   int32
	}{
		"nobody knows":      {Source{Text: []byte(three)}, -1},
		"no data yet":       {Source{Text: []byte("data_dir = 'x'\n" + three), StoredNode: stored}, -1},
		"data of one":       {Source{Text: []byte(three), StoredNode: stored}, 3},
		"told":              {Source{Text: []byte(three), StoredNode: stored, Environ: []string{"CHRONIK_NODE_ID=2"}}, 2},
		"alone in the list": {Source{Text: []byte("[[peers]]\nid = 7")}, 7},
		"no list":           {Source{}, 1},
		"list not used":     {Source{Text: []byte("enabled = false\n" + three)}, 1},
		"only asking":       {Source{Text: []byte(three), Asking: true}, 1},
	} {
		test.source.Path = "f"
		c, _, err := Load(test.source)
		if test.want < 0 && (err == nil || err.Error() != missing) || test.want >= 0 && (err != nil || c.NodeID != test.want) {
			t.Errorf("%s: got node %d, %v; want %d", name, c.NodeID, err, test.want)
		}
	}
}

func inUTF16(text string, order binary.AppendByteOrder, mark bool) []byte {
	if mark {
		text = "\ufeff" + text
	}
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return b
}

func TestAFileMeansTheSameHoweverItIsSaved(t *testing.T) {
	text := "# Größe\nnode_id = 5\nrack = 'ö'\n[log]\nsegment_bytes = '5MiB'\n"
	for name, saved := range map[string][]byte{
		"as it is":         []byte(text),
		"with a mark":      []byte("\ufeff" + text),
		"by Windows":       []byte("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")),
		"with old ends":    []byte(strings.ReplaceAll(text, "\n", "\r")),
		"UTF-16":           inUTF16(strings.ReplaceAll(text, "\n", "\r\n"), binary.LittleEndian, true),
		"with two marks":   []byte("\ufeff\ufeff" + text),
		"big UTF-16":       inUTF16(text, binary.BigEndian, true),
		"without last end": []byte(strings.TrimSuffix(text, "\n")),
	} {
		c, _, err := Load(Source{Path: "f", Text: saved})
		if err != nil || c.NodeID != 5 || c.Rack != "ö" || c.Log.SegmentBytes != 5<<20 {
			t.Errorf("%s: got node %d in rack %q, %v", name, c.NodeID, c.Rack, err)
		}
	}
}

func TestAFileFromAWordProcessorIsToldWhatIsWrong(t *testing.T) {
	for text, want := range map[string]string{
		"node_id = 1\ndata_dir = “/data”":     "f:2: has the typographic quote “; use \" instead",
		"node_id = 1\n\u00a0data_dir = 'x'":   "f:2: has a special space, U+00A0; use an ordinary one instead",
		"node_id = 1\nrack = 'Gr\xf6\xdfe'\n": "f: line 2 is not UTF-8; save the file in that encoding",

		string(inUTF16("node_id = 1", binary.LittleEndian, false)): "f: " + textfile.ErrZeroByte.Error(),
	} {
		if _, _, err := Load(Source{Path: "f", Text: []byte(text)}); err == nil || err.Error() != want {
			t.Errorf("%q:\n got %v\nwant %s", text, err, want)
		}
	}
}
