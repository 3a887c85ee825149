package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
)

// putData makes a directory with the data of a node.
func putData(t *testing.T, dir, id string) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	text := "# comment\nformat=chronik\nversion=1\nnode.id=" + id + "\ndirectory.id=x\n"
	if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// started returns the settings that a node would run with, nil if it is refused, and what was printed.
func started(environ ...string) (*config.Config, string) {
	var got *config.Config
	done := runWith(func(_ context.Context, settings config.Config, _ zerolog.Logger) (node, error) {
		got = &settings
		return nil, context.Canceled
	}, nil, environ, "start")
	return got, done.stderr.String()
}

// TestDataInAFolderWithAStrangeNameIsNotLeftBehind: earlier versions made it when a value had something
// invisible around it.
func TestDataInAFolderWithAStrangeNameIsNotLeftBehind(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	strange := dir + "\r"
	if got, text := started("CHRONIK_DATA_DIR=" + strange); got == nil || got.DataDir != dir {
		t.Fatalf("nothing there: got %+v, %s", got, text)
	}
	putData(t, strange, "1")
	if got, text := started("CHRONIK_DATA_DIR=" + strange); got != nil || !strings.Contains(text, "move it to the second") {
		t.Errorf("data in the strange one alone: got %+v, %s", got, text)
	}
	putData(t, dir, "1")
	if got, text := started("CHRONIK_DATA_DIR=" + strange); got == nil || got.DataDir != dir {
		t.Errorf("data in both: got %+v, %s", got, text)
	}
}

// TestANodeThatWasNeverToldItsIdGoesOn: its data says who it is.
func TestANodeThatWasNeverToldItsIdGoesOn(t *testing.T) {
	dir := t.TempDir()
	environ := []string{"CHRONIK_DATA_DIR=" + dir, "CHRONIK_CLUSTER_PEERS=a:1:2:3,b:1:2:3,c:1:2:3", "CHRONIK_PEER_SECRET=none"}
	if got, text := started(environ...); got != nil || !strings.Contains(text, "node_id: is missing") {
		t.Errorf("without data: got %+v, %s", got, text)
	}
	putData(t, dir, "2")
	if got, text := started(environ...); got == nil || got.NodeID != 2 {
		t.Errorf("with data of node 2: got %+v, %s", got, text)
	}
}
