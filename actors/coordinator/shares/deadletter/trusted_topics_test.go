package deadletter

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
)

func TestNoTrustedTopicTakesDeadLetters(t *testing.T) {
	for _, system := range systemtopics.All {
		topic := system.Name
		if err := new(Actor).checkTopic(Settings{Topic: topic, Create: true}, nil); !errors.Is(err, errInternal) {
			t.Errorf("%s: got %v, want %v", topic, err, errInternal)
		}
	}
}
