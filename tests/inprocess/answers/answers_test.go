package answers

import (
	"flag"
	"fmt"
	"go/ast"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var record = flag.Bool("record", false, "ask Apache Kafka, and write its answers into the files of cases")

// differences is the page that has all marked ones.
const differences = "../../../docs/reference/differences.md"

// TestAnswersAreThoseOfKafka plays each file to nodes of its own.
func TestAnswersAreThoseOfKafka(t *testing.T) {
	files, err := filepath.Glob("cases/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("got %v, %v, want files of cases", files, err)
	}
	page, err := os.ReadFile(differences)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			s, err := readScript(file)
			if err != nil {
				t.Fatal(err)
			}
			c, err := s.cluster()
			if err != nil {
				t.Fatal(err)
			}
			if *record {
				s.record(t, c)
				return
			}
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { s.check(t, c, string(page)) })
		})
	}
}

// cluster takes the first step, which says what the others are played to.
func (s *script) cluster() (c cluster, err error) {
	c.Nodes = 1
	if len(s.steps) == 0 {
		return c, nil
	}
	if first, ok := s.steps[0].statement.(*ast.ExprStmt); ok {
		if literal, ok := first.X.(*ast.CompositeLit); ok && fmt.Sprint(literal.Type) == "cluster" {
			s.steps = s.steps[1:]
			err = values{}.fill(reflect.ValueOf(&c).Elem(), literal)
		}
	}
	return c, err
}

func (s *script) check(t *testing.T, c cluster, page string) {
	ns := startChronik(t, c)
	p := &player{nodes: ns, size: c.Nodes, kept: values{}, lines: map[string]*line{}, given: patience, pause: 20 * time.Millisecond}
	defer p.close()
	if err := p.await(c.Nodes); err != nil {
		t.Fatal(err)
	}
	given := patience
	for _, one := range s.steps {
		end := time.Now().Add(given)
		got, err := p.play(one.statement, func(answer []string) bool {
			return one.answer == nil || time.Now().After(end) || len(one.unexpected(answer)) == 0
		})
		if err != nil {
			t.Fatalf("%s:%d: %s: %v", s.path, one.line+1, one.text, err)
		}
		for _, wrong := range one.mismatches(got, page) {
			given = 0 // what follows from it will not settle either
			t.Errorf("%s:%d: %s: %s", s.path, one.line+1, one.text, wrong)
		}
	}
}

// mismatches returns what is wrong with an answer, or with the marks behind its request.
func (one *step) mismatches(got []string, page string) (wrong []string) {
	if one.answer == nil && got != nil {
		return []string{"nobody has asked Kafka yet: make answers-record"}
	}
	for _, d := range one.unexpected(got) {
		wrong = append(wrong, d.String())
	}
	for _, m := range one.marks {
		if !m.met {
			wrong = append(wrong, fmt.Sprintf("%s=%s does not differ any more: take the mark out", m.field, m.here))
		}
		if !strings.Contains(page, m.reason) {
			wrong = append(wrong, fmt.Sprintf("%s does not give the reason %q", differences, m.reason))
		}
	}
	return wrong
}

// unexpected returns the differences that are not on purpose.
func (one *step) unexpected(got []string) []difference {
	return slices.DeleteFunc(compare(one.answer, got), func(d difference) bool { return d.onPurpose(one.marks) })
}

// record writes what Kafka answers into the file.
func (s *script) record(t *testing.T, c cluster) {
	ns := startKafka(t, c)
	p := &player{nodes: ns, size: c.Nodes, kept: values{}, lines: map[string]*line{}, given: patience / 3, pause: 200 * time.Millisecond}
	defer p.close()
	if err := p.await(c.Nodes); err != nil {
		t.Fatal(err)
	}
	for _, one := range s.steps {
		var last []string
		same, end := 0, time.Now().Add(patience)
		got, err := p.play(one.statement, func(answer []string) bool {
			if same++; !slices.Equal(answer, last) || isPassing(answer) {
				same, last = 0, answer
			}
			return same == settledLooks || time.Now().After(end)
		})
		if err != nil {
			t.Fatalf("%s:%d: %s: %v", s.path, one.line+1, one.text, err)
		}
		one.answer = got
	}
	if err := s.write(); err != nil {
		t.Error(err)
	}
}

// settledLooks is how many times in a row an answer of Kafka stays the same until it counts as settled.
const settledLooks = 5
