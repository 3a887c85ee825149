package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// initFolder runs chronik-server init for one folder.
type initFolder struct {
	*testing.T
	dir string
}

func newInitFolder(t *testing.T) initFolder {
	return initFolder{t, filepath.Join(t.TempDir(), "cluster")}
}

func (f initFolder) run(status int, args ...string) string {
	f.Helper()
	return command(f.T, status, slices.Concat([]string{"init", "--dir", f.dir}, args)...)
}

func (f initFolder) path(name string) string { return filepath.Join(f.dir, name) }

func (f initFolder) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// files returns what each file or link reads as.
func (f initFolder) files() map[string]string {
	all := map[string]string{}
	f.check(fs.WalkDir(os.DirFS(f.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(f.path(name))
		all[name] = string(text)
		return err
	}))
	return all
}

func TestInitKeepsSecretsWhereTheyBelong(t *testing.T) {
	f := newInitFolder(t)
	expect(t, f.run(exitOK, "A.example", "10.0.0.2:9000", "[2001:db8::3]"), "deploy.sh", "cluster status")
	files := f.files()
	password := strings.TrimSpace(files["admin.password"])
	for name, text := range files {
		if info, err := os.Stat(f.path(name)); err != nil ||
			info.Mode() != 0o600 && (strings.Contains(text, password) || strings.Contains(text, "PRIVATE KEY")) {
			t.Errorf("%s has a secret, and the mode %v (%v)", name, info.Mode(), err)
		}
		if strings.HasPrefix(name, "node-") && strings.Contains(text, files["certs/ca.key"]) {
			t.Errorf("%s has the CA's key", name)
		}
	}
	expect(t, files["admin.properties"], "a.example:9092,10.0.0.2:9000,[2001:db8::3]:9092")
	expect(t, command(t, exitOK, "cert", "show", f.path("node-3/node.pem")), "2001:db8::3")
}

func TestInitWritesFilesThatPassTheProductionCheck(t *testing.T) {
	for _, args := range [][]string{
		{"a.example", "b.example", "c.example"}, {"a.example", "a.example", "a.example"}, {"localhost", "127.0.0.1", "::1"},
		{"a.example", "--backup", "s3://bucket/folder"},
	} {
		f := initFolder{t, filepath.Join(t.TempDir(), `it's "größer" $HOME`)}
		f.run(exitOK, append(args, "--in-place")...)
		files, _ := filepath.Glob(f.path("node-*/chronik.toml"))
		taken := map[string]bool{}
		for _, file := range files {
			expect(t, command(t, exitOK, "config", "check", "--production", file), "can be used in production")
			c, _, err := config.Load(config.Source{Path: file, Text: []byte(f.files()[strings.TrimPrefix(file, f.dir+"/")])})
			f.check(err)
			for _, address := range []string{c.Listeners[0].Bind, c.Bind.Raft, c.Bind.Metrics} {
				if taken[address] && args[1] != "b.example" {
					t.Errorf("%v: two nodes of one machine bind %s", args, address)
				}
				taken[address] = true
			}
		}
		if len(files) == 0 {
			t.Errorf("%v: got no node", args)
		}
		expect(t, f.files()["admin.properties"], `gr\u00f6\u00dfer`)
	}
}

func TestInitCompletesAnInterruptedRunAndKeepsEdits(t *testing.T) {
	f := newInitFolder(t)
	f.run(exitOK, "a.example", "b.example")
	want := f.files()
	for name := range want {
		if strings.HasPrefix(name, "certs/") || name == "admin.password" {
			continue
		}
		f.check(os.Remove(f.path(name)))
		if expect(t, f.run(exitOK, "a.example", "b.example"), "1 file written"); !maps.Equal(f.files(), want) {
			t.Errorf("%s is not written again, or another file has changed", name)
		}
	}
	want["node-1/chronik.toml"], want["node-2/node.key"] = "# mine", "my key"
	f.check(os.Remove(f.path("node-2/node.key")))
	for _, name := range []string{"node-1/chronik.toml", "node-2/node.key"} {
		f.check(os.WriteFile(f.path(name), []byte(want[name]), 0o600))
	}
	f.check(os.Remove(f.path("certs/ca.key"))) // It is kept offline.
	delete(want, "certs/ca.key")
	expect(t, f.run(exitOK, "a.example", "b.example"), "0 files written", "node-1/chronik.toml differs", "node-2/node.key differs")
	expect(t, f.run(exitUsage, "b.example", "a.example"), "for other nodes")
	expect(t, f.run(exitUsage, "a.example", "b.example", "--in-place"), "for other nodes")
	if !maps.Equal(f.files(), want) {
		t.Error("a repetition has changed files")
	}
	for _, name := range []string{"certs", "admin.password"} {
		f.check(os.Rename(f.path(name), f.path("away")))
		expect(t, f.run(exitFailed, "a.example", "b.example"), "put it back")
		f.check(os.Rename(f.path("away"), f.path(name)))
	}
}

func TestInitTakesAPasswordThatEveryClientCanRead(t *testing.T) {
	f := newInitFolder(t)
	f.check(os.Mkdir(f.dir, 0o700))
	f.check(os.WriteFile(f.path("admin.password"), []byte(`sixteen-or-more-"`), 0o600))
	expect(t, f.run(exitUsage, "a.example"), "double quote")
	f.check(os.WriteFile(f.path("admin.password"), []byte("\ufeffsixteen-or-more-#:=\r\n"), 0o600))
	expect(t, f.run(exitOK, "a.example"), "see --backup")
	expect(t, f.files()["node-1/first-user"], "admin:sixteen-or-more-#:=\n")
}

