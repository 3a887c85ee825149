package request

// Abandon asks an actor to fail its waiting requests so that their clients retry, because they may be waiting
// for an actor that hangs and cannot be replaced.
type Abandon struct{}
