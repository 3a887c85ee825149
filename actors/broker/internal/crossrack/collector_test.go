package crossrack

import "testing"

func TestReplicationFollowsTheRacksOfPeersAndNeverDecreases(t *testing.T) {
	racks, bytes := map[int32]string{}, map[int32]uint64{}
	c := NewCollector(Sources{
		Rack:      "a",
		RackOf:    func(node int32) (string, bool) { rack, has := racks[node]; return rack, has },
		PeerBytes: func() map[int32]uint64 { return bytes },
	})
	for _, step := range []struct {
		name   string
		change func()
		want   uint64
	}{
		{"is not registered", func() {}, 0},
		{"registers in another rack", func() { racks[2] = "b" }, 20},
		{"moves to this rack", func() { racks[2] = "a" }, 20},
		{"drops its rack", func() { racks[2] = "" }, 20},
		{"moves to a rack that differs in case", func() { racks[2] = "A" }, 30},
		{"is removed", func() { delete(racks, 2) }, 40},
	} {
		bytes[2] += 10
		if step.change(); c.replicationBytes() != step.want {
			t.Errorf("the peer %s: got %d bytes, want %d", step.name, c.replicationBytes(), step.want)
		}
	}
}
