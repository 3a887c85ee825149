package protobuf

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/chronik-go/chronik/internal/schema"
)

// compiler compiles one schema and its imports. It calls the stages of protocompile one by one, because
// protocompile.Compiler refuses two things that registries accept: map entries that are written as messages,
// which the Java serializer sends, and options that no file defines.
type compiler struct {
	texts       map[string]string      // of the dependencies, by path
	linked      map[string]linker.File // nil for a file that is being compiled
	publicPaths map[string]int         // the number of chains of public imports that begin at a file
	symbols     linker.Symbols
	files       *protoregistry.Files
	limits      schema.Limits // If Lenient, a missing import counts as an empty file.

	declaredEntries nameSet
	hasFlawedImport bool            // A dependency has failed to compile.
	repair          *repairResolver // If it is set, all files are linked by linkRepaired.
}

func newCompiler(dependencies []schema.Dependency, limits schema.Limits) *compiler {
	c := &compiler{
		limits: limits, declaredEntries: nameSet{},
		texts:       map[string]string{},
		linked:      map[string]linker.File{},
		publicPaths: map[string]int{},
		files:       new(protoregistry.Files),
	}
	for _, dependency := range dependencies {
		c.texts[dependency.Name] = dependency.Text
	}
	return c
}

// rootPath returns a path for the schema itself. Confluent's registry names that file "default".
func (c *compiler) rootPath() string {
	path := "default"
	for c.texts[path] != "" {
		path += "_"
	}
	return path
}

func (c *compiler) parse(path, text string, limits schema.Limits) (_ parser.Result, err error) {
	toleratesFlaws := c.repair != nil && limits.Lenient
	if strings.TrimSpace(text) == "" {
		return nil, errors.New("the schema is empty")
	}
	if serialized, ok := decodeBase64(text); ok {
		if text, err = c.descriptorText(path, serialized); err != nil {
			return nil, err
		}
	}
	scanned, err := scan(text, limits.Depth)
	if err != nil {
		return nil, err
	}
	tree, err := parser.Parse(path, bytes.NewReader(scanned), newHandler())
	if err != nil {
		return nil, err
	}
	if err := checkSharedOptions(tree); err != nil {
		return nil, err
	}
	handler := newHandler(": map_entry option should not be set")
	if toleratesFlaws {
		handler = newHandler(toleratedSyntax...)
	}
	parsed, err := parser.ResultFromAST(tree, !toleratesFlaws, handler)
	if isFatal(err) {
		return nil, err
	}
	return parsed, checkSizes(parsed.FileDescriptorProto())
}

// link resolves the names and options of a parsed file, and adds the file to c.files.
func (c *compiler) link(parsed parser.Result) (protoreflect.FileDescriptor, error) {
	source := parsed.FileDescriptorProto()
	if renameMapEntries(source, c.declaredEntries); c.repair != nil {
		return c.linkRepaired(parsed)
	}
	imports, err := c.loadImports(source)
	if err != nil {
		return nil, err
	}
	linked, err := linker.Link(parsed, imports, &c.symbols, newHandler(": unknown extension"))
	if isFatal(err) || linked == nil {
		return nil, err
	}
	if _, err := options.InterpretOptionsLenient(linked); err != nil {
		return nil, err
	}
	if err := walkDeclarations(source, checkStandardOptions); err != nil {
		return nil, err
	}
	// The linker's descriptors keep the syntax tree and find a field by linear search, so they are rebuilt.
	file, err := protodesc.NewFile(source, c.files)
	if err != nil {
		return nil, err
	}
	if err := linked.ValidateOptions(newHandler(), &c.symbols); err != nil {
		return nil, err
	}
	c.linked[file.Path()] = linked
	return file, c.files.RegisterFile(file)
}

func (c *compiler) loadImports(file *descriptorpb.FileDescriptorProto) (linker.Files, error) {
	var imports linker.Files
	paths, publicPaths := 0, 0
	for _, path := range file.Dependency {
		if err := c.load(path); err != nil {
			return nil, fmt.Errorf("import %q: %w", path, err)
		}
		imports = append(imports, c.linked[path])
		paths += 1 + c.publicPaths[path]
	}
	if paths > maxImportPaths {
		return nil, fmt.Errorf("%w: the public imports form more than %d paths",
			schema.ErrLimit, maxImportPaths)
	}
	for _, i := range file.PublicDependency {
		if i < 0 || int(i) >= len(file.Dependency) {
			return nil, fmt.Errorf("the public import %d is not in the list of imports", i)
		}
		publicPaths += 1 + c.publicPaths[file.Dependency[i]]
	}
	c.publicPaths[file.GetName()] = publicPaths
	return imports, nil
}

// load compiles an imported file, unless it is compiled already.
func (c *compiler) load(path string) error {
	if file, seen := c.linked[path]; seen {
		if file == nil {
			return errors.New("the imports form a cycle")
		}
		return nil
	}
	c.linked[path] = nil
	if file := standardFile(path); file != nil {
		return c.loadStandard(file)
	}
	text, found := c.texts[path]
	if !found {
		if text, found = builtinText(path); !found && c.limits.Lenient {
			text = `syntax = "proto3";`
		} else if !found {
			return errors.New("no reference of the schema has this name, and it is not a built-in file")
		}
	}
	parsed, err := c.parse(path, text, schema.MaxLimits) // A dependency is registered already.
	if err == nil {
		_, err = c.link(parsed)
	}
	c.hasFlawedImport = c.hasFlawedImport || err != nil
	return err
}

func (c *compiler) loadStandard(file protoreflect.FileDescriptor) error {
	for i := range file.Imports().Len() {
		if err := c.load(file.Imports().Get(i).Path()); err != nil {
			return err
		}
	}
	return c.register(file)
}

// register adds a file that the linker has not made. Its imports must be loaded.
func (c *compiler) register(file protoreflect.FileDescriptor) (err error) {
	var imports linker.Files
	for i := range file.Imports().Len() {
		imports = append(imports, c.linked[file.Imports().Get(i).Path()])
	}
	if c.linked[file.Path()], err = linker.NewFile(file, imports); err != nil {
		return err
	}
	return c.files.RegisterFile(file)
}

// checkStandardOptions refuses an option of Protobuf itself that the lenient interpreter has skipped.
func checkStandardOptions(owner protoreflect.FullName, declaration proto.Message) error {
	options := optionsOf(declaration)
	for _, option := range options.GetUninterpretedOption() {
		if option.Name[0].GetIsExtension() {
			continue
		}
		name := protoreflect.Name(option.Name[0].GetNamePart())
		isKnown := options.ProtoReflect().Descriptor().Fields().ByName(name) != nil
		if isKnown || name == "default" || name == "json_name" {
			return fmt.Errorf("the option %s of %s is repeated, misplaced or has an invalid value",
				optionName(option), owner)
		}
	}
	return nil
}

// newHandler returns a handler that stops at the first error that contains none of the tolerated texts.
func newHandler(tolerated ...string) *reporter.Handler {
	return reporter.NewHandler(reporter.NewReporter(func(err reporter.ErrorWithPos) error {
		for _, text := range tolerated {
			if strings.Contains(": "+err.Unwrap().Error(), text) {
				return nil
			}
		}
		position := err.GetPosition()
		return fmt.Errorf("line %d, column %d: %w", position.Line, position.Col, err.Unwrap())
	}, nil))
}

// isFatal reports whether a stage has failed. A stage returns ErrInvalidSource if all errors were tolerated.
func isFatal(err error) bool { return err != nil && !errors.Is(err, reporter.ErrInvalidSource) }
