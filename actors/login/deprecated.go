package login

// Book is an alias of Authenticator.
//
// Deprecated: Use Authenticator.
type Book = Authenticator
