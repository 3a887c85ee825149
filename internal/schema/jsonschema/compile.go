package jsonschema

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	library "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/chronik-go/chronik/internal/schema"
)

// The library needs absolute URLs, so a schema without $id gets rootURL. Error messages omit both constants.
const (
	baseURL = "registry://schemas/"
	rootURL = baseURL + "-root-"
)

// The library's time grows with the square of these counts, which cover a schema and its dependencies.
const (
	maxSubschemas   = 10_000  // objects and booleans
	maxTargets      = 1000    // different values of $ref
	maxResources    = 1000    // values of $id that are more than a fragment
	maxPointerBytes = 8 << 20 // the sum of the lengths of the JSON pointers to all values
)

// recursiveAnchor stands for $recursiveAnchor among the names of dynamic anchors.
const recursiveAnchor = ""

// compiler turns a schema and its dependencies into nodes.
type compiler struct {
	library      *library.Compiler
	dependencies []dependency
	bases        map[string]bool // against which the names of the dependencies were resolved
	byURL        map[string]any  // the documents of the dependencies
	patterns     patternSet
	nodes        map[*library.Schema]*node
	err          error // of the conversion to nodes

	subschemas, resources, pointerBytes int
	targets                             map[string]bool
	anchors                             map[string]int // how often each dynamic anchor is declared
}

type dependency struct {
	name     *url.URL
	document any
}

// repairScope says which documents may have the flaws that repair.go removes.
type repairScope uint8

const (
	repairNothing repairScope = iota
	repairDependencies
	repairAll
)

func compile(document any, dependencies []schema.Dependency, scope repairScope) (*node, error) {
	c := &compiler{
		library: library.NewCompiler(), patterns: patternSet{bySource: map[string]*pattern{}},
		nodes: map[*library.Schema]*node{}, targets: map[string]bool{}, anchors: map[string]int{},
		bases: map[string]bool{}, byURL: map[string]any{},
	}
	for _, d := range slices.Backward(dependencies) {
		value, _, err := decodeJSON([]byte(d.Text), schema.MaxLimits.Depth)
		name, nameErr := url.Parse(d.Name)
		if err = cmp.Or(err, nameErr); err != nil {
			return nil, fmt.Errorf("reference %q: %w", d.Name, err)
		}
		c.dependencies = append(c.dependencies, dependency{name, value})
	}
	if scope != repairNothing {
		document = c.repair(document, scope)
	}
	c.library.DefaultDraft(library.Draft7)
	c.library.UseLoader(c)
	c.library.UseRegexpEngine(c.patterns.compile)
	document, err := c.admit(rootURL, document)
	if err != nil {
		return nil, err
	}
	if err := c.library.AddResource(rootURL, document); err != nil {
		return nil, err
	}
	compiled, err := c.library.Compile(rootURL)
	if c.patterns.size > maxPatternSize {
		return nil, errPatternSize
	}
	if err != nil {
		return nil, describeError(err)
	}
	root := c.convert(compiled)
	finished := map[*node]bool{}
	for _, n := range c.nodes {
		if hasCycle(n, finished) {
			return nil, errors.New("a $ref leads back to itself without passing through a property or an item")
		}
	}
	return root, c.err
}

// repair repairs the dependencies, and returns the document to compile in place of root.
func (c *compiler) repair(root any, scope repairScope) any {
	documents := []any{withNormalNumbers(root)} // This is a copy.
	for _, d := range c.dependencies {
		documents = append(documents, d.document)
	}
	r := newRepairer(documents)
	for i, document := range documents {
		if i > 0 || scope == repairAll {
			r.repair(document)
		}
	}
	return documents[0]
}

// Load returns the dependency that an absolute URL stands for. It replaces the library's file loader.
func (c *compiler) Load(address string) (any, error) {
	if document, ok := c.byURL[address]; ok {
		return c.admit(address, document)
	}
	for _, d := range c.dependencies {
		if idOf(d.document) == address {
			return c.admit(address, d.document)
		}
	}
	return nil, errors.New("it is not among the schema's references, and URLs and files are never read")
}

