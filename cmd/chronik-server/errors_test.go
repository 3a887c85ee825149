package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/protocol"
)

// What a cluster or a file says in an error cannot drive the terminal, and lines stay lines.
func TestErrorsAreSafeToLookAt(t *testing.T) {
	var out bytes.Buffer
	printError(process{stderr: &out}, errors.New("one: \x1b]0;title\a\ntwo"))
	if want := "chronik-server: one: \\x1b]0;title\\a\ntwo\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
	file := filepath.Join(t.TempDir(), "chronik.toml")
	if err := os.WriteFile(file, []byte(`"\u001b[2J" = 1`), 0o600); err != nil {
		t.Fatal(err)
	}
	if o := runWith(nil, nil, nil, "start", "-c", file); o.status != exitUsage || strings.Contains(o.stderr.String(), "\x1b") {
		t.Errorf("got %d, %q", o.status, o.stderr.String())
	}
}

// A command that goes on after it was told to stop is left alone at the second signal.
func TestACommandThatHangsIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals, end := make(chan os.Signal, 2), make(chan struct{})
		status := runInterruptibly(process{signals: signals}, func(ctx context.Context) int {
			signals <- syscall.SIGINT
			<-ctx.Done()
			time.Sleep(2 * signalDebounce)
			signals <- syscall.SIGINT
			<-end
			return exitOK
		})
		if status != exitFailed {
			t.Errorf("got status %d, want %d", status, exitFailed)
		}
		close(end)
	})
}

func TestErrorsAndTheLogHideTheSecretsOfURLs(t *testing.T) {
	const address = "https://hush:hush@127.0.0.1/keys?token=hush"
	failing := func(context.Context, config.Config, zerolog.Logger) (node, error) {
		return nil, errors.New("get " + address + ": EOF")
	}
	for _, args := range [][]string{
		{"start"}, {"start", address}, {"start", "--bind", address}, {"start", "-c", address},
		{"config", "check", address}, {"topic", "list", "--server", address},
	} {
		o := runWith(failing, nil, nil, args...)
		if output := o.stdout.String() + o.stderr.String(); strings.Contains(output, "hush") || !strings.Contains(output, "xxxxx@") {
			t.Errorf("%q: got %s", args, output)
		}
	}
}

func TestServerNeedsAKafkaListener(t *testing.T) {
	o := runWith(nil, nil, nil, "start", "--bind", "off")
	if o.status != exitUsage || !strings.Contains(o.stderr.String(), "there are no [[listeners]]") {
		t.Errorf("got status %d and %s, want a refusal", o.status, o.stderr.String())
	}
}

func TestStorageSortPrintsItsFailureAsJSON(t *testing.T) {
	expect(t, shell{t: t}.run(exitFailed, "storage sort --json -d "+t.TempDir()), `"error": "`, "contains no data of a node")
}

func TestARemovedNodeLogsNoError(t *testing.T) {
	fake := newFakeNode()
	fake.done <- &protocol.Error{Message: discovery.RemovedReason}
	start := func(context.Context, config.Config, zerolog.Logger) (node, error) { return fake, nil }
	expect(t, runWith(start, nil, nil, "start").stderr.String(), "stopped after its removal from the cluster")
}
