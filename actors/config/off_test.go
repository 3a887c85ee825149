package config

import "testing"

func TestOffMayHaveAnyCaseAndSpaces(t *testing.T) {
	c := Default()
	c.Bind.Kafka, c.Bind.Metrics = "OFF", " Off "
	if _, err := c.Complete(); err != nil || c.Bind.Kafka != Off || c.Bind.Metrics != Off {
		t.Errorf("got %q, %q and the error %v, want both listeners off", c.Bind.Kafka, c.Bind.Metrics, err)
	}
}
