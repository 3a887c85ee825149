package jq

import (
	"errors"
	"fmt"
	"regexp/syntax"

	"github.com/itchyny/gojq"
)

// maxPatternSize bounds the compiled size of all regular expressions of a Program together, in instructions.
const maxPatternSize = 2000

const (
	runesPerInstruction = 16  // This many bounds of character ranges take the memory of an instruction.
	matchBytes          = 800 // gojq returns an object for each match and each group.
)

// flagsArgument has the functions that take a regular expression as their first argument, with the position
// of their optional flags. The function split takes one only if it has flags.
var flagsArgument = map[string]int{
	"test": 1, "match": 1, "capture": 1, "scan": 1, "splits": 1, "split": 1, "sub": 2, "gsub": 2,
}

// patterns has the sizes of the regular expressions of a Program. They must be literals, because gojq keeps
// every regular expression that it has compiled for as long as the Program lives.
type patterns struct {
	byText map[string]patternSize
	total  float64
}

type patternSize struct{ instructions, groups float64 }

// add registers the regular expression of a call, if it has one.
func (p *patterns) add(call *gojq.Func) error {
	position, takesPattern := flagsArgument[call.Name]
	hasFlags := len(call.Args) > position
	if !takesPattern || len(call.Args) == 0 || call.Name == "split" && !hasFlags {
		return nil
	}
	text, isLiteral := literalOf(call.Args[0])
	if hasFlags && isLiteral {
		_, isLiteral = literalOf(call.Args[position])
	}
	if !isLiteral {
		return fmt.Errorf("the regular expression and the flags of %s must be plain strings", call.Name)
	}
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return err
	}
	size := patternSize{instructionsOf(parsed), float64(parsed.MaxCap() + 1)}
	if p.total += size.instructions; p.total > maxPatternSize {
		return errors.New("the regular expressions are too large")
	}
	p.byText[text] = size
	return nil
}

// literalOf returns the text of a query that is a string without interpolation, or null.
func literalOf(query *gojq.Query) (text string, isLiteral bool) {
	switch term := query.Term; {
	case term == nil || len(term.SuffixList) > 0:
		return "", false
	case term.Type == gojq.TermTypeString:
		return term.Str.Str, term.Str.Queries == nil
	default:
		return "", term.Type == gojq.TermTypeNull
	}
}

func instructionsOf(pattern *syntax.Regexp) float64 {
	total := 1 + float64(len(pattern.Rune))
	if pattern.Op == syntax.OpCharClass {
		total = 1 + float64(len(pattern.Rune))/runesPerInstruction
	}
	for _, part := range pattern.Sub {
		total += instructionsOf(part)
	}
	return total * float64(max(1, pattern.Min, pattern.Max))
}

// matching is the cost of finding the first match of the first argument in the input.
func (p *patterns) matching(_ *meter, input any, args []any) float64 {
	text, _ := input.(string)
	pattern, _ := args[0].(string)
	size := p.byText[pattern]
	return (2*size.instructions*float64(len(text)+1) + matchBytes) * size.groups
}

// matchingAll is the cost of finding all matches. One may begin at each byte, and read the rest of the input.
func (p *patterns) matchingAll(m *meter, input any, args []any) float64 {
	text, _ := input.(string)
	return p.matching(m, input, args) * float64(len(text)+2) / 2
}
