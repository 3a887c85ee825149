package released

import (
	"fmt"
	"go/constant"
	"go/format"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// flatten writes what is promised as the declarations of one Go package. It leaves out each function, variable, field
// and method that needs a type of this module that is not promised.
//
// apidiff follows types only within the package that it compares, and takes a type of another package to be unchanged
// if its import path is. In one package it compares all exposed types, and it matches the unexported ones by where
// they are used, so they may be renamed or moved. Go source is also readable in a review and by every later Go
// version, which the compiler's export data is not.
//
// The export Record of the supported package broker becomes Broker_Record. A type that no supported package has a name
// for becomes unexported, such as batch_Header. Types of other modules are imported.
func flatten(promised *promise) string {
	f, exports := newFlattener(promised), promised.exports
	f.nameTypes(exports)
	for _, object := range exports {
		if f.covers(object.Type()) {
			f.declareExport(object)
		}
	}
	for i := 0; i < len(f.exposed); i++ { // A declaration may expose more types.
		f.declareType(f.exposed[i])
	}
	f.declareSeals()
	return f.source()
}

func newFlattener(promised *promise) *flattener {
	return &flattener{
		promised: promised, names: map[*types.TypeName]string{}, imports: map[string]string{}, taken: map[string]bool{},
	}
}

// covers reports whether a type can be written with promised types and those of other modules.
func (f *flattener) covers(of types.Type) bool {
	scratch := newFlattener(f.promised)
	scratch.text(of)
	return !slices.ContainsFunc(scratch.exposed, func(named *types.Named) bool { return !f.promised.hasType(named) })
}

// coversMember reports whether a field or a method is promised.
func (f *flattener) coversMember(of *types.Named, member types.Object) bool {
	return f.promised.hasMember(of, member.Name()) && f.covers(member.Type())
}

func (f *flattener) source() string {
	source := "// What the supported packages promise. Broker_Record is broker.Record.\n" +
		"package api\n\nimport (\n"
	for _, path := range slices.Sorted(maps.Keys(f.imports)) {
		source += fmt.Sprintf("%s %q\n", f.imports[path], path)
	}
	slices.Sort(f.declarations)
	formatted, err := format.Source([]byte(source + ")\n\n" + strings.Join(f.declarations, "\n")))
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want Go source", err))
	}
	return string(formatted)
}

var flatName = regexp.MustCompile(`\b[A-Za-z][a-z0-9]*_`)

// unflatten turns the flat names in a message back into qualified ones.
func unflatten(message string) string {
	return flatName.ReplaceAllStringFunc(message, func(prefix string) string {
		return strings.ToLower(strings.TrimSuffix(prefix, "_")) + "."
	})
}

type flattener struct {
	promised     *promise
	names        map[*types.TypeName]string // of the exposed types
	exposed      []*types.Named             // in the order in which they were found
	imports      map[string]string          // names by import path
	taken        map[string]bool            // names of imports and of unexported types
	declarations []string
}

func exportedName(object types.Object) string {
	name := object.Pkg().Name()
	return strings.ToUpper(name[:1]) + name[1:] + "_" + object.Name()
}

func inModule(one *types.Package) bool {
	return one != nil && strings.HasPrefix(one.Path(), module+"/")
}

// nameTypes names each type after its declaration in a supported package, or else after its first alias in one.
func (f *flattener) nameTypes(exports []types.Object) {
	for _, aliases := range []bool{false, true} {
		for _, object := range exports {
			name, isType := object.(*types.TypeName)
			named, isNamed := types.Unalias(object.Type()).(*types.Named)
			if !isType || !isNamed || name.IsAlias() != aliases || named.TypeArgs().Len() > 0 {
				continue
			}
			if inModule(named.Obj().Pkg()) && f.names[named.Obj()] == "" {
				f.names[named.Obj()], f.exposed = exportedName(object), append(f.exposed, named)
			}
		}
	}
}

func (f *flattener) unique(name string) string {
	free := name
	for number := 2; f.taken[free]; number++ {
		free = name + strconv.Itoa(number)
	}
	f.taken[free] = true
	return free
}

func (f *flattener) declare(format string, values ...any) {
	f.declarations = append(f.declarations, fmt.Sprintf(format, values...))
}

