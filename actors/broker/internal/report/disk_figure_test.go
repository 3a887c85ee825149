package report

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAHungDiskDelaysOneReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, begun := make(chan int, 1), time.Now()
		defer close(disk)
		disk <- 4
		figure := FromDisk(func() int { return <-disk })
		if got := [3]int{figure(), figure(), figure()}; got != [3]int{4, 4, 4} || time.Since(begun) != diskWait {
			t.Errorf("got %v after %v", got, time.Since(begun))
		}
	})
}
