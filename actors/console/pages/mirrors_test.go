package pages_test

import (
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// follow gives the cluster the mirror east, and returns its source.
func (c *cluster) follow() (stage.Standby, *testcluster.Node) {
	c.t.Helper()
	b := c.browse(1)
	standby := stage.Standby{Cluster: c.Cluster, Admin: c.admin, HTTP: b.Client, Console: b.base, Logins: c.logins}
	source, err := standby.Follow(c.ctx)
	c.t.Cleanup(func() { c.must(source.Kill()) })
	c.must(err)
	return standby, source
}

var element = regexp.MustCompile(`<[^>]*>`)

// text returns a page with single blanks in place of its markup.
func (b *browser) text(path string) string {
	b.t.Helper()
	_, page := b.get(path)
	return html.UnescapeString(strings.Join(strings.Fields(element.ReplaceAllString(page, " ")), " "))
}

// awaitText waits until the text of a page has matched each pattern.
func (c *cluster) awaitText(b *browser, path string, patterns ...string) {
	c.t.Helper()
	for _, pattern := range patterns {
		for wanted := regexp.MustCompile(pattern); ; time.Sleep(500 * time.Millisecond) {
			text := b.text(path)
			if wanted.MatchString(text) {
				break
			}
			if deadline, _ := c.ctx.Deadline(); time.Until(deadline) < 5*time.Second {
				c.t.Fatalf("%s: got %s, want %s", path, text, pattern)
			}
		}
	}
}

func TestMirrorPagesFollowAMirrorUntilItsFailover(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(2)
		c.awaitText(b, "/mirrors", "no mirror.* mirror add NAME --from")
		standby, source := c.follow()
		c.awaitText(b, "/mirrors", `east east:9092 2 current 0 \d`)
		c.awaitText(b, "/mirrors/east", `clicks 3 current 0 \d\S* views 3 current`, `groups \d`,
			"schemas – not copied", "own values for the quota of .*"+regexp.QuoteMeta(stage.Markup))
		c.awaitText(b, "/mirrors/east?q=view", "Note views 3", "1 of 2 found")
		c.awaitText(b, "/mirrors/east/clicks", ` 1 current 0 \S+ [123] 7 – 2 current`)
		for path, want := range map[string]int{
			"/mirrors/east": http.StatusOK, "/mirrors/%3Cimg%3E": http.StatusNotFound,
			"/mirrors/east/%3Cimg%3E": http.StatusNotFound,
		} {
			if status, text := b.get(path); status != want || strings.Contains(text, "<img") {
				t.Errorf("%s: got %d %s, want %d and no image", path, status, text, want)
			}
		}

		c.must(source.Kill())
		c.awaitText(b, "/mirrors", "Mirror east is behind with", "2 behind 0 [3-5]\\ds")
		c.awaitText(b, "/mirrors/east", "Mirror east cannot copy", `groups \S+ .*east:9092`)
		c.must(standby.FailOver(c.ctx, "clicks"))
		c.awaitText(b, "/mirrors/east?sort=state", "Note views 3 behind .* clicks 3 promoted – –")
		c.awaitText(b, "/mirrors/east/clicks", " 1 promoted – – [123] 7 7 ")
		c.must(standby.FailOver(c.ctx))
		c.awaitText(b, "/mirrors/east", "State promoted", "The mirror has ended")
	})
}

// The new copy has empty partitions, which the source's fetch sessions still know from the deleted one.
func TestAMirrorIsCurrentOnlyWhenADeletedCopyIsBack(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(2)
		c.follow()
		c.awaitText(b, "/mirrors", "east:9092 2 current")
		_, err := c.admin.DeleteTopic(c.ctx, "clicks")
		c.must(err)
		if text := b.text("/mirrors"); strings.Contains(text, "east:9092 1 current") {
			t.Errorf("without the topic clicks: got %s", text)
		}
		c.awaitText(b, "/mirrors", "east:9092 2 current")
	})
}

func TestMirrorPagesTakeDescribeOnTheCluster(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.follow()
		c.awaitText(c.browse(1).as(stage.Admin, stage.Password), "/mirrors", "east:9092 2 current")
		b := c.looker(2, "bob")
		check := func(want int) {
			for _, path := range []string{"/mirrors", "/mirrors/east", "/mirrors/east/clicks"} {
				status, text := b.get(path)
				if status != want || strings.Contains(text, "State") != (want == http.StatusOK) {
					t.Errorf("%s: got %d %s, want %d", path, status, text, want)
				}
			}
		}
		check(http.StatusForbidden)
		created, err := c.admin.CreateACLs(c.ctx, kadm.NewACLs().Allow("User:bob").AllowHosts("*").Clusters().
			ResourcePatternType(kmsg.ACLResourcePatternTypeLiteral).Operations(kmsg.ACLOperationDescribe))
		c.must(err)
		c.must(created[0].Err)
		check(http.StatusOK)
	})
}
