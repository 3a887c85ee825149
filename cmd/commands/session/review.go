package session

import (
	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/adminclient/show"
)

// Review warns of the effects of a change, and asks whoever can see the question and answer it. For a script
// it returns nil. A script may inherit a terminal as its input and redirect its output, and must not wait for
// an answer then.
func (s *Session) Review(review ops.Review) error {
	for _, effect := range review.Effects {
		s.Note("Warning: %s", show.Text(effect))
	}
	_, isSeen := markTerminal(s.Stderr).(terminal)
	isAttended := s.Decide != nil || isSeen && s.CanAsk() && !s.JSON
	return s.Confirm(review.Yes || len(review.Effects) == 0 || !isAttended, review.Question)
}
