package answers

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"
)

// script is a file of cases.
type script struct {
	path  string
	lines []string     // of the file; empty where an answer stands
	old   map[int]bool // the lines where one does
	steps []*step
}

// step is a statement of a file.
type step struct {
	line      int // its last one, from 0
	text      string
	statement ast.Stmt
	marks     []*mark
	answer    []string // Kafka's
}

// before and after make Go code of a file.
const before, after = "package cases\nfunc _() {\n", "\n}"

// readScript reads a file. Lines that begin with a tab are answers to what stands above them.
func readScript(path string) (*script, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s := &script{path: path, old: map[int]bool{}}
	s.lines = strings.Split(strings.TrimSuffix(string(content), "\n"), "\n")
	answers := map[int][]string{} // by the line above
	above := 0
	for i, line := range s.lines {
		if answer, is := strings.CutPrefix(line, "\t"); is {
			answers[above] = append(answers[above], answer)
			s.lines[i], s.old[i] = "", true
			continue
		}
		above = i
	}
	files := token.NewFileSet()
	code := before + strings.Join(s.lines, "\n") + after
	file, err := parser.ParseFile(files, path, code, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("%w (two lines are to be subtracted)", err)
	}
	line := func(at token.Pos) int { return files.Position(at).Line - 1 - strings.Count(before, "\n") }
	for _, statement := range file.Decls[0].(*ast.FuncDecl).Body.List {
		first, last := line(statement.Pos()), line(statement.End())
		one := &step{line: last, statement: statement, answer: answers[last]}
		one.text = strings.Join(s.lines[first:last+1], " ")
		if _, comment, is := strings.Cut(s.lines[last], " // "); is {
			if one.marks, err = parseMarks(comment); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", path, last+1, err)
			}
		}
		s.steps = append(s.steps, one)
	}
	return s, nil
}

// write puts the answers under their requests.
func (s *script) write() error {
	answers := map[int][]string{}
	for _, one := range s.steps {
		answers[one.line] = one.answer
	}
	var text strings.Builder
	for i, line := range s.lines {
		if s.old[i] {
			continue
		}
		text.WriteString(line + "\n")
		for _, answer := range answers[i] {
			text.WriteString("\t" + answer + "\n")
		}
	}
	return os.WriteFile(s.path, []byte(text.String()), 0o644)
}
