package ops

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

// The sentence of the cluster comes first, harmless for a terminal, and the code can still be found.
func TestRefusedSaysWhatTheClusterSays(t *testing.T) {
	err := Refused(kerr.TopicAlreadyExists, "Topic 'a\x1b[2J' already exists.")
	if want := `Topic 'a\x1b[2J' already exists. (TOPIC_ALREADY_EXISTS)`; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
	if !errors.Is(err, kerr.TopicAlreadyExists) {
		t.Error("the code is lost")
	}
	if Refused(nil, "x") != nil || Refused(kerr.InvalidConfig, "") != kerr.InvalidConfig {
		t.Error("without an error or a sentence something else is returned")
	}
}
