package link

// Founder is an alias of InitialVoter.
//
// Deprecated: Use InitialVoter.
type Founder = InitialVoter
