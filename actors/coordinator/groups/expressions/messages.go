package expressions

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
)

// Follow asks which topics an expression matches. Who gets a Matched at once, and again when that changes,
// until it leaves or stops.
type Follow struct {
	Expression string
	Who        kit.Address
}

// ErrAway is the error of a Matched when the expressions actor is not running at the moment: retry soon.
var ErrAway = errors.New("regular expressions cannot be matched at the moment")

// Refuse implements kit.Request.
func (m Follow) Refuse(error) { m.Who.Tell(Matched{Expression: m.Expression, Err: ErrAway}) }

// Leave ends Follow.
type Leave struct {
	Expression string
	Who        kit.Address
}

// Matched tells which topics an expression matches, in the order of their names. Topics is never changed.
type Matched struct {
	Expression string
	Topics     []string
	// Err is ErrAway, or a *protocol.Error with INVALID_REGULAR_EXPRESSION. Then the expression is not
	// followed.
	Err error
}

// IsReply implements kit.Reply: the caller may be gone.
func (Matched) IsReply() {}

// tell ends the pause between two reports of changes.
type tell struct{}
