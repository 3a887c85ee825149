package conn

import (
	"testing"
	"time"
)

func TestEachLatencyFallsBetweenTheBoundsOfItsBucket(t *testing.T) {
	want := map[time.Duration]int{-time.Second: 0, time.Hour: LatencyBuckets - 1}
	for bucket := range LatencyBuckets {
		want[LatencyBound(bucket)], want[LatencyBound(bucket+1)-1] = bucket, bucket
	}
	for took, bucket := range want {
		if got := latencyBucket(took); got != bucket {
			t.Errorf("%v: got bucket %d, want %d", took, got, bucket)
		}
	}
}
