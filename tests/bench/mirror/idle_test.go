//go:build linux

package mirror

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/bench"
)

var (
	idleTopics = flag.Int("idle-topics", 100, "number of idle topics, with 100 partitions each")
	settleFor  = flag.Duration("settle-for", 20*time.Second, "time between the last record and the measurement")
	idleFor    = flag.Duration("idle-for", 30*time.Second, "length of the measurement; a mirror does nothing more rarely than every 30s")
)

// BenchmarkIdle compares three nodes with the same partitions, which have one record each: a source, its standby, and a
// node that knows of no mirror. All are measured in the same seconds.
func BenchmarkIdle(b *testing.B) {
	printLoad(b)
	source, line := startSource(b)
	standby, plain := start(b), start(b)
	var topics []string
	for i := range *idleTopics {
		topics = append(topics, fmt.Sprint("idle-", i))
	}
	for _, s := range []*server{source, plain} {
		s.create(topics...)
		producer := s.client()
		for _, topic := range topics {
			fill(b, producer, topic, partitions)
		}
		producer.Close()
	}
	standby.follow(line.Address, topics[0])
	standby.awaitCurrent(partitions, topics[0])
	few := line.Connections()
	standby.follow(line.Address)
	standby.awaitCurrent(int64(partitions*len(topics)), topics...)
	// The collector sets its target by the growth between its last two runs, which on an idle node are minutes apart.
	servers := []*server{plain, standby, source}
	for range 2 {
		for _, s := range servers {
			s.liveMiB()
		}
		time.Sleep(*settleFor / 2)
	}

	before, resident := make([]time.Duration, len(servers)), make([][]float64, len(servers))
	for i, s := range servers {
		before[i] = s.cpu()
	}
	began := time.Now()
	for ; time.Since(began) < *idleFor; time.Sleep(time.Second) {
		for i, s := range servers {
			resident[i] = append(resident[i], float64(must(bench.RSS(s.PID()))(b))/(1<<20))
		}
	}
	cores := make([]float64, len(servers))
	for i, s := range servers {
		cores[i] = 100 * (s.cpu() - before[i]).Seconds() / time.Since(began).Seconds()
	}
	fmt.Printf("%d idle partitions\n%-30s %-24s %-24s %s\n", partitions*len(topics), "", "% of a core", "resident MiB", "live MiB")
	for i, name := range []string{"without a mirror", "standby", "source"} {
		fmt.Printf("%-30s %-24s %-24s %.0f\n", name, bench.Digits(cores[i]), spread(resident[i]), servers[i].liveMiB())
	}
	many, memory := line.Connections(), bench.Median(resident[1])-bench.Median(resident[0])
	standby.run("mirror", "status", "--wait", "1m") // A mirror that has stopped would be cheap.
	printGoal(fmt.Sprintf("connections to the source, which are %d with %d partitions", few, partitions), fmt.Sprint(many),
		"no more", many <= few)
	printGoal("% of a core that the standby needs more", fmt.Sprintf("%.2f", cores[1]-cores[0]), "<= 1", cores[1]-cores[0] <= 1)
	printGoal("resident MiB that the standby needs more", fmt.Sprintf("%.1f", memory), "<= 50", memory <= 50)
}

// liveMiB collects the garbage of a server, and returns the size of its heap after that.
func (s *server) liveMiB() float64 {
	response := must(http.Get("http://" + s.HTTP + "/debug/pprof/heap?gc=1&debug=1"))(s.b)
	defer response.Body.Close()
	_, rest, _ := strings.Cut(string(must(io.ReadAll(response.Body))(s.b)), "# HeapAlloc = ")
	var bytes float64
	must(fmt.Sscan(rest, &bytes))(s.b)
	return bytes / (1 << 20)
}