func resolve(base, name *url.URL) string {
	address, _, _ := strings.Cut(base.ResolveReference(name).String(), "#")
	return address
}

func idOf(value any) string {
	id, _, _ := strings.Cut(cmp.Or(stringMember(value, "$id"), stringMember(value, "id")), "#")
	return id
}

// admit counts a document against the limits, and returns the copy of it that the library may compile.
func (c *compiler) admit(address string, document any) (any, error) {
	base, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	c.addBase(base)
	document = withNormalNumbers(document)
	c.survey(document, base, len(address))
	switch {
	case c.subschemas > maxSubschemas:
		return nil, fmt.Errorf("%w: more than %d objects and booleans", schema.ErrLimit, maxSubschemas)
	case len(c.targets) > maxTargets:
		return nil, fmt.Errorf("%w: more than %d different values of $ref", schema.ErrLimit, maxTargets)
	case c.resources > maxResources:
		return nil, fmt.Errorf("%w: more than %d values of $id", schema.ErrLimit, maxResources)
	case c.pointerBytes > maxPointerBytes:
		return nil, fmt.Errorf("%w: too many values are nested under long names", schema.ErrLimit)
	}
	adapt(document)
	return document, nil
}

// addBase makes each dependency available under its name relative to base. Earlier bases take precedence.
func (c *compiler) addBase(base *url.URL) {
	directory := resolve(base, &url.URL{Path: "."})
	if c.bases[directory] {
		return
	}
	c.bases[directory] = true
	for _, d := range c.dependencies {
		if address := resolve(base, d.name); c.byURL[address] == nil && c.pointerBytes <= maxPointerBytes {
			c.byURL[address] = d.document
			c.pointerBytes += len(address)
		}
	}
}

// absoluteUnderURN resolves a relative reference as if the schema had no $id, if that $id is a URN. The
// library would resolve every such reference to the schema itself.
func absoluteUnderURN(base *url.URL, reference string) string {
	name, err := url.Parse(reference)
	if err != nil || base.Opaque == "" || name.IsAbs() || name.Path == "" {
		return reference
	}
	return baseURL + strings.TrimPrefix(reference, "/")
}

// survey visits all values and not only subschemas, because a $ref can make a subschema of any object.
func (c *compiler) survey(value any, base *url.URL, pointerBytes int) {
	if c.pointerBytes += pointerBytes; c.pointerBytes > maxPointerBytes || c.resources > maxResources {
		return
	}
	switch value := value.(type) {
	case bool:
		c.subschemas++
	case []any:
		for _, item := range value {
			c.survey(item, base, pointerBytes+4)
		}
	case map[string]any:
		c.subschemas++
		if id, err := url.Parse(idOf(value)); err == nil && idOf(value) != "" {
			c.resources++
			base, pointerBytes = base.ResolveReference(id), pointerBytes+len(idOf(value))
			c.addBase(base)
		}
		for _, name := range sortedKeys(value) {
			switch text, isText := value[name].(string); {
			case isText && (name == "$ref" || name == "$dynamicRef" || name == "$recursiveRef"):
				c.targets[text] = true
				value[name] = absoluteUnderURN(base, text)
			case isText && name == "$dynamicAnchor", name == "$recursiveAnchor":
				c.anchors[text]++
			}
			c.survey(value[name], base, pointerBytes+1+len(name))
		}
	}
}

// describeError shortens an error of the library to one line about one cause.
func describeError(err error) error {
	relative := strings.NewReplacer(rootURL, "", baseURL, "", "\n", " ").Replace
	if load, ok := errors.AsType[*library.LoadURLError](err); ok {
		return fmt.Errorf("cannot resolve %.200q: %w", relative(load.URL), load.Err)
	}
	if invalid, ok := errors.AsType[*library.SchemaValidationError](err); ok {
		if cause, ok := errors.AsType[*library.ValidationError](invalid.Err); ok {
			for len(cause.Causes) > 0 {
				cause = cause.Causes[0]
			}
			err = errors.New(strings.TrimSuffix(invalid.URL, "#") + " " + cause.Error())
		}
	}
	return fmt.Errorf("invalid JSON schema: %.500s", strings.TrimSpace(relative(err.Error())))
}
