package quota

// Book is an alias of Manager.
//
// Deprecated: Use Manager.
type Book = Manager
