package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// notifySocket is systemd's end of sd_notify.
type notifySocket struct {
	*testing.T
	socket net.PacketConn
}

func listenAsSystemd(t *testing.T) notifySocket {
	t.Chdir(t.TempDir()) // The length of a socket's path is limited.
	socket, err := net.ListenPacket("unixgram", "notify")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = socket.Close() })
	t.Setenv("NOTIFY_SOCKET", "notify")
	return notifySocket{t, socket}
}

// expect reads one notification for each of the states.
func (s notifySocket) expect(states ...string) {
	s.Helper()
	for _, want := range states {
		message := make([]byte, 256)
		_ = s.socket.SetReadDeadline(time.Now().Add(time.Minute))
		if size, _, err := s.socket.ReadFrom(message); err != nil || !bytes.HasPrefix(message[:size], []byte(want)) {
			s.Fatalf("got %q, %v, want %s", message[:size], err, want)
		}
	}
}

func TestSIGHUPReloadsAndNeverEndsTheNode(t *testing.T) {
	systemd, fake, log := listenAsSystemd(t), newFakeNode(), new(testcluster.Log)
	defer zerolog.SetGlobalLevel(zerolog.GlobalLevel())
	configure := func(text string) {
		if err := os.WriteFile("node.toml", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	signals, hangups, opened := make(chan os.Signal, 2), make(chan os.Signal, 1), make(chan reloadFunc, 1)
	quorum, serving, status := make(chan struct{}), make(chan struct{}), make(chan int)
	fake.onServe = func() { close(serving) }
	fake.onStop = func(context.Context) error { hangups <- syscall.SIGHUP; return nil }
	start := func(context.Context, config.Config, zerolog.Logger) (node, error) {
		hangups <- syscall.SIGHUP
		opened <- func(_ context.Context, next *config.Config) broker.Reloaded {
			if next == nil || next.Rack == "" {
				return broker.Reloaded{Certificates: []string{"out"}}
			}
			return broker.Reloaded{NeedsRestart: []string{"rack"}, Errors: []error{os.ErrNotExist}}
		}
		<-quorum
		return fake, nil
	}
	configure("")
	go func() {
		status <- run(process{
			args: []string{"start", "-c", "node.toml"}, environ: []string{"GOGC=100", "GOMEMLIMIT=off"},
			stderr: log, signals: signals, hangups: hangups, opened: opened, start: start,
		})
	}()
	systemd.expect("READY=1", "RELOADING=1", "READY=1")
	close(quorum)
	<-serving

	for _, step := range []struct {
		file  string
		level zerolog.Level
		want  []string
	}{
		{"log_level = 'debug'\nrack = 'moved'", zerolog.DebugLevel, []string{`"applied":["log_level"]`, `"settings":["rack"]`, "file does not exist"}},
		{"no_such = 1", zerolog.DebugLevel, []string{"no_such: is not a setting", `"certificates":["out"],"complete":false`}},
		{"log_level = 'error'", zerolog.ErrorLevel, []string{`"applied":["log_level"],"certificates":["out"],"complete":true`}},
	} {
		before := len(log.String())
		configure(step.file)
		hangups <- syscall.SIGHUP
		systemd.expect("RELOADING=1", "READY=1")
		for _, want := range step.want {
			if got := log.String()[before:]; !strings.Contains(got, want) || zerolog.GlobalLevel() != step.level {
				t.Errorf("%s: got the level %s, and want %s in\n%s", step.file, zerolog.GlobalLevel(), want, got)
			}
		}
	}
	signals <- syscall.SIGTERM
	systemd.expect("STOPPING=1")
	if got := <-status; got != exitOK {
		t.Errorf("status %d: %s", got, log.String())
	}
}

func TestTheJournalGetsPriorities(t *testing.T) {
	defer zerolog.SetGlobalLevel(zerolog.GlobalLevel())
	for level, priority := range map[zerolog.Level]int{
		zerolog.TraceLevel: 7, zerolog.DebugLevel: 7, zerolog.InfoLevel: 6, zerolog.WarnLevel: 4, zerolog.ErrorLevel: 3,
	} {
		var out bytes.Buffer
		recent := new(recentLog)
		log := newLogger(journalWriter{&out}, recent, "trace").With().Str("node", "1").Logger()
		log.WithLevel(level).Msg("two\n<0>lines")
		if line := recent.Lines(); !json.Valid(line) || out.String() != fmt.Sprintf("<%d>%s", priority, line) {
			t.Errorf("%s: got %q in the journal, and %q in the recent log", level, out.String(), line)
		}
	}
	for toJournal, want := range map[bool]int{false: 0, true: 2} {
		var out bytes.Buffer
		run(process{args: []string{"start", "--node-id", "x"}, stderr: &out, toJournal: toJournal})
		if strings.Count("\n"+out.String(), "\n<3>") != want {
			t.Errorf("got %q, want %d lines with a priority", out.String(), want)
		}
	}
}

func TestTheLogEscapesControlAndDirectionCharacters(t *testing.T) {
	defer zerolog.SetGlobalLevel(zerolog.GlobalLevel())
	const hidden = "\x1b\x7f\u0085\u009b\u061c\u200e\u202a\u202e\u2066\u2069\u2028\u2029\U000e0001"
	const text = "é\\" + hidden + "日本"
	var out bytes.Buffer
	recent := new(recentLog)
	log := newLogger(&out, recent, "info")
	log.Info().Str(text, text).Msg(text)
	for _, line := range [][]byte{out.Bytes(), recent.Lines()} {
		var entry map[string]string
		err := json.Unmarshal(line, &entry)
		if err != nil || entry[text] != text || entry["message"] != text || bytes.ContainsAny(line, hidden) {
			t.Errorf("got %+q, %v", line, err)
		}
	}
}
