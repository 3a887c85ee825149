// Package systemtopics has the one table of the topics in which the product keeps its own state. The
// authorizer, the controller, the request handlers and the commands take their rules for those topics from
// it. docs/reference/guards.md has the table as an operator sees it.
//
// The package enforces nothing, and imports nothing of this module, so that all of them can import it.
//
// This package is not part of the supported API.
package systemtopics
