package deadletter

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

func TestNoTrustedTopicTakesDeadLetters(t *testing.T) {
	for _, topic := range acl.TrustedTopics {
		if err := new(Actor).checkTopic(Settings{Topic: topic, Create: true}, nil); !errors.Is(err, errInternal) {
			t.Errorf("%s: got %v, want %v", topic, err, errInternal)
		}
	}
}
