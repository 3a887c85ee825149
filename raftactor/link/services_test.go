package link

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

func TestEachServiceHasItsOwnNumber(t *testing.T) {
	source, err := os.ReadFile("messages.go")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(string(source), "wire.CommitService", strconv.Itoa(int(ServiceCommits)))
	names := map[string]string{}
	for _, found := range regexp.MustCompile(`(Service\w+) +Service = (\S+)`).FindAllStringSubmatch(text, -1) {
		if _, err := strconv.Atoi(found[2]); err != nil || names[found[2]] != "" {
			t.Errorf("%s is %s, which is no number or that of %q", found[1], found[2], names[found[2]])
		}
		names[found[2]] = found[1]
	}
	if len(names) < 20 {
		t.Errorf("got only %v", names)
	}
}
