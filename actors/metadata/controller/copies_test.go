package controller_test

import (
	"math"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

func copyOf(name, original string) controller.CreateTopic {
	return controller.CreateTopic{
		Name: name, Partitions: 1, ReplicationFactor: 1, Configs: map[string]*string{kafkaconfig.CopyOf: &original},
	}
}

func TestACopyStartsAboveTheEpochsOfItsOriginalAndOfEarlierCopies(t *testing.T) {
	w, original := newWorld(t, 2, nil), kafkaconfig.Original{Epoch: 1<<20 + 7, ID: image.TopicID{1, 2, 3}}
	for _, malformed := range []string{"", "7", "-1 " + original.ID.String(), "2147483648 " + original.ID.String()} {
		w.fails(copyOf("a", malformed), protocol.InvalidConfig)
	}
	w.do(copyOf("a", original.String()))
	w.do(controller.CreatePartitions{Topic: "a", Count: 2})
	reopen := func() {
		var err error
		if w.tail, err = image.FromSnapshot(w.tail.Snapshot()); err != nil {
			t.Fatal(err)
		}
	}
	reopen()
	first := w.tail.Topic("a")
	if first.ID != original.ID || first.Configs != nil || w.tail.Format() != image.PolicyFormat ||
		first.Partitions[1].BaseTerm != original.Epoch+image.MinBaseTerm {
		t.Errorf("got %+v in format %d", first, w.tail.Format())
	}
	w.do(copyOf("b", original.String())) // Its id is taken.
	w.do(copyOf("c", kafkaconfig.Original{Epoch: math.MaxInt32, ID: image.TopicID{4}}.String()))
	if c := w.tail.Topic("c"); c.ID == (image.TopicID{4}) || c.FirstTerm() > math.MaxInt32-1<<20 {
		t.Errorf("got %+v for a copy of a copy", c)
	}
	w.do(controller.DeleteTopic{Name: "a"})
	reopen()
	w.do(copyOf("a", original.String()))
	if again := w.tail.Topic("a"); again.ID == first.ID || again.FirstTerm()-image.CopyGap <= first.FirstTerm() {
		t.Errorf("got %+v after %+v", again, first)
	}
}
