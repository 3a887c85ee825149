package avro

import (
	"errors"
	"slices"
	"strings"
)

// kind is an Avro type without its parameters. The primitive kinds come first, and the named kinds last.
type kind uint8

const (
	kindNull kind = iota
	kindBoolean
	kindInt
	kindLong
	kindFloat
	kindDouble
	kindBytes
	kindString
	kindArray
	kindMap
	kindUnion
	kindRecord
	kindEnum
	kindFixed
)

var kindNames = []string{
	"null", "boolean", "int", "long", "float", "double", "bytes", "string",
	"array", "map", "union", "record", "enum", "fixed",
}

func (k kind) String() string    { return kindNames[k] }
func (k kind) isPrimitive() bool { return k <= kindString }
func (k kind) isNamed() bool     { return k >= kindRecord }

// node is one type of a schema. All uses of a named type share one node, so the graph can have cycles.
type node struct {
	kind       kind
	attributes object   // the definition as written
	document   int      // which text has the definition; the dependencies are counted first
	name       string   // the full name of a named type, otherwise the name of the kind
	aliases    []string // full names
	logical    logicalType

	element  *node // of an array or a map
	branches []*node
	fields   []field
	symbols  []string
	size     int
	// positions finds a field or a symbol by its name, and a branch by its full or short name.
	positions map[string]int
}

type field struct {
	name       string
	node       *node
	aliases    []string
	attributes object

	defaultValue any
	hasDefault   bool
}

// String describes the type for an error message.
func (n *node) String() string {
	if n.kind.isNamed() {
		return n.kind.String() + " " + n.name
	}
	if n.kind != kindUnion {
		return n.name
	}
	var names []string
	for _, branch := range n.branches[:min(len(n.branches), maxListed+1)] {
		names = append(names, branch.name)
	}
	return "union [" + listNames(names) + "]"
}

func (n *node) shortName() string {
	_, short := splitName(n.name)
	return short
}

// soleBranch returns the only branch of a union besides null, or nil if there is not exactly one.
func (n *node) soleBranch() (sole *node) {
	for _, branch := range n.branches {
		if branch.kind == kindNull {
			continue
		}
		if sole != nil {
			return nil
		}
		sole = branch
	}
	return sole
}

func splitName(full string) (namespace, short string) {
	dot := strings.LastIndexByte(full, '.')
	return full[:max(dot, 0)], full[dot+1:]
}

// fullName returns the full name that name has within a namespace.
func fullName(name, namespace string) string {
	if strings.Contains(name, ".") {
		namespace, name = splitName(name)
	}
	if namespace == "" {
		return name
	}
	return namespace + "." + name
}

// maxListed is the number of names that a message lists, and the number of steps at each end of a long path.
const maxListed = 10

func listNames(names []string) string {
	if len(names) > maxListed {
		return strings.Join(names[:maxListed], ", ") + ", ..."
	}
	return strings.Join(names, ", ")
}

// pathError is an error at a place within a schema or a value.
type pathError struct {
	steps []string // the innermost first
	err   error
}

func (e *pathError) Error() string { return formatPath(e.steps) + ": " + e.err.Error() }
func (e *pathError) Unwrap() error { return e.err }

// within puts a step, such as ".city" or "[3]", before the path of err.
func within(step string, err error) error {
	located, ok := errors.AsType[*pathError](err)
	if !ok {
		located = &pathError{err: err}
	}
	located.steps = append(located.steps, step)
	return located
}

// formatPath joins steps, of which the innermost comes first. It omits the middle of a long path.
func formatPath(steps []string) string {
	steps = slices.Clone(steps)
	slices.Reverse(steps)
	if len(steps) > 2*maxListed {
		steps = slices.Replace(steps, maxListed, len(steps)-maxListed, ".(...)")
	}
	return strings.TrimPrefix(strings.Join(steps, ""), ".")
}
