package storage

import "testing"

func TestASmallDiskKeepsHalfForRecords(t *testing.T) {
	defaults := Config{ReserveBytes: 256 << 20, WALFileBytes: 64 << 20, CheckpointBytes: 256 << 20}
	for _, total := range []int64{100 << 20, 500e6, 1 << 30, 2 << 30, 1 << 40} {
		c := defaults.fit(total, total)
		if taken := c.ReserveBytes + 4*c.WALFileBytes + c.CheckpointBytes; taken > total/2 {
			t.Errorf("%d bytes of %d are taken before the first record: %+v", taken, total, c)
		}
		changed := c.ReserveBytes != defaults.ReserveBytes || c.WALFileBytes != defaults.WALFileBytes ||
			c.CheckpointBytes != defaults.CheckpointBytes
		if changed != (total < 2<<30) {
			t.Errorf("a disk of %d bytes gives %+v", total, c)
		}
	}
	if c := (Config{}).fit(500e6, 500e6); c.ReserveBytes != 0 {
		t.Errorf("a reserve of %d bytes, want none where none is asked for", c.ReserveBytes)
	}
	if c := defaults.fit(1<<40, 500e6); c.ReserveBytes != defaults.ReserveBytes ||
		c.WALFileBytes == defaults.WALFileBytes {
		t.Errorf("a small disk for the log alone gives %+v, want a smaller log", c)
	}
}
