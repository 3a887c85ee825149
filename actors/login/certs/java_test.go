package certs

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// With -java the answers in testdata are written anew. It takes the class path of Kafka's client library, which
// tests/interop and tests/bench fetch: kafka-clients-4.4.0.jar:slf4j-api-1.7.36.jar.
var classPath = flag.String("java", "", "ask Java and write its answers; the class path of kafka-clients")

// refused is the answer where Kafka throws an exception.
const refused = "!"

// answersOfJava returns what Java and Kafka say to each question, by its name.
func answersOfJava(t *testing.T, file string, names, questions []string) map[string]string {
	t.Helper()
	path := filepath.Join("testdata", file)
	answers := map[string]string{}
	if *classPath == "" {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(text, &answers); err != nil {
			t.Fatal(err)
		}
		return answers
	}
	java := exec.Command("java", "-cp", *classPath, filepath.Join("testdata", "Names.java"))
	java.Stdin = strings.NewReader(strings.Join(questions, "\n") + "\n")
	java.Stderr = os.Stderr
	out, err := java.Output()
	if err != nil {
		t.Fatal(err)
	}
	for i, line := range strings.Split(strings.TrimSuffix(string(out), "\n"), "\n") {
		answer := refused
		if line != refused {
			answer = string(unhex(t, line))
		}
		answers[names[i]] = answer
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(answers); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	return answers
}

func unhex(t *testing.T, text string) []byte {
	t.Helper()
	decoded, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return decoded
}
