package ops

// Review describes a change that deletes data, or protects data or access less.
type Review struct {
	// Effects has a sentence for each loss or weakening. Without any, there is nothing to ask.
	Effects  []string
	Question string // such as "Change 2 topics?"
	// Mild says that no stored record is deleted and nobody is let in, so a script needs no Yes.
	Mild bool
	Yes  bool // The user has agreed in advance, and only sees the effects.
}

// Review shows the effects of a change before it is made, and asks for consent. Its error ends the
// operation.
func (s *Session) Review(review Review) error {
	if s.Reviewer == nil || len(review.Effects) == 0 {
		return nil
	}
	return s.Reviewer(review)
}
