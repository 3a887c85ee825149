package session

import (
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/adminclient/show"
	"github.com/chronik-go/chronik/actors/config"
)

// Review warns of the effects of a change, and asks whoever can see the question and answer it. For a script
// it returns nil. A script may inherit a terminal as its input and redirect its output, and must not wait for
// an answer then.
func (s *Session) Review(review ops.Review) error {
	for _, effect := range review.Effects {
		s.Note("Warning: %s", show.Text(effect))
	}
	return s.Confirm(review.Yes || len(review.Effects) == 0 || !s.isAttended(), review.Question)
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
