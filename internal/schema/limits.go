package schema

import "errors"

// ErrLimit is wrapped by the error for a schema or payload that exceeds a limit.
var ErrLimit = errors.New("limit exceeded")

// Limits bound the cost of parsing and comparing a schema. All numbers must be positive.
type Limits struct {
	Bytes      int // of the text of one schema
	Depth      int // of nested brackets and braces in the text
	References int // direct and indirect
	// Lenient admits what other registries have accepted: the flaws that do not change how a payload is
	// read, such as an invalid default. The page of each format in docs lists them.
	Lenient bool
}

// DefaultLimits are the default limits for a new schema.
var DefaultLimits = Limits{Bytes: 1 << 20, Depth: 100, References: 100}

// MaxLimits are the highest limits that can be configured. They apply to schemas that are already
// registered, so lowering a limit makes no record unreadable.
var MaxLimits = Limits{Bytes: 16 << 20, Depth: 1000, References: 1000, Lenient: true}
