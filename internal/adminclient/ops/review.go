package ops

// Review describes a change that may delete data or weaken access. Earlier releases have made such changes
// without a question, so a review never refuses a script, as Session.Confirm does.
type Review struct {
	// Effects has a sentence for each loss or weakening. Without any, there is nothing to ask.
	Effects  []string
	Question string // such as "Change 2 topics?"
	Yes      bool   // The user has agreed in advance, and only sees the effects.
}

// Review shows the effects of a change before it is made, and asks the user if that is possible. Its error
// ends the operation.
func (s *Session) Review(review Review) error {
	if s.Reviewer == nil || len(review.Effects) == 0 {
		return nil
	}
	return s.Reviewer(review)
}
