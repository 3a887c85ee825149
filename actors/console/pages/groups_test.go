package pages_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestAGroupIsFoundAndShown: the list leads to each group, also to one whose name is full of markup, and that
// page says who reads what and how far behind it is.
func TestAGroupIsFoundAndShown(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("orders")
		for _, group := range []string{"billing", "search-index", stage.Hostile} {
			c.commit(group, "orders", 5)
		}
		b := c.browse(1)
		if _, text := b.get("/groups?q=INDEX"); !strings.Contains(text, "search-index") || strings.Contains(text, "billing") {
			t.Errorf("got %s, want search-index only", text)
		}
		_, text := b.get("/groups?q=img")
		link := regexp.MustCompile(`href="(/groups/[^"]+)"`).FindStringSubmatch(text)
		if link == nil {
			t.Fatalf("got %s, want a link to the hostile group", text)
		}
		if want := "/groups/" + url.PathEscape(stage.Hostile); html.UnescapeString(link[1]) != want {
			t.Errorf("got the link %s, want %s", link[1], want)
		}
		status, text := b.get(html.UnescapeString(link[1]))
		if status != http.StatusOK || !strings.Contains(text, "&lt;img src=x") || !strings.Contains(text, "Empty") {
			t.Errorf("got %d %s, want the hostile group", status, text)
		}
		for _, bad := range []string{"<img", "\u202e", "\x1b", "\x07"} {
			if strings.Contains(text, bad) {
				t.Errorf("the page has %q", bad)
			}
		}
		for _, missing := range []string{"nobody", "*", "bill*", "a%2Fb"} {
			if status, text := b.get("/groups/" + missing); status != http.StatusNotFound {
				t.Errorf("group %s: got %d %s, want that there is none", missing, status, text)
			}
		}
	})
}

// read has a client read a topic with a group until it has partitions.
func (c *cluster) read(group, topic string) *kgo.Client {
	c.t.Helper()
	client := c.newClient(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ClientID("reader of "+topic))
	if errs := client.PollFetches(c.ctx).Errors(); len(errs) > 0 {
		c.t.Fatalf("group %s gets nothing of %s: %v", group, topic, errs)
	}
	return client
}

// TestAGroupShowsItsMembers: who reads, from where, and which partitions.
func TestAGroupShowsItsMembers(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("payments")
		c.read("lamplighters", "payments")
		_, text := c.browse(3).get("/groups/lamplighters")
		for _, want := range []string{"reader of payments", "payments 0-2", "Stable"} {
			if !strings.Contains(text, want) {
				t.Errorf("got %s, want %q in it", text, want)
			}
		}
	})
}

// TestAShareGroupShowsWhoWorksOnWhat: members share partitions, so a partition names how many it has.
func TestAShareGroupShowsWhoWorksOnWhat(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.fill("payments")
		client := c.newClient(kgo.ClientID("stoker"))
		epochs := map[string]int32{}
		c.eventually("all members have partitions", func() bool { // of three partitions, each has two
			assigned := 0
			for _, member := range []string{"ann", "bob", "cid", "dan"} {
				r := kmsg.NewPtrShareGroupHeartbeatRequest()
				r.GroupID, r.MemberID, r.MemberEpoch, r.SubscribedTopicNames = "stokers", member, epochs[member], []string{"payments"}
				response, err := r.RequestWith(c.ctx, client)
				if err == nil && kerr.IsRetriable(kerr.ErrorForCode(response.ErrorCode)) {
					return false // The coordinator is still loading.
				}
				if err != nil || response.ErrorCode != 0 {
					t.Fatalf("got %+v, %v", response, err)
				}
				if epochs[member] = response.MemberEpoch; len(response.Assignment.TopicPartitions) > 0 {
					assigned++
				}
			}
			return assigned == 4
		})
		_, text := c.browse(3).get("/groups/stokers")
		for _, want := range []string{"share", "stoker", "ann", "payments", "2 members", "Stable"} {
			if !strings.Contains(text, want) {
				t.Errorf("got %s, want %q in it", text, want)
			}
		}
	})
}
