package actors

import "embed"

// Docs are the documents of the actors below this package, with their cards, and its own with the drawing.
//
//go:embed doc.go */doc.go */*/doc.go */*/*/doc.go
var Docs embed.FS
