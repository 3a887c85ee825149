//go:build linux

package mirror

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// BenchmarkFailBack counts the bytes between the sites from mirror reverse until the former source is current.
// It lacks a quarter as many records as the clusters share. After the failover, each of its partitions has
// taken one record that the other cluster lacks.
func BenchmarkFailBack(b *testing.B) {
	shared, lacking := *mib/2<<20/recordBytes, *mib/8<<20/recordBytes
	batches := kgo.ProducerBatchMaxBytes(int32(*batchKiB << 10))
	for _, command := range []string{"promote", "failover"} {
		east := start(b)
		west, line := startSource(b)
		east.create("orders")
		fill(b, east.client(batches), "orders", shared)
		west.follow(east.Address)
		west.awaitCurrent(int64(shared), "orders")
		if command == "failover" {
			west.run("mirror", command, "source", "--yes", "--as-is", "--no-fence")
			fill(b, east.client(), "orders", partitions)
		} else {
			west.run("mirror", command, "source", "--yes")
		}
		fill(b, west.client(batches), "orders", lacking)
		east.run("mirror", "reverse", "west", "--from", line.Address, "--yes")
		east.awaitCurrent(int64(shared+lacking), "orders")
		ratio := float64(line.Bytes()) / float64(lacking*recordBytes)
		east.run("mirror", "verify", "west")
		printGoal(fmt.Sprintf("bytes of a fail-back after %s / the %d MiB that it lacks", command, *mib/8),
			fmt.Sprintf("%.3f", ratio), "<= 1.1", ratio <= 1.1)
		east.end()
		west.end()
	}
}