func (f *flattener) declareExport(object types.Object) {
	name := exportedName(object)
	switch object := object.(type) {
	case *types.Const:
		f.declare("const %s %s", name, f.constant(object))
	case *types.Var:
		f.declare("var %s %s", name, f.text(object.Type()))
	case *types.Func:
		parameters, body := f.typeParameters(object.Signature().TypeParams()), ""
		if parameters != "" {
			body = " {}" // A generic function must have one.
			// apidiff compares the constraints of types, but not those of functions.
			f.declare("type %sConstraints%s struct{}", name, parameters)
		}
		f.declare("func %s%s%s%s", name, parameters, f.signature(object.Signature()), body)
	case *types.TypeName:
		target, parameters := f.text(object.Type()), ""
		if alias, is := object.Type().(*types.Alias); is {
			parameters = f.typeParameters(alias.TypeParams())
		}
		if target != name {
			f.declare("type %s%s = %s", name, parameters, target)
		}
	}
}

// constant returns the type and the exact value of a constant.
func (f *flattener) constant(object *types.Const) string {
	value := object.Val().ExactString()
	if object.Val().Kind() == constant.Float {
		value = "1.0 * " + value // The exact form is a fraction of integers.
	}
	switch basic, _ := object.Type().(*types.Basic); {
	case basic == nil || basic.Info()&types.IsUntyped == 0:
		return f.text(object.Type()) + " = " + value
	case basic.Kind() == types.UntypedRune:
		return `= '\x00' + ` + value
	}
	return "= " + value
}

// declareType declares a type with its methods, including the promoted ones. Of a type that programs cannot implement
// or convert without one that is not promised, only the name remains.
func (f *flattener) declareType(named *types.Named) {
	name, parameters := f.names[named.Obj()], f.typeParameters(named.TypeParams())
	if structure, is := named.Underlying().(*types.Struct); is {
		f.declareStruct(named, structure, parameters)
	} else if f.covers(named.Underlying()) {
		f.declare("type %s%s %s", name, parameters, f.text(named.Underlying()))
	} else {
		f.declare("type %s%s struct{ _ [0]func() }", name, parameters)
	}
	for method := range types.NewMethodSet(types.NewPointer(named)).Methods() {
		if method.Obj().Exported() && f.coversMember(named, method.Obj()) {
			f.declareMethod(named, method.Obj(), f.signature(method.Type().(*types.Signature)))
		}
	}
}

// declareStruct leaves out the unexported fields, except that they can make a struct incomparable, as members that
// are not promised may. An embedded field keeps its own name, and the fields that it promotes go to one
// embedded struct.
func (f *flattener) declareStruct(named *types.Named, structure *types.Struct, parameters string) {
	name := f.names[named.Obj()]
	var own, promoted []string
	for _, field := range fieldNames(structure, map[*types.Struct]bool{}) {
		object, depth, _ := types.LookupFieldOrMethod(named, true, nil, field)
		if _, selectable := object.(*types.Var); !selectable || !f.coversMember(named, object) {
			continue
		}
		if len(depth) == 1 {
			own = append(own, field+" "+f.text(object.Type()))
		} else {
			promoted = append(promoted, field+" "+f.text(object.Type()))
		}
	}
	if len(promoted) > 0 {
		f.declare("type promoted%s%s struct {\n%s\n}", name, parameters, strings.Join(promoted, "\n"))
		own = append(own, "promoted"+name+typeArguments(named))
	}
	if !types.Comparable(structure) || f.promised.members[named.Obj()] != nil {
		own = append(own, "_ [0]func()")
	}
	f.declare("type %s%s struct {\n%s\n}", name, parameters, strings.Join(own, "\n"))
}

