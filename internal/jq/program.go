package jq

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/textfile"
)

// MaxSourceBytes bounds the text of all expressions of a Program together.
const MaxSourceBytes = 4096

// Options describe a Program.
type Options struct {
	Conditions []string // A record matches if each has a result other than false and null.
	Columns    []string // Each is a list of [TITLE=]EXPRESSION, separated by commas.
	Limits     Limits
	Pause      func() // If it is not nil, an evaluation calls it often. It may sleep.
}

// Program is compiled conditions and columns. Only one goroutine may use it at a time.
type Program struct {
	conditions, columns []expression
	titles              []string

	meter    *meter
	patterns patterns

	readsValue, readsKey, readsHeaders bool
}

type expression struct {
	code                 *gojq.Code
	readsValue, readsKey bool
	// catches says that the expression has ? or try. It then gets a value that is not JSON as a string, in
	// which it finds no fields, and fails only if it does not catch that.
	catches bool
}

// Compile returns the Program, or nil if there are no expressions. An error begins with "where" or "columns".
func Compile(options Options) (*Program, error) {
	if len(options.Conditions)+len(options.Columns) == 0 {
		return nil, nil
	}
	p := &Program{meter: newMeter(options.Limits, options.Pause)}
	p.patterns.byText = map[string]patternSize{}
	library, bytes := newLibrary(), 0
	for _, condition := range options.Conditions {
		if bytes += len(condition); bytes > MaxSourceBytes {
			return nil, fmt.Errorf("where: the expressions are longer than %d bytes", MaxSourceBytes)
		}
		compiled, err := p.compile(condition, library)
		if err != nil {
			return nil, fmt.Errorf("where: %w", err)
		}
		p.conditions = append(p.conditions, compiled)
	}
	for _, list := range options.Columns {
		if bytes += len(list); bytes > MaxSourceBytes {
			return nil, fmt.Errorf("columns: the expressions are longer than %d bytes", MaxSourceBytes)
		}
		for _, column := range splitColumns(list) {
			if err := p.addColumn(column, library); err != nil {
				return nil, fmt.Errorf("columns: %w", err)
			}
		}
	}
	return p, nil
}

func (p *Program) addColumn(column string, library map[signature]string) error {
	title, source := titleOf(column)
	switch {
	case len(p.columns) == MaxColumns:
		return fmt.Errorf("there are more than %d", MaxColumns)
	case slices.Contains(p.titles, title):
		return fmt.Errorf("two have the title %q; TITLE=EXPRESSION gives another", title)
	}
	compiled, err := p.compile(source, library)
	p.columns, p.titles = append(p.columns, compiled), append(p.titles, title)
	return err
}

func (p *Program) compile(source string, library map[signature]string) (compiled expression, err error) {
	if source = strings.TrimSpace(textfile.TrimMark(source)); source == "" {
		return compiled, errors.New("an expression is empty")
	}
	query, err := gojq.Parse(source)
	if err != nil {
		return compiled, fmt.Errorf("%w in %.200q", err, source)
	}
	compiled.readsValue = readsInput(query)
	r := rewriter{
		library: library, patterns: &p.patterns, called: map[signature]bool{}, variables: map[string]bool{},
	}
	if query, err = r.rewrite(query); err != nil {
		return compiled, err
	}
	if r.variables["$ENV"] {
		return compiled, errors.New("the environment is not available")
	}
	options := append(append(payments(p.meter, &p.patterns), converters()...), gojq.WithVariables(variables))
	if compiled.code, err = gojq.Compile(query, options...); err != nil {
		if name, found := strings.CutPrefix(err.Error(), "function not defined: "+userPrefix); found {
			err = fmt.Errorf("the function %s is not available; a field begins with a dot, and a text is in "+
				"double quotes", name)
		}
		return compiled, err
	}
	compiled.readsKey, compiled.catches = r.variables["$key"], r.catches
	p.readsValue, p.readsKey = p.readsValue || compiled.readsValue, p.readsKey || compiled.readsKey
	p.readsHeaders = p.readsHeaders || r.variables["$headers"]
	return compiled, nil
}

// Titles returns the titles of the columns.
func (p *Program) Titles() []string { return p.titles }

// ReadsKey reports whether Evaluate needs the decoded key.
func (p *Program) ReadsKey() bool { return p.readsKey }

// ReadsValue reports whether Evaluate needs the decoded value.
func (p *Program) ReadsValue() bool { return p.readsValue }

// Evaluate reports whether a record matches, and returns its cells if it does. The error is that of a
// condition, and means that it is unknown whether the record matches. Errors may quote the record.
func (p *Program) Evaluate(record *kgo.Record, key, value Decoded) (matches bool, cells []Cell, err error) {
	p.meter.reset()
	in := p.load(record, key, value)
	for _, condition := range p.conditions {
		holds := false
		err := p.run(condition, &in, func(result any) bool {
			holds = result != nil && result != false
			return !holds
		})
		if !holds {
			return false, nil, err
		}
	}
	for _, column := range p.columns {
		cells = append(cells, cellOf(p.project(column, &in)))
	}
	return true, cells, nil
}

func (p *Program) project(column expression, in *input) (value any, err error) {
	var results []any
	if err := p.run(column, in, func(result any) bool {
		results = append(results, result)
		return true
	}); err != nil || len(results) == 0 {
		return nil, err
	}
	if value = results; len(results) == 1 {
		value = results[0]
	}
	return value, p.meter.charge(escaping(p.meter, value, nil))
}

// run passes the results of an expression to yield, until that returns false.
func (p *Program) run(e expression, in *input, yield func(any) bool) (err error) {
	switch {
	case e.readsValue && in.valueErr != nil && !(e.catches && errors.Is(in.valueErr, errNotJSON)):
		return in.valueErr
	case e.readsKey && in.keyErr != nil:
		return in.keyErr
	}
	defer func() {
		if reason := recover(); reason != nil { // A bug of gojq costs only this record.
			err = fmt.Errorf("the evaluation has failed: %v", reason)
		}
	}()
	results := e.code.RunWithContext(p.meter, in.value, in.variables...)
	for {
		result, more := results.Next()
		if err, failed := result.(error); failed {
			return err
		}
		if !more || !yield(result) {
			return nil
		}
	}
}
