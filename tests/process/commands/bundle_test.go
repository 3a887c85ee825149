package commands

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// unpack returns the files of an archive by their names without the folder.
func unpack(t *testing.T, name string) map[string]string {
	t.Helper()
	packed, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer packed.Close()
	text, err := gzip.NewReader(packed)
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string]string)
	for archive := tar.NewReader(text); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		_, inside, _ := strings.Cut(path.Clean(header.Name), "/")
		files[inside] = string(content)
	}
}

// One command collects what a bug report needs, and none of the secrets of the node.
func TestABundleHasEverythingButSecrets(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	var kafka, http string
	for _, address := range []*string{&kafka, &http} {
		var err error
		if *address, err = node.FreeAddress(); err != nil {
			t.Fatal(err)
		}
	}
	secrets := []string{"first-password", "an-api-key", "a-token-secret", "a-peer-secret-of-32-characters-xx"}
	settings := filepath.Join(folder, "chronik.toml")
	text := fmt.Sprintf("data_dir = %q\npeer_secret = %q\nbind = {kafka = %q, metrics = %q}\n"+
		"access = {first_user = \"ann:%s\", token_secret = %q}\nadmin = {api_key = %q, pprof = true}\n",
		filepath.Join(folder, "data"), secrets[3], kafka, http, secrets[0], secrets[2], secrets[1])
	if err := os.WriteFile(settings, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	process, err := node.Start(bounded(t), node.Options{Binary: program, Config: settings, Address: kafka, HTTP: http})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(process.Kill)
	bundle := func(arguments ...string) *call {
		return chronik(t, append([]string{"debug", "bundle"}, arguments...)...).with("CHRONIK_SERVER=")
	}
	file := filepath.Join(folder, "bundle größe.tar.gz")
	if got := bundle("-c", settings, "--cpu", "1s", "-o", file).succeeds(t); got != file+"\n" {
		t.Errorf("got %q, want the name of the file", got)
	}
	files := unpack(t, file)
	for name, want := range map[string]string{
		"README.txt": "node-1/status.json", "machine.txt": "CPUs", "node-1/status.json": `"ready": true`,
		"node-1/tree.json": "broker", "node-1/metrics.txt": "chronik_connections", "node-1/goroutines.txt": "goroutine profile",
		"node-1/configuration.txt": "admin.api_key = (set)", "node-1/log.txt": "chronik is ready", "node-1/heap.pprof": "",
		"node-1/cpu.pprof": "", "cluster/brokers.json": kafka[strings.LastIndex(kafka, ":")+1:], "cluster/topics.json": "[",
		"cluster/groups.json": "[", "cluster/transactions.json": "[", "cluster/broker-configs.json": "{", "cluster/topic-configs.json": "{",
	} {
		if content, there := files[name]; !there || !strings.Contains(content, want) {
			t.Errorf("%s: got %.200q, want %q in it", name, content, want)
		}
	}
	for name, content := range files {
		for _, secret := range secrets {
			if strings.Contains(content, secret) {
				t.Errorf("%s has the secret %q", name, secret)
			}
		}
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others may read the archive: %v, %v", info.Mode(), err)
	}
	bundle("-c", settings, "-o", file).fails(t, 1, "is there already")

	process.Kill()
	rest := filepath.Join(folder, "rest.tar.gz")
	got := bundle("-c", settings, "-o", rest).run(t)
	if got.status != 0 || !strings.Contains(got.errors, "without node-1/status.json") {
		t.Errorf("of a node that is down: got %+v", got)
	}
	if files := unpack(t, rest); files["machine.txt"] == "" || !strings.Contains(files["README.txt"], "Not in it") {
		t.Errorf("of a node that is down: got %q", files["README.txt"])
	}
}

// A question for the password stays to be seen as long as a person needs.
func TestABundleAsksForThePassword(t *testing.T) {
	t.Parallel()
	screen := chronik(t, "debug", "bundle", "-s", safe, "-u", admin, "-o", "bundle.tar.gz").atTerminal(t, 80)
	screen.sees("Password of admin: ")
	time.Sleep(1500 * time.Millisecond) // progress shows after a second
	if shown := screen.sees("Password"); strings.Contains(shown, "collected") {
		t.Errorf("progress hides the question: %q", shown)
	}
	screen.types(password + "\r")
	if status, shown := screen.ends(); status != 0 || strings.Contains(shown, "without cluster") {
		t.Errorf("got status %d, %q", status, shown)
	}
}
