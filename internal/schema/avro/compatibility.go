package avro

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/schema"
)

const (
	// maxIncompatibilities bounds the result of CheckReads.
	maxIncompatibilities = 100
	// A comparison may take baseComparisonSteps, and one step for each byte of the two schemas. Only schemas
	// in which many types have the same short name need more.
	baseComparisonSteps = 100_000
)

// promotions lists the other kinds that a reader's kind can read ("Schema Resolution" in the specification).
var promotions = map[kind][]kind{
	kindLong:   {kindInt},
	kindFloat:  {kindInt, kindLong},
	kindDouble: {kindInt, kindLong, kindFloat},
	kindBytes:  {kindString},
	kindString: {kindBytes},
}

// pair is the question whether a type of the reader can read a type of the writer.
type pair struct {
	reader, writer *node
	problems       []schema.Incompatibility // of the two types themselves; Path is relative to the pair
	children       []edge                   // the pairs on which the answer depends
	parents        []*pair
	tolerated      int // how many more children may fail; a reader's union needs only one of its branches
	failed         bool
	reachedFrom    *edge // set by report
}

type edge struct {
	pair *pair
	step string // what the edge adds to a path
}

// comparison examines each pair once, and then passes failures on to the pairs that depend on them. A
// recursive check would have to assume an answer for a pair in a cycle, and could memoize a wrong result.
type comparison struct {
	pairs    map[[2]*node]*pair
	queue    []*pair
	branches map[*node]map[branchKey][]*node // an index of each union of the reader
	steps    int
}

// branchKey describes types of the writer that a branch of the reader may be able to read.
type branchKey struct {
	kind             kind
	shortName, alias string
}

func (p *parsed) CheckReads(writer schema.Schema) []schema.Incompatibility {
	path := p.root.shortName()
	other, ok := writer.(*parsed)
	if !ok {
		return []schema.Incompatibility{{Kind: "TYPE_MISMATCH", Path: path, Reason: "the writer does not use Avro"}}
	}
	c := comparison{pairs: map[[2]*node]*pair{}, branches: map[*node]map[branchKey][]*node{}}
	root := c.pairOf(p.root, other.root)
	for i := 0; i < len(c.queue); i++ {
		c.examine(c.queue[i])
		if c.steps > baseComparisonSteps+p.textBytes+other.textBytes {
			return []schema.Incompatibility{{
				Kind: "LIMIT_EXCEEDED", Path: path,
				Reason: "the reader and the writer have too many pairs of types to compare",
			}}
		}
	}
	c.propagateFailures()
	if !root.failed {
		return nil
	}
	root.reachedFrom = &edge{step: path}
	return report(root)
}

func (c *comparison) pairOf(reader, writer *node) *pair {
	key := [2]*node{reader, writer}
	if c.pairs[key] == nil {
		c.pairs[key] = &pair{reader: reader, writer: writer}
		c.queue = append(c.queue, c.pairs[key])
	}
	return c.pairs[key]
}

func (c *comparison) addChild(parent *pair, step string, reader, writer *node) {
	c.steps += 4 // A pair costs more than a look at a field or a symbol.
	child := c.pairOf(reader, writer)
	child.parents = append(child.parents, parent)
	parent.children = append(parent.children, edge{child, step})
}

func (p *pair) fail(kind, step, format string, arguments ...any) {
	p.failed = true
	if len(p.problems) < maxIncompatibilities {
		reason := fmt.Sprintf(format, arguments...)
		p.problems = append(p.problems, schema.Incompatibility{Kind: kind, Path: step, Reason: reason})
	}
}

func (c *comparison) examine(p *pair) {
	reader, writer := p.reader, p.writer
	switch {
	case writer.kind == kindUnion:
		for _, branch := range writer.branches {
			c.addChild(p, "", reader, branch)
		}
	case reader.kind == kindUnion:
		c.examineUnion(p)
	case slices.Contains(promotions[reader.kind], writer.kind):
	case reader.kind != writer.kind:
		p.fail("TYPE_MISMATCH", "", "the reader's %s cannot read the writer's %s", reader, writer)
	case reader.element != nil:
		c.addChild(p, "[]", reader.element, writer.element)
	case reader.kind.isNamed():
		c.examineNamed(p)
	}
}

