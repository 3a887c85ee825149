package raftactor

import "embed"

// Docs holds the package comments of this package and its subpackages, which contain the actor cards.
//
//go:embed doc.go */doc.go */*/doc.go
var Docs embed.FS
