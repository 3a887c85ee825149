package jsonschema

import (
	"fmt"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

// match reports whether the pattern occurs anywhere in text.
func (b *budget) match(p *pattern, text string) bool {
	if p.program == nil && b.err == nil {
		b.err = fmt.Errorf("%w %.100q", errUnsupportedPattern, p.source)
	}
	return b.err == nil && matcher{b, p, text}.run(p.program, countRange{0, len(text)}, countRange{0, len(text)})
}

type matcher struct {
	*budget
	pattern *pattern
	text    string
}

// run reports whether the program has a match whose start and end are within the ranges of byte positions. It
// follows all alternatives at once, so it executes each instruction at most once per position.
func (m matcher) run(program *syntax.Prog, start, end countRange) bool {
	if !m.spend(4 + len(program.Inst)/256) {
		return false
	}
	if program.StartCond()&syntax.EmptyBeginText != 0 {
		start.max = 0
	}
	visited := make([]int32, len(program.Inst)) // one more than the position of the last visit
	var current, next []uint32
	for at := start.min; at <= end.max && (at <= start.max || len(current) > 0); {
		if at <= start.max {
			current = append(current, uint32(program.Start))
		}
		character, size := utf8.DecodeRuneInString(m.text[at:])
		for i := 0; i < len(current); i++ {
			if visited[current[i]] == int32(at+1) {
				continue
			}
			visited[current[i]] = int32(at + 1)
			switch instruction := &program.Inst[current[i]]; instruction.Op {
			case syntax.InstMatch:
				if at >= end.min {
					return m.spend(len(current))
				}
			case syntax.InstAlt, syntax.InstAltMatch:
				current = append(current, instruction.Out, instruction.Arg)
			case syntax.InstNop, syntax.InstCapture, syntax.InstEmptyWidth:
				if m.holds(instruction, at) {
					current = append(current, instruction.Out)
				}
			default:
				if instruction.MatchRune(character) {
					next = append(next, instruction.Out)
				}
			}
		}
		if !m.spend(1 + len(current)/2) {
			return false
		}
		current, next, at = next, current[:0], at+max(size, 1)
	}
	return false
}

// holds evaluates an instruction that consumes no character.
func (m matcher) holds(instruction *syntax.Inst, at int) bool {
	if instruction.Op == syntax.InstEmptyWidth {
		before, after := rune(-1), rune(-1) // Anchors depend only on ASCII characters, so bytes are enough.
		if at > 0 {
			before = rune(m.text[at-1])
		}
		if at < len(m.text) {
			after = rune(m.text[at])
		}
		return instruction.MatchEmptyWidth(before, after)
	}
	look, ok := m.pattern.lookarounds[instruction.Arg]
	if !ok {
		return true
	}
	if look.behind {
		start := max(0, at-look.width)
		for start > 0 && start < len(m.text) && !utf8.RuneStart(m.text[start]) {
			start--
		}
		return m.run(look.program, countRange{start, at}, countRange{at, at}) != look.negated
	}
	return m.run(look.program, countRange{at, at}, countRange{at, len(m.text)}) != look.negated
}

// maxWidth returns an upper bound on the bytes in a match.
func maxWidth(tree *syntax.Regexp) int {
	if tree.Op == syntax.OpStar || tree.Op == syntax.OpPlus || tree.Op == syntax.OpRepeat && tree.Max < 0 {
		return unlimited
	}
	width := int64(utf8.UTFMax)
	if tree.Op == syntax.OpLiteral {
		width *= int64(len(tree.Rune))
	}
	for _, sub := range tree.Sub {
		width += int64(maxWidth(sub))
	}
	return int(min(width*int64(max(1, tree.Max)), unlimited))
}

// anchoredPrefix returns a text with which every matching string begins.
func anchoredPrefix(tree *syntax.Regexp) string {
	if tree.Op != syntax.OpConcat || len(tree.Sub) < 2 || tree.Sub[0].Op != syntax.OpBeginText {
		return ""
	}
	if first := tree.Sub[1]; first.Op == syntax.OpLiteral && first.Flags&syntax.FoldCase == 0 {
		return string(first.Rune)
	}
	return ""
}

// mayOverlap returns false only if no string matches both patterns.
func (p *pattern) mayOverlap(other *pattern) bool {
	return strings.HasPrefix(p.prefix, other.prefix) || strings.HasPrefix(other.prefix, p.prefix)
}
