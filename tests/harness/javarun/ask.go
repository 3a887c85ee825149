package javarun

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Ask returns the answer of a Java source file to each line. The pom.xml beside it names its libraries.
func Ask(t *testing.T, source string, lines []string) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "classpath")
	run(t, "", "mvn", "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile="+file)
	classes, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	output := run(t, strings.Join(lines, "\n"),
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", string(classes), source)
	answers := strings.Split(strings.TrimSpace(output), "\n")
	if len(answers) != len(lines) {
		t.Fatalf("got %d answers, want %d", len(answers), len(lines))
	}
	return answers
}

func run(t *testing.T, input, program string, arguments ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	var messages strings.Builder
	command := exec.CommandContext(ctx, program, arguments...)
	command.Stdin, command.Stderr = strings.NewReader(input), &messages
	output, err := command.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s\n%s", program, err, output[max(0, len(output)-2000):], &messages)
	}
	return string(output)
}
