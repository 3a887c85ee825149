package jsonschema

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode/utf8"

	library "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/chronik-go/chronik/internal/schema"
)

const (
	maxPatternBytes = 16 << 10 // of one pattern
	maxPatternSize  = 500_000  // instructions of all patterns of a schema
	maxRepeat       = 70_000
	// spaces is the content of the class \s in ECMA-262, which is larger than in Go.
	spaces = `\t-\r\x{2028}\x{2029}\x{feff}\p{Zs}`
)

var (
	errPatternSize        = fmt.Errorf("%w: the schema's patterns are too large", schema.ErrLimit)
	errUnsupportedPattern = errors.New("unsupported syntax, such as a backreference, in the pattern")
)

// pattern is an ECMA-262 regular expression. Package regexp has no lookaround and no counts above 1000, and
// backtracking libraries take exponential time, so the pattern is parsed by regexp/syntax and run by match.
type pattern struct {
	source      string
	prefix      string                // see anchoredPrefix
	program     *syntax.Prog          // nil if the pattern cannot be evaluated
	lookarounds map[uint32]lookaround // by the argument of the capture instruction that stands for each
}

type lookaround struct {
	program         *syntax.Prog
	width           int // at least the bytes of the longest match
	behind, negated bool
}

func (p *pattern) String() string {
	if p == nil {
		return ""
	}
	return p.source
}

// MatchString completes the library's interface.
func (p *pattern) MatchString(text string) bool {
	return validationBudget(len(p.source), len(text)).match(p, text)
}

// patternSet compiles each pattern of a schema once.
type patternSet struct {
	bySource map[string]*pattern
	size     int
}

func (s *patternSet) compile(source string) (library.Regexp, error) {
	if p := s.bySource[source]; p != nil {
		return p, nil
	}
	if len(source) > maxPatternBytes || s.size > maxPatternSize {
		s.size = maxPatternSize + 1
		return nil, errPatternSize
	}
	p := &pattern{source: source, lookarounds: map[uint32]lookaround{}}
	tree, err := syntax.Parse(translate(source), syntax.Perl)
	if invalid, ok := errors.AsType[*syntax.Error](err); ok {
		switch invalid.Code {
		case syntax.ErrInvalidEscape, syntax.ErrInvalidPerlOp, syntax.ErrInvalidRepeatOp,
			syntax.ErrInvalidCharRange:
			return p, nil // The regular expressions of other languages have such syntax.
		}
		return nil, errors.New(invalid.Code.String())
	}
	if s.size += restoreRepeats(tree); s.size > maxPatternSize {
		return nil, errPatternSize
	}
	p.prefix = anchoredPrefix(tree)
	p.program = p.assemble(tree)
	s.bySource[source] = p
	return p, nil
}

// groupOpenings maps the start of a lookaround to the name of the capture that stands for it.
var groupOpenings = [][2]string{
	{"(?=", "_ahead"}, {"(?!", "_ahead_not"}, {"(?<=", "_behind"}, {"(?<!", "_behind_not"},
}

// translate rewrites a pattern in Go's syntax. Lookarounds and counted repeats become named captures.
func translate(source string) string {
	var out []byte
	var groups []int // where the open groups start in out
	atom := 0        // where the last complete operand starts in out
	for source != "" {
		if least, most, rest, ok := cutRepeat(source); ok {
			operand := string(out[atom:])
			out, source = fmt.Appendf(out[:atom], "(?P<_repeat_%dx%d>%s)", least, most+1, operand), rest
			continue
		}
		atom = len(out)
		if last := len(groups) - 1; source[0] == ')' && last >= 0 {
			atom, groups = groups[last], groups[:last]
		} else if source[0] == '(' {
			groups = append(groups, atom)
		}
		var token string
		token, source = cutToken(source)
		out = append(out, token...)
	}
	return string(out)
}

// cutRepeat parses a leading {n}, {n,} or {n,m}. most is -1 if there is no maximum.
func cutRepeat(source string) (least, most int, rest string, ok bool) {
	rest = strings.TrimLeft(source[1:min(len(source), 24)], "0123456789,")
	if source[0] != '{' || !strings.HasPrefix(rest, "}") {
		return 0, 0, "", false
	}
	counts, rest, _ := strings.Cut(source[1:], "}")
	first, second, isRange := strings.Cut(counts, ",")
	least, err := strconv.Atoi(first)
	most = least
	if isRange && second == "" {
		most = -1
	} else if isRange && err == nil {
		most, err = strconv.Atoi(second)
	}
	ok = err == nil && max(least, most) <= maxRepeat && (most < 0 || least <= most)
	if strings.HasPrefix(rest, "+") {
		return 0, 0, "", false // Java's possessive repeat is left for the parser to refuse.
	}
	return least, most, strings.TrimPrefix(rest, "?"), ok
}

