package jq

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/itchyny/gojq"
)

// rewriter changes the syntax tree of one expression so that all its work is charged.
type rewriter struct {
	library   map[signature]string
	patterns  *patterns
	called    map[signature]bool // The functions of the library that the expression needs.
	variables map[string]bool    // The names of the variables that it mentions.
	catches   bool               // It has ? or try.
	err       error
}

// rewrite returns the query with the definitions that it needs. It changes query.
func (r *rewriter) rewrite(query *gojq.Query) (*gojq.Query, error) {
	if r.walk(reflect.ValueOf(query)); r.err != nil {
		return nil, r.err
	}
	var source strings.Builder
	for function := range r.called {
		source.WriteString("def " + userPrefix + r.library[function] + ";")
	}
	whole, err := gojq.Parse(source.String() + ".")
	if err != nil {
		panic("BUG: a definition of the library is invalid: " + err.Error())
	}
	whole.Term = parenthesized(query)
	return whole, nil
}

// walk rewrites a node and all below it, and returns their number. Reflection finds the children, so that no
// kind of node can be overlooked.
func (r *rewriter) walk(node reflect.Value) (nodes int) {
	switch node.Kind() {
	case reflect.Slice:
		for i := range node.Len() {
			nodes += r.walk(node.Index(i))
		}
	case reflect.Pointer:
		if node.IsNil() {
			return 0
		}
		r.err = cmp.Or(r.err, r.expand(node.Interface()))
		for i := range node.Elem().NumField() {
			nodes += r.walk(node.Elem().Field(i))
		}
		nodes++
		r.charge(node.Interface(), nodes)
	}
	return nodes
}

// expand turns the syntax that hides work into calls, and refuses what is not available. It runs before the
// children of the node are rewritten.
func (r *rewriter) expand(node any) error {
	switch node := node.(type) {
	case *gojq.Query:
		return expandOperator(node)
	case *gojq.Term:
		r.catches = r.catches || node.Type == gojq.TermTypeTry
		return expandTerm(node)
	case *gojq.Suffix:
		r.catches = r.catches || node.Optional
	case *gojq.String:
		expandInterpolation(node)
	case *gojq.Func:
		r.variables[node.Name] = true
		return r.patterns.add(node)
	case *gojq.ObjectKeyVal:
		r.variables[node.Key] = true
	}
	return nil
}

// flowOperators do no work beside their instructions.
var flowOperators = []gojq.Operator{gojq.OpPipe, gojq.OpComma, gojq.OpAnd, gojq.OpOr, gojq.OpAlt}

func expandOperator(query *gojq.Query) error {
	switch operator := query.Op; {
	case query.Meta != nil || len(query.Imports) > 0:
		return errors.New("modules are not available")
	case operatorCosts[operator] != "":
		name := operatorName(operator)
		if operator == gojq.OpMul && query.Left.Term != nil && query.Left.Term.Type == gojq.TermTypeString {
			name = "_repetition" // "0" * 3 pads a text, and is no product.
		}
		term := call(name, query.Left, query.Right).Term
		*query = gojq.Query{FuncDefs: query.FuncDefs, Term: term}
	case operator == gojq.OpAssign:
		return errors.New("assignments are not available; == compares")
	case operator != 0 && !slices.Contains(flowOperators, operator):
		return fmt.Errorf("assignments such as %s are not available", operator)
	}
	return nil
}

func expandTerm(term *gojq.Term) error {
	switch term.Type {
	case gojq.TermTypeRecurse:
		term.Type, term.Func = gojq.TermTypeFunc, &gojq.Func{Name: "recurse"}
	case gojq.TermTypeNumber:
		if len(term.Number) > maxDigits {
			return errDigits
		}
	case gojq.TermTypeFormat:
		term.Type, term.Func = gojq.TermTypeFunc, callFormat(term.Format).Term.Func
	}
	return nil
}

