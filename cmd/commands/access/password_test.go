package access

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

// A password counts as soon as its line is whole, and who waits for one can be told to stop.
func TestAPasswordFromAnOpenPipe(t *testing.T) {
	in, keys := io.Pipe()
	defer keys.Close()
	ctx, cancel := context.WithCancel(t.Context())
	s := session.New(session.World{Context: ctx, Stdin: in}, &session.Flags{})
	go func() { _, _ = keys.Write([]byte("geheim ü\r\n")) }() // it ends when the line is read
	if got, err := newPassword(s, "", "ann"); err != nil || got != "geheim ü" {
		t.Errorf("got %q and %v", got, err)
	}
	cancel()
	if got, err := newPassword(s, "", "ann"); !errors.Is(err, context.Canceled) {
		t.Errorf("stopped: got %q and %v", got, err)
	}
}