// cutToken translates the leading character, class or start of a group.
func cutToken(source string) (token, rest string) {
	for _, opening := range groupOpenings {
		if rest, ok := strings.CutPrefix(source, opening[0]); ok {
			return "(?P<" + opening[1] + ">", rest
		}
	}
	switch {
	case strings.HasPrefix(source, "(?<"), strings.HasPrefix(source, "(?P<"):
		_, rest, _ = strings.Cut(source, ">")
		return "(", rest
	case strings.HasPrefix(source, `\s`):
		return "[" + spaces + "]", source[2:]
	case strings.HasPrefix(source, `\S`):
		return "[^" + spaces + "]", source[2:]
	case strings.HasPrefix(source, "[^]"):
		return `[\s\S]`, source[3:]
	case source[0] == '[':
		var class strings.Builder
		for source != "" && token != "]" {
			token, source = cutCharacter(source)
			class.WriteString(token)
		}
		return class.String(), source
	}
	return cutCharacter(source)
}

// cutCharacter translates the leading character or escape sequence, as it would be written in a class.
func cutCharacter(source string) (token, rest string) {
	if source[0] != '\\' || len(source) == 1 {
		_, size := utf8.DecodeRuneInString(source)
		return source[:size], source[size:]
	}
	escape, rest := source[:2], source[2:]
	if strings.HasPrefix(rest, "{") && strings.Contains("pPux", escape[1:]) {
		name, rest, _ := strings.Cut(rest[1:], "}")
		return strings.Replace(escape, "u", "x", 1) + "{" + strings.TrimPrefix(name, "Script=") + "}", rest
	}
	switch {
	case escape == `\s`:
		return spaces, rest
	case escape == `\u` && len(rest) >= 4:
		return `\x{` + rest[:4] + "}", rest[4:]
	case escape == `\x` && len(rest) >= 2:
		return source[:4], rest[2:]
	case (escape == `\p` || escape == `\P`) && rest != "":
		return source[:3], rest[1:]
	case escape == `\c` && rest != "":
		return fmt.Sprintf(`\x%02x`, rest[0]%32), rest[1:]
	}
	return escape, rest
}

// restoreRepeats turns captures back into counted repeats, and estimates the size of the program.
func restoreRepeats(tree *syntax.Regexp) int {
	size := int64(1 + len(tree.Rune))
	if tree.Op == syntax.OpCharClass {
		size = 1 + size/64
	}
	for _, sub := range tree.Sub {
		size += int64(restoreRepeats(sub))
	}
	if _, err := fmt.Sscanf(tree.Name, "_repeat_%dx%d", &tree.Min, &tree.Max); err == nil {
		tree.Op, tree.Max = syntax.OpRepeat, tree.Max-1
	}
	if tree.Op == syntax.OpRepeat {
		size *= int64(max(1, tree.Min, tree.Max))
	}
	return int(min(size, maxPatternSize+1))
}

func (p *pattern) assemble(tree *syntax.Regexp) *syntax.Prog {
	p.extractLookarounds(tree)
	program, _ := syntax.Compile(tree.Simplify()) // Compile never returns an error.
	return program
}

// extractLookarounds gives each lookaround a program of its own, and leaves an empty capture in its place.
func (p *pattern) extractLookarounds(tree *syntax.Regexp) {
	if tree.Op == syntax.OpCapture && tree.Name != "" {
		p.lookarounds[uint32(2*tree.Cap)] = lookaround{
			p.assemble(tree.Sub[0]), maxWidth(tree.Sub[0]),
			strings.HasPrefix(tree.Name, "_behind"), strings.HasSuffix(tree.Name, "_not"),
		}
		tree.Sub[0] = &syntax.Regexp{Op: syntax.OpEmptyMatch}
	}
	for _, sub := range tree.Sub {
		p.extractLookarounds(sub)
	}
}
