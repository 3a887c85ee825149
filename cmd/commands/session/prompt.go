package session

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"

	"github.com/mattn/go-isatty"
	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// inputTerminal returns standard input, and reports whether it is a terminal.
func (s *Session) inputTerminal() (*os.File, bool) {
	file, ok := s.Stdin.(*os.File)
	return file, ok && isatty.IsTerminal(file.Fd())
}

// CanAsk reports whether standard input is a terminal, so that the user can be prompted.
func (s *Session) CanAsk() bool {
	_, can := s.inputTerminal()
	return can
}

// AskSecret prompts for a password without echoing it. An empty password is an error.
func (s *Session) AskSecret(question string) (string, error) {
	file, can := s.inputTerminal()
	if !can {
		return "", ops.Misuse("no password is given, and there is no terminal to ask at: " +
			"set CHRONIK_PASSWORD or give --password-file")
	}
	before, err := term.MakeRaw(int(file.Fd())) // before the question: what is typed must never be seen
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(int(file.Fd()), before) }() // it was just changed, so it can be
	screen := term.NewTerminal(keyboard{file, s.Stderr}, "")
	typed, err := s.ReadInterruptibly(func() (string, error) { return screen.ReadPassword(question) })
	switch {
	case errors.Is(err, io.EOF): // Ctrl-C or Ctrl-D
		fmt.Fprint(s.Stderr, "\r\n")
		return "", errors.New("no password was given")
	case err == nil && typed == "":
		return "", ops.Misuse("the password is empty")
	}
	return typed, err
}

// keyboard reads one byte at a time, so that what is typed ahead is left for the next question.
type keyboard struct {
	keys   io.Reader
	screen io.Writer
}

func (k keyboard) Read(into []byte) (int, error)   { return k.keys.Read(into[:min(1, len(into))]) }
func (k keyboard) Write(shown []byte) (int, error) { return k.screen.Write(shown) }

// Confirm asks the user to confirm a change that cannot be undone, such as "Delete 2 topics?". It returns nil
// at once if yes (--yes) is set. Without a terminal, or with --json, it returns a usage error.
func (s *Session) Confirm(yes bool, question string) error {
	switch {
	case yes:
		return nil
	case s.Decide != nil:
		return s.Decide(question)
	case s.JSON: // most commands print then only what they have done, so there is nothing to judge by
		return ops.Misuse("nothing was changed: with --json nobody is asked, so this needs --yes")
	case !s.CanAsk():
		return ops.Misuse("nothing was changed: there is no terminal to ask at, so this needs --yes")
	}
	fmt.Fprintf(s.Stderr, "%s [y/N] ", question)
	answer, err := s.ReadInterruptibly(func() (string, error) {
		return bufio.NewReader(s.Stdin).ReadString('\n')
	})
	if err != nil {
		fmt.Fprintln(s.Stderr)
	}
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	if s.Context.Err() != nil {
		return err
	}
	return errors.New("nothing was changed")
}

// consent implements ops.Session.Ask. A script may inherit a terminal, and must not wait for an answer then.
// Only a change that always asks takes its answer from any terminal.
func (s *Session) consent(plan *ops.Plan) (asked bool, err error) {
	switch {
	case plan.Final || s.isAttended():
		return true, s.Confirm(false, show.Text(plan.Question))
	case plan.NeedsYes():
		return false, ops.Misuse("nothing was changed: a script is not asked, so this needs --yes")
	}
	return false, nil
}

// isAttended reports whether a person waits for the command. Jobs of CI and of a shell's background often
// have a terminal too.
func (s *Session) isAttended() bool {
	if s.Decide != nil {
		return true
	}
	input, canAsk := s.inputTerminal()
	_, showsOutput := markTerminal(s.Stdout).(terminal)
	_, showsNotes := markTerminal(s.Stderr).(terminal)
	if !canAsk || !showsOutput || !showsNotes || s.JSON || config.Variable(s.Environ, "CI") != "" {
		return false
	}
	foreground, err := unix.IoctlGetInt(int(input.Fd()), unix.TIOCGPGRP)
	return err != nil || int32(foreground) == int32(syscall.Getpgrp()) // It fails for a foreign terminal.
}

// ReadInterruptibly returns the result of read, or the context's error if the command is interrupted first. A
// read from a terminal or a pipe cannot be cancelled, so its goroutine then ends with the process.
func (s *Session) ReadInterruptibly(read func() (string, error)) (string, error) {
	type answer struct {
		text string
		err  error
	}
	answered := make(chan answer, 1)
	go func() {
		text, err := read()
		answered <- answer{text, err}
	}()
	select {
	case one := <-answered:
		return one.text, one.err
	case <-s.Context.Done():
		return "", s.Context.Err()
	}
}