func TestInitRefusesBeforeItWritesAnything(t *testing.T) {
	f := newInitFolder(t)
	file := func(name, text string) string {
		path := filepath.Join(filepath.Dir(f.dir), name)
		f.check(os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	first := file("1.toml", `node_id = 1
peer_secret = "the-secret-of-the-nodes"
peers = [{ id = 1, kafka = "a.example", raft = "a.example" }, { id = 2, kafka = "b.example", raft = "b.example" }]`)
	for words, args := range map[string][]string{
		"not a host name":  {"a.example;reboot"},
		"to listen on":     {"0.0.0.0"},
		"no port":          {"a.example:99999"},
		"need --from":      {"node-1.toml"},
		"--in-place":       {"a.example", "a.example"},
		"on loopback":      {"localhost", "b.example"},
		"both have":        {"--in-place", "localhost:9093", "localhost"},
		"--backup":         {"a.example", "--backup", "ftp://bucket"},
		"file is missing":  {"--from", first},
		"two files":        {"--from", first, first},
		"of an open":       {"--from", file("acls.toml", "access.acls = true")},
		"rolling restarts": {"--from", file("off.toml", `bind.metrics = "off"`)},
	} {
		expect(t, f.run(exitUsage, args...), words)
		if _, err := os.Stat(f.dir); err == nil {
			t.Fatalf("%v has made the folder", args)
		}
	}
}

func TestInitFromKeepsTheSettingsOfARunningNode(t *testing.T) {
	for _, secret := range []string{`peer_secret_file = "/only/on/the/node"`, `peer_secret = "none"`} {
		checkInitFrom(t, secret)
	}
}

func TestInitFromSkipsThePortsThatTheNodeUses(t *testing.T) {
	f := newInitFolder(t)
	open := filepath.Join(t.TempDir(), "open.toml")
	f.check(os.WriteFile(open, []byte(`node_id = 1
peer_secret = "none"
peers = [{ id = 1, kafka = "a.example:9092", raft = "a.example:9093" }]
bind.metrics = "127.0.0.1:9094"
registry.bind = ":9095"`), 0o600))
	expect(t, f.run(exitOK, "--from", open), "move it to a.example:9096")
	_, _, err := config.Load(config.Source{Path: "transition.toml", Text: []byte(f.files()["node-1/transition.toml"])})
	f.check(err)
}

func checkInitFrom(t *testing.T, secret string) {
	f := newInitFolder(t)
	open := filepath.Join(t.TempDir(), "open.toml")
	f.check(os.WriteFile(open, []byte("\ufeff"+strings.ReplaceAll(`node_id = 4
join = "a.example:5001"
`+secret+`
bind.raft = "inside.example:5001"
advertise.kafka = "d.example:9092"
registry.bind = "on"
data_dir = "/data"
data_dirs = ["/a", "/b"]
admin.require_login = false
admin.public_metrics = true
[log]
retention_bytes = 9007199254740993
`, "\n", "\r\n")), 0o600))
	expect(t, f.run(exitOK, "--from", open), "d.example:9093", "--finish", "schema registry need HTTPS")
	expect(t, command(t, exitOK, "cert", "show", f.path("node-4/node.pem")), "d.example,inside.example")
	for name, isOpen := range map[string]bool{"transition.toml": true, "chronik.toml": false} {
		text := f.files()["node-4/"+name]
		c, _, err := config.Load(config.Source{Path: name, Text: []byte(text), Asking: true})
		f.check(err)
		if c.Log.RetentionBytes != 9007199254740993 || len(c.Disks()) != 3 || c.Advertise.Raft != "inside.example:5001" ||
			!c.Admin.RequireLogin || c.Admin.PublicMetrics || c.Registry.TLS.Cert == "" {
			t.Errorf("%s has lost a setting:\n%s", name, text)
		}
		for _, got := range []bool{
			c.Bind.Kafka != config.Off, c.PeerTLS.AllowPlaintext, strings.Contains(text, "ANONYMOUS"), strings.Contains(text, "peer_secret"),
		} {
			if got != isOpen {
				t.Errorf("%s is open in part:\n%s", name, text)
			}
		}
	}
}

func TestInitFromGivesNodesOfOneMachineTheirOwnPorts(t *testing.T) {
	f := newInitFolder(t)
	args := []string{"--from", "--in-place"}
	for id := 1; id <= 2; id++ {
		args = append(args, configFile(t, fmt.Sprint("node_id = ", id, `
peers = [{ id = 1, kafka = "127.0.0.1:9092", raft = "127.0.0.1:5001" }, { id = 2, kafka = "127.0.0.1:9093", raft = "127.0.0.1:5002" }]`)))
	}
	expect(t, f.run(exitOK, args...), "move it to 127.0.0.1:9094,127.0.0.1:9095", "node-2/transition.toml")
}

func TestInitCreatesTheBackupFolderOfATrial(t *testing.T) {
	f, bucket := newInitFolder(t), filepath.Join(t.TempDir(), "bucket")
	f.run(exitOK, "--in-place", "localhost", "--backup", bucket)
	_, err := os.Stat(bucket)
	f.check(err)
}