// callFormat turns @csv into format("csv").
func callFormat(format string) *gojq.Query {
	name := &gojq.Term{Type: gojq.TermTypeString, Str: &gojq.String{Str: format[1:]}}
	return call("format", &gojq.Query{Term: name})
}

// expandInterpolation turns "a\(f)" into "\("a" + (f | tostring))". With a format, that replaces tostring.
func expandInterpolation(text *gojq.String) {
	var sum *gojq.Query
	for _, part := range text.Queries {
		if part.Term.Str == nil && text.Format != "" {
			part = pipe(part, callFormat(text.Format))
		} else if part.Term.Str == nil {
			part = pipe(part, call("tostring"))
		}
		if sum != nil {
			part = &gojq.Query{Left: sum, Op: gojq.OpAdd, Right: part}
		}
		sum = part
	}
	if sum != nil {
		text.Format, text.Queries = "", []*gojq.Query{{Term: parenthesized(sum)}}
	}
}

// charge redirects calls to the library and inserts payments. It runs after the children of the node are
// rewritten, so what it inserts stays as it is.
func (r *rewriter) charge(node any, nodes int) {
	switch node := node.(type) {
	case *gojq.Func:
		if function := (signature{node.Name, len(node.Args)}); r.library[function] != "" {
			r.called[function] = true
		}
		node.Name = userName(node.Name)
		for i, argument := range node.Args {
			node.Args[i] = withEntry(argument, nodes)
		}
	case *gojq.FuncDef:
		node.Name, node.Body = userName(node.Name), withEntry(node.Body, nodes)
		for i, parameter := range node.Args {
			node.Args[i] = userName(parameter)
		}
	case *gojq.Term:
		chargeIterations(node)
	case *gojq.Index:
		if node.Start != nil && !node.IsSlice {
			node.Start = pipe(node.Start, call(payIndex))
		}
	case *gojq.PatternObject:
		if node.KeyQuery != nil {
			node.KeyQuery = pipe(node.KeyQuery, call(payIndex))
		}
	}
}

func userName(name string) string {
	if strings.HasPrefix(name, "$") {
		return name
	}
	return userPrefix + name
}

// withEntry makes the body of a function pay for its variables, for which gojq reserves memory at each call.
// The instructions of the call cover those of a small body.
func withEntry(body *gojq.Query, nodes int) *gojq.Query {
	const smallBody = 24
	if nodes <= smallBody {
		return body
	}
	count := &gojq.Term{Type: gojq.TermTypeNumber, Number: strconv.Itoa(nodes)}
	return pipe(call(payEntry, &gojq.Query{Term: count}), body)
}

// chargeIterations turns a[]?.b into (a | payment | .[]?).b, because gojq copies what it iterates over.
func chargeIterations(term *gojq.Term) {
	suffixes := term.SuffixList
	term.SuffixList = nil
	for i := 0; i < len(suffixes); i++ {
		if !suffixes[i].Iter {
			term.SuffixList = append(term.SuffixList, suffixes[i])
			continue
		}
		iteration := &gojq.Term{Type: gojq.TermTypeIdentity, SuffixList: []*gojq.Suffix{suffixes[i]}}
		if i+1 < len(suffixes) && suffixes[i+1].Optional {
			i++
			iteration.SuffixList = append(iteration.SuffixList, suffixes[i])
		}
		container := *term
		paid := pipe(&gojq.Query{Term: &container}, call(payIteration))
		*term = *parenthesized(pipe(paid, &gojq.Query{Term: iteration}))
	}
}

func call(name string, args ...*gojq.Query) *gojq.Query {
	return &gojq.Query{Term: &gojq.Term{Type: gojq.TermTypeFunc, Func: &gojq.Func{Name: name, Args: args}}}
}

func pipe(left, right *gojq.Query) *gojq.Query {
	return &gojq.Query{Left: &gojq.Query{Term: parenthesized(left)}, Op: gojq.OpPipe, Right: right}
}

func parenthesized(query *gojq.Query) *gojq.Term {
	return &gojq.Term{Type: gojq.TermTypeQuery, Query: query}
}
