package frozen

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const releasedTests = `package p
import "testing"
const want = 1
func helper() { internal() }
func TestCrash(t *testing.T) { go panic("crash"); select {} }
func TestInternal(t *testing.T) { helper() }
func TestRepeated(t *testing.T) {}
func TestValue(t *testing.T) { t.Run("a", func(t *testing.T) { if Value != want { t.Fail() } }) }
func TestPositive(t *testing.T) { if Value < want { t.Fail() } }
`

// A small module changes a result together with the constant that its tests expect.
func TestAChangeOfBehaviourIsFound(t *testing.T) {
	write := func(tests string) *suite {
		dir := t.TempDir()
		for file, text := range map[string]string{"go.mod": "module p\ngo 1.26", "p.go": "package p\nvar Value = 2", "p_test.go": tests} {
			must(t, os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644))
		}
		return readSuite(t, dir)
	}
	frozen, seen := write(releasedTests), fingerprints{}
	present := write(strings.NewReplacer("want = 1", "want = 2", "internal()", "", `go panic("crash"); select {}`, "").Replace(releasedTests))
	seen.add(present)
	tests := seen.add(frozen)
	program := frozen.compile(t, present)
	leftOut := without(tests, frozen.tests())
	found, output := runTests(t, program, frozen.dir, without(tests, leftOut))
	want := verdicts{"TestCrash": "FAIL", "TestValue": "FAIL", "TestValue/a": "FAIL", "TestPositive": "PASS"}
	if !maps.Equal(found, want) || !slices.Equal(leftOut, []string{"TestInternal"}) {
		t.Fatalf("got %v without %v, want %v without TestInternal\n%s", found, leftOut, want, output)
	}
	for corrected, want := range map[string]int{
		"": 2, "TestCrash TestValue": 0, "TestCrash TestValue/a": 0, "TestCrash TestValue/b": 2,
		"TestCrash TestValue TestPositive": 1, "TestCrash TestValue TestInternal": 1,
	} {
		if got := found.problems(strings.Fields(corrected)); len(got) != want {
			t.Errorf("with the corrections %q: got %q, want %d problems", corrected, got, want)
		}
	}
}
