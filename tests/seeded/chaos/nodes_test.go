package chaos

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/storage/vfs"
)

// change sends one of the commands that change a cluster to a node.
func (w *world) change(through *node, what string, request any) (changed admin.Changed, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return changed, err
	}
	client := w.httpClient()
	defer client.CloseIdleConnections()
	url := fmt.Sprintf("http://%s/admin/%s", through.Config.Bind.Metrics, what)
	post, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return changed, err
	}
	post.Header.Set("Content-Type", "application/json")
	post.Header.Set(admin.APIKeyHeader, adminKey)
	response, err := client.Do(post)
	if err != nil {
		return changed, err
	}
	defer func() { _ = response.Body.Close() }() // it was read
	if err := json.NewDecoder(response.Body).Decode(&changed); err != nil {
		return changed, err
	}
	if !changed.Success && !changed.UnderWay {
		return changed, fmt.Errorf("%s: %s", response.Status, changed.Message)
	}
	return changed, nil
}

// retryChange repeats a command until it has been carried out, as people do. Meanwhile parts of the nodes
// crash that it goes through.
func (c *campaign) retryChange(through []*node, what string, request any) {
	w := c.world
	parts := []string{"broker/metadata", "broker/partitions", "broker/raft", "broker/brokers"}
	again := time.NewTicker(100 * time.Millisecond)
	defer again.Stop()
	lastMessage := ""
	for begun, turn := time.Now(), 0; ; turn++ {
		n := through[rand.IntN(len(through))]
		changed, err := w.change(n, what, request)
		if told := fmt.Sprint(changed.Message, err); told != lastMessage {
			w.t.Logf("%s %+v through node %d after %v: %s", what, request, n.id, time.Since(begun).Round(time.Millisecond), told)
			lastMessage = told
		}
		if err == nil && !changed.UnderWay {
			return
		}
		if time.Since(begun) > 2*stepTimeout {
			w.t.Fatalf("%s %+v is not done after %v: %+v, %v\n%s", what, request, 2*stepTimeout, changed, err, c.diagnostics())
		}
		if turn == 1 {
			n.crash(parts[rand.IntN(len(parts))])
		}
		<-again.C
	}
}

// TestNodesComeAndGoWhileClientsWrite adds a node to a cluster of three and takes another one out, again and again,
// until each has been replaced.
func TestNodesComeAndGoWhileClientsWrite(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorldOf(t, 4)
		members, spare := slices.Clone(w.nodes[:3]), w.nodes[3]
		for _, n := range members {
			n.Config.Peers = n.Config.Peers[:3]
		}
		w.found(members)
		c := newCampaignOn(w, rand.New(rand.NewPCG(seedOf(t), 0)), newTable(3, 0))
		for round := range 4 {
			join := admin.AddNode{ID: spare.id, Kafka: spare.Config.Bind.Kafka, Raft: spare.Config.Bind.Raft}
			c.retryChange(members, "add-node", join)
			spare.start()
			place := c.random.IntN(len(members))
			leaving := members[place]
			members[place] = spare
			c.retryChange(members, "remove-node", admin.RemoveNode{ID: leaving.id})
			c.retryChange(members, "remove-node", admin.RemoveNode{ID: leaving.id}) // as if the answer had been lost
			await(t, leaving.Failed(), fmt.Sprintf("node %d stops, which was taken out", leaving.id))
			leaving.stop()
			leaving.Disk, spare = vfs.NewMem(), leaving
			c.prober.Close() // it never tries again, and would go on to ask the node that is gone
			c.prober = c.newProber()
			c.awaitService(fmt.Sprintf("in round %d, without node %d", round+1, leaving.id))
		}
		c.checkHistory()
	})
}