// fieldNames returns the exported fields of a struct and of those that it embeds.
func fieldNames(structure *types.Struct, seen map[*types.Struct]bool) (names []string) {
	seen[structure] = true
	for field := range structure.Fields() {
		if field.Exported() {
			names = append(names, field.Name())
		}
		inner := field.Type().Underlying()
		if pointer, is := inner.(*types.Pointer); is {
			inner = pointer.Elem().Underlying()
		}
		if embedded, is := inner.(*types.Struct); is && field.Embedded() && !seen[embedded] {
			names = append(names, fieldNames(embedded, seen)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (f *flattener) declareMethod(named *types.Named, method types.Object, signature string) {
	receiver := f.names[named.Obj()] + typeArguments(named)
	if types.NewMethodSet(named).Lookup(method.Pkg(), method.Name()) == nil {
		receiver = "*" + receiver
	}
	f.declare("func (%s) %s%s", receiver, method.Name(), signature)
}

// declareSeals declares the unexported methods by which types implement exposed interfaces.
func (f *flattener) declareSeals() {
	seals := map[string]bool{}
	for _, named := range f.exposed {
		if methods, is := named.Underlying().(*types.Interface); is {
			for method := range methods.Methods() {
				seals[method.Id()] = !method.Exported()
			}
		}
	}
	for _, named := range f.exposed {
		for method := range types.NewMethodSet(types.NewPointer(named)).Methods() {
			if seals[method.Obj().Id()] {
				f.declareMethod(named, method.Obj(), "()")
			}
		}
	}
}

// text writes a type with flat names, and notes the types that it exposes.
func (f *flattener) text(of types.Type) string {
	switch of := types.Unalias(of).(type) {
	case *types.Named:
		return f.named(of)
	case *types.TypeParam:
		return fmt.Sprint("T", of.Index())
	case *types.Pointer:
		return "*" + f.text(of.Elem())
	case *types.Slice:
		return "[]" + f.text(of.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", of.Len(), f.text(of.Elem()))
	case *types.Map:
		return fmt.Sprintf("map[%s]%s", f.text(of.Key()), f.text(of.Elem()))
	case *types.Chan:
		keyword := map[types.ChanDir]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}
		return fmt.Sprintf("%s (%s)", keyword[of.Dir()], f.text(of.Elem()))
	case *types.Signature:
		return "func" + f.signature(of)
	case *types.Struct:
		var fields []string
		for field := range of.Fields() {
			fields = append(fields, field.Name()+" "+f.text(field.Type()))
		}
		return "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Interface:
		return f.methodsAndTerms(of)
	case *types.Union:
		var terms []string
		for term := range of.Terms() {
			terms = append(terms, map[bool]string{true: "~"}[term.Tilde()]+f.text(term.Type()))
		}
		return strings.Join(terms, " | ")
	default:
		return of.String()
	}
}

func (f *flattener) named(of *types.Named) string {
	object := of.Origin().Obj()
	var arguments []string
	for argument := range of.TypeArgs().Types() {
		arguments = append(arguments, f.text(argument))
	}
	switch {
	case object.Pkg() == nil:
		return object.Name()
	case inModule(object.Pkg()):
		if f.names[object] == "" {
			f.names[object], f.exposed = f.unique(object.Pkg().Name()+"_"+object.Name()), append(f.exposed, of.Origin())
		}
		return f.names[object] + bracketed(arguments)
	}
	if f.imports[object.Pkg().Path()] == "" {
		f.imports[object.Pkg().Path()] = f.unique(object.Pkg().Name())
	}
	name := f.imports[object.Pkg().Path()] + "." + object.Name()
	if len(arguments) == 0 {
		return name
	}
	// apidiff ignores the arguments of an imported type such as iter.Seq, so they are repeated where it looks.
	return fmt.Sprintf("struct{ Type %s; Arguments [0]*func(%s) }", name+bracketed(arguments), strings.Join(arguments, ", "))
}

func (f *flattener) methodsAndTerms(of *types.Interface) string {
	var elements []string
	for method := range of.Methods() {
		if method.Exported() {
			elements = append(elements, method.Name()+f.signature(method.Signature()))
		} else {
			elements = append(elements, method.Name()+"()")
		}
	}
	for embedded := range of.EmbeddedTypes() {
		if inner, is := embedded.Underlying().(*types.Interface); !is || !inner.IsMethodSet() {
			elements = append(elements, f.text(embedded))
		}
	}
	if len(elements) == 0 {
		return "any"
	}
	return "interface {\n" + strings.Join(elements, "\n") + "\n}"
}

// signature leaves out the names of parameters, which no caller depends on.
func (f *flattener) signature(of *types.Signature) string {
	list := func(variables *types.Tuple) (texts []string) {
		for variable := range variables.Variables() {
			texts = append(texts, f.text(variable.Type()))
		}
		return texts
	}
	parameters := list(of.Params())
	if last := len(parameters) - 1; of.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	return fmt.Sprintf("(%s) (%s)", strings.Join(parameters, ", "), strings.Join(list(of.Results()), ", "))
}

func (f *flattener) typeParameters(list *types.TypeParamList) string {
	var parameters []string
	for parameter := range list.TypeParams() {
		parameters = append(parameters, f.text(parameter)+" "+f.text(parameter.Constraint()))
	}
	return bracketed(parameters)
}

// typeArguments returns the arguments with which a generic type refers to itself.
func typeArguments(named *types.Named) string {
	var arguments []string
	for index := range named.TypeParams().Len() {
		arguments = append(arguments, fmt.Sprint("T", index))
	}
	return bracketed(arguments)
}

func bracketed(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return "[" + strings.Join(list, ", ") + "]"
}
