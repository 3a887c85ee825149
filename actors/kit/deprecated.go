package kit

// Errands is an alias of BackgroundTasks.
//
// Deprecated: Use BackgroundTasks.
type Errands = BackgroundTasks

// Postponed is an alias of Stash.
//
// Deprecated: Use Stash.
type Postponed = Stash

// NewPostponed calls NewStash.
//
// Deprecated: Use NewStash.
func NewPostponed(limit int) *Stash { return NewStash(limit) }

// Refusable is an alias of Request.
//
// Deprecated: Use Request.
type Refusable = Request
