package avro

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestVerdictsAndTextsEqualJavas(t *testing.T) {
	if os.Getenv("CHRONIK_AVRO_JAVA") == "" {
		t.Skip("set CHRONIK_AVRO_JAVA=1 to compare with Apache Avro, which needs Java and Maven")
	}
	const pairs = 10_000
	var questions, ours []string
	counts := map[string]int{}
	for i := range uint64(pairs) {
		reader, writer := generatePair(t, *firstSeed+i)
		verdict := "COMPATIBLE"
		if found := reader.CheckReads(writer.Schema); len(found) > 0 {
			verdict = "INCOMPATIBLE"
			counts[found[0].Kind]++
		}
		counts[verdict]++
		questions = append(questions, reader.text+"\t"+writer.text)
		ours = append(ours, verdict+"\t"+reader.Canonical())
	}
	t.Logf("verdicts and first reasons: %v", counts)
	if min(counts["COMPATIBLE"], counts["INCOMPATIBLE"]) < pairs/3 || len(counts) < 2+6 {
		t.Error("want each verdict for a third of the pairs, and all six of Java's reasons")
	}
	var differences []string
	for i, answer := range askJava(t, questions) {
		if answer != ours[i] {
			differences = append(differences,
				fmt.Sprintf("seed %d: %s\nours %s\nJava %s", *firstSeed+uint64(i), questions[i], ours[i], answer))
		}
	}
	if len(differences) > 0 {
		t.Errorf("%d answers differ, first for %s", len(differences), differences[0])
	}
}

// askJava returns the answer of Compare.java to each line.
func askJava(t *testing.T, lines []string) []string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "classpath")
	run(t, "", "mvn", "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile="+file)
	classes, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	output := run(t, strings.Join(lines, "\n"),
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", string(classes), "Compare.java")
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