func (c *comparison) examineUnion(p *pair) {
	if c.branches[p.reader] == nil {
		c.branches[p.reader] = c.indexBranches(p.reader)
	}
	index, writer := c.branches[p.reader], p.writer
	candidates := slices.Concat(index[branchKey{kind: writer.kind, shortName: writer.shortName()}],
		index[branchKey{kind: writer.kind, alias: writer.name}])
	if len(candidates) == 0 {
		p.fail("MISSING_UNION_BRANCH", "", "the reader's %s has no branch for the writer's %s", p.reader, writer)
	}
	p.tolerated = len(candidates) - 1
	for _, branch := range candidates {
		c.addChild(p, "", branch, writer)
	}
}

func (c *comparison) indexBranches(union *node) map[branchKey][]*node {
	index := map[branchKey][]*node{}
	for _, branch := range union.branches {
		c.steps += len(branch.aliases)
		add := func(key branchKey) { index[key] = append(index[key], branch) }
		add(branchKey{kind: branch.kind, shortName: branch.shortName()})
		for _, promoted := range promotions[branch.kind] {
			add(branchKey{kind: promoted, shortName: promoted.String()})
		}
		for _, alias := range branch.aliases {
			add(branchKey{kind: branch.kind, alias: alias})
		}
	}
	return index
}

func (c *comparison) examineNamed(p *pair) {
	reader, writer := p.reader, p.writer
	c.steps += len(reader.aliases) + len(reader.attributes) + len(writer.symbols)
	if reader.shortName() != writer.shortName() && !slices.Contains(reader.aliases, writer.name) {
		p.fail("NAME_MISMATCH", "", "the reader's %s has no alias for the writer's name %s", reader, writer.name)
	}
	if reader.size != writer.size {
		p.fail("FIXED_SIZE_MISMATCH", "", "the reader's %s has %d bytes, and the writer's has %d",
			reader, reader.size, writer.size)
	}
	missing := slices.DeleteFunc(slices.Clone(writer.symbols), func(symbol string) bool {
		_, known := reader.positions[symbol]
		return known
	})
	symbol, _ := reader.attributes.get("default").(string)
	if _, hasDefault := reader.positions[symbol]; len(missing) > 0 && !hasDefault {
		p.fail("MISSING_ENUM_SYMBOLS", "", "the reader's %s has no default and lacks the writer's symbols %s",
			reader, listNames(missing))
	}
	for _, f := range reader.fields {
		c.examineField(p, f)
	}
}

func (c *comparison) examineField(p *pair, f field) {
	c.steps += 1 + len(f.aliases)
	var matches []string
	for i, name := range append([]string{f.name}, f.aliases...) {
		if _, ok := p.writer.positions[name]; ok && (i == 0 || name != f.name) {
			matches = append(matches, name)
		}
	}
	switch step := "." + f.name; {
	case len(matches) == 1:
		c.addChild(p, step, f.node, p.writer.fields[p.writer.positions[matches[0]]].node)
	case len(matches) > 1:
		p.fail("AMBIGUOUS_FIELD_ALIAS", step, "the reader's field matches several fields of the writer: %s",
			listNames(matches))
	case !f.hasDefault:
		p.fail("READER_FIELD_MISSING_DEFAULT_VALUE", step,
			"the reader's field has no default, and the writer lacks the field")
	}
}

func (c *comparison) propagateFailures() {
	failed := slices.DeleteFunc(c.queue, func(p *pair) bool { return !p.failed })
	for i := 0; i < len(failed); i++ {
		for _, parent := range failed[i].parents {
			if parent.tolerated--; parent.tolerated < 0 && !parent.failed {
				parent.failed = true
				failed = append(failed, parent)
			}
		}
	}
}

// report returns the problems that made root fail, each under its shortest path.
func report(root *pair) (found []schema.Incompatibility) {
	for queue := []*pair{root}; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		for _, problem := range p.problems {
			steps := []string{problem.Path}
			for at := p; at != nil; at = at.reachedFrom.pair {
				steps = append(steps, at.reachedFrom.step)
			}
			problem.Path = formatPath(steps)
			if found = append(found, problem); len(found) == maxIncompatibilities {
				return found
			}
		}
		for _, child := range p.children {
			if child.pair.failed && child.pair.reachedFrom == nil {
				child.pair.reachedFrom = &edge{p, child.step}
				queue = append(queue, child.pair)
			}
		}
	}
	return found
}
