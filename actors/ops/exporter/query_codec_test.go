package exporter

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

var somePositions = []Position{
	{Topic: image.TopicID{1}, Partition: 0, Offset: 0},
	{Topic: image.TopicID{1}, Partition: 300, Offset: 1 << 40},
	{Topic: image.TopicID{2}, Partition: 7, Offset: 5},
	{Topic: image.TopicID{1}, Partition: 1, Offset: 5},
	{Topic: image.TopicID{1}, Partition: 1, ShareGroup: "share"},
}

func encodePositions(positions []Position) []byte {
	return encodeQuery(Locate{Positions: positions})
}

func decodePositions(data []byte) ([]Position, error) {
	m, err := decodeQuery(data)
	return m.Positions, err
}

// TestQuestionsArriveAsTheyWereAsked sends places and standings of every sort through their encoding.
func TestQuestionsArriveAsTheyWereAsked(t *testing.T) {
	for n := range len(somePositions) + 1 {
		got, err := decodePositions(encodePositions(somePositions[:n]))
		if err != nil || !slices.Equal(got, somePositions[:n]) {
			t.Errorf("got %v, %v, want %v", got, err, somePositions[:n])
		}
	}
	backlogs := []Backlog{unknownBacklog, {0, upToDate, 0, protocol.NoOffset}, {1 << 40, 1 << 41, 7, 9}}
	got, err := decodeBacklogs(encodeBacklogs(backlogs), 3)
	if err != nil || !slices.Equal(got, backlogs) {
		t.Errorf("got %v, %v, want %v", got, err, backlogs)
	}
	for _, positions := range []int{2, 4} {
		if got, err := decodeBacklogs(encodeBacklogs(backlogs), positions); err == nil {
			t.Errorf("got %v for %d places out of an answer about 3", got, positions)
		}
	}
}

// TestQuestionsAreBounded asks for one place more than any node shows.
func TestQuestionsAreBounded(t *testing.T) {
	positions := make([]Position, maxOffsets+1)
	if got, err := decodePositions(encodePositions(positions)); err == nil {
		t.Errorf("got %d places", len(got))
	}
	if got, err := decodePositions(encodePositions(positions[1:])); err != nil || len(got) != maxOffsets {
		t.Errorf("got %d places, %v, want %d", len(got), err, maxOffsets)
	}
}

// FuzzQuestion decodes arbitrary bytes as a query: it is refused, or means the same when it is asked again.
func FuzzQuestion(f *testing.F) {
	f.Add(encodePositions(somePositions))
	f.Add([]byte{queryVersion, 1})
	f.Add([]byte{queryVersion, 0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Fuzz(func(t *testing.T, data []byte) {
		positions, err := decodePositions(data)
		if err != nil {
			return
		}
		again, err := decodePositions(encodePositions(positions))
		if err != nil || !slices.Equal(again, positions) {
			t.Errorf("got %v, %v, want %v", again, err, positions)
		}
	})
}
