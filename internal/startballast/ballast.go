package startballast

//lint:ignore U1000 only the collector looks at it
var block = make([]byte, 16<<20)

// Release gives the block up.
func Release() { block = nil }
