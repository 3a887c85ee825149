package avro

import (
	"fmt"
	"os"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/javarun"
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
	for i, answer := range javarun.Ask(t, "Compare.java", questions) {
		if answer != ours[i] {
			differences = append(differences,
				fmt.Sprintf("seed %d: %s\nours %s\nJava %s", *firstSeed+uint64(i), questions[i], ours[i], answer))
		}
	}
	if len(differences) > 0 {
		t.Errorf("%d answers differ, first for %s", len(differences), differences[0])
	}
}
