package kafka

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// bench has the version of Kafka that is measured and compared with everywhere, and how it logs.
const bench = "../../bench/kafka"

// JVM returns the arguments of java for a program. The options save CPU time in a short run.
func JVM(classes string, program ...string) []string {
	return append([]string{
		"-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmn256m",
		"-Dlog4j2.configurationFile=" + filepath.Join(bench, "broker-logging.properties"), "-cp", classes,
	}, program...)
}

// ClassPath returns the class path of a Maven project. It runs Maven only if no earlier run has left one
// whose files all exist.
func ClassPath(t testing.TB, pom string) string {
	t.Helper()
	text, err := os.ReadFile(pom)
	cache, err2 := os.UserCacheDir()
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(cache, "chronik", fmt.Sprintf("kafka-%.8x.classpath", sha256.Sum256(text)))
	if classes, err := readClassPath(file); err == nil {
		return classes
	}
	Run(t, "mvn", "-q", "-B", "-f", pom, "dependency:build-classpath", "-Dmdep.outputFile="+file)
	classes, err := readClassPath(file)
	if err != nil {
		t.Fatal(err)
	}
	return classes
}

// readClassPath returns the class path in a file, and fails if one of its entries does not exist.
func readClassPath(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	classes := strings.TrimSpace(string(text))
	for jar := range strings.SplitSeq(classes, string(filepath.ListSeparator)) {
		if _, err := os.Stat(jar); err != nil {
			return "", err
		}
	}
	return classes, nil
}

// Run runs a program that has to succeed, and returns what it prints.
func Run(t testing.TB, name string, arguments ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	text, err := exec.CommandContext(ctx, name, arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %.300q: %v\n%s", name, arguments, err, text)
	}
	return string(text)
}

// Server is a Java program that runs until it is killed or the test ends. It may be launched again.
type Server struct {
	t         testing.TB
	arguments []string
	log       *os.File // of all its processes
	command   *exec.Cmd
}

// NewServer prepares a server with the arguments of java. A test that fails prints the end of its log.
func NewServer(t testing.TB, name string, arguments []string) *Server {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{t: t, arguments: arguments, log: log}
	t.Cleanup(func() {
		s.Kill()
		_ = log.Close() // Only the server has written to it.
		if t.Failed() {
			text, err := os.ReadFile(log.Name())
			t.Logf("the end of %s's log (error %v):\n%s", name, err, text[max(0, len(text)-3000):])
		}
	})
	return s
}

// Launch starts the server, and does not wait until it serves.
func (s *Server) Launch() {
	s.t.Helper()
	command := exec.Command("java", s.arguments...)
	command.Stdout, command.Stderr = s.log, s.log
	// The server ends with its test, whatever ends the test.
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.command = command
}

// Kill ends the server with SIGKILL, if it runs, and waits until it is gone.
func (s *Server) Kill() {
	if s.command != nil {
		_ = s.command.Process.Kill() // fails only when it has ended
		_ = s.command.Wait()         // with the signal as its error
		s.command = nil
	}
}
