package pages_test

import (
	"context"
	"encoding/json"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestEachReasonOfAStuckGroupIsNamed brings about each reason with a client, and finds it in the text and the JSON of
// the commands and on the pages. Healthy groups get none at any time.
func TestEachReasonOfAStuckGroupIsNamed(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		ctx, cancel := context.WithCancel(t.Context())
		run, err := stage.StartStuckGroups(ctx, c.Cluster)
		if err != nil {
			cancel()
			t.Fatal(err)
		}
		defer run.Wait()
		defer cancel()
		var listed []groups.Summary
		for range 15 {
			time.Sleep(3100 * time.Millisecond)
			c.must(json.Unmarshal([]byte(run.Group("list", "--json")), &listed))
			for _, g := range listed {
				if wanted := caseOf(g.Name); wanted.Reasons == nil && g.Stuck() != "" {
					t.Fatalf("a healthy group is stuck (%s): %s", g.Stuck(), run.Group("show", g.Name))
				}
			}
		}
		b := c.browse(1).as(stage.Admin, stage.Password)
		_, list := b.get("/groups")
		for _, wanted := range stage.GroupCases {
			if wanted.Group != stage.Leaderless {
				checkReasons(t, run, b, wanted)
				_, row, _ := strings.Cut(list, "<bdi>"+wanted.Group+"</bdi>")
				if row, _, _ = strings.Cut(row, "</tr>"); strings.Contains(row, "state bad") != (wanted.Reasons != nil) {
					t.Errorf("group %s has the row %s", wanted.Group, row)
				}
			}
		}
		checkEvidenceNeedsPermission(t, c)
		checkDeniedGroupThatWasNeverCreated(t, c, run, b)
		c.kill(3)
		time.Sleep(15 * time.Second)
		checkReasons(t, run, b, caseOf(stage.Leaderless))
	})
}

func caseOf(group string) stage.GroupCase {
	return stage.GroupCases[slices.IndexFunc(stage.GroupCases, func(c stage.GroupCase) bool { return c.Group == group })]
}

var reasonAttribute = regexp.MustCompile(`data-reason="([^"]+)"`)

func checkReasons(t *testing.T, run *stage.StuckGroups, b *browser, wanted stage.GroupCase) {
	t.Helper()
	var shown []groups.Group
	if printed := run.Group("show", wanted.Group, "--json"); json.Unmarshal([]byte(printed), &shown) != nil {
		t.Fatalf("group %s: got %s", wanted.Group, printed)
	}
	text := run.Group("show", wanted.Group)
	t.Log(text)
	if strings.Contains(text, "\nStuck: ") != (wanted.Reasons != nil) {
		t.Errorf("group %s has the reasons %q, and group show prints %s", wanted.Group, wanted.Reasons, text)
	}
	row := run.Group("list", wanted.Group)
	for _, kind := range wanted.Reasons {
		if !strings.Contains(row, kind) {
			t.Errorf("group list lacks %q: %s", kind, row)
		}
	}
	_, page := b.get("/groups/" + wanted.Group)
	var inJSON, onPage []string
	for _, reason := range shown[0].Reasons {
		inJSON = append(inJSON, reason.Kind.String())
	}
	for _, match := range reasonAttribute.FindAllStringSubmatch(page, -1) {
		onPage = append(onPage, match[1])
	}
	for _, got := range [][]string{inJSON, onPage} {
		if slices.Contains(wanted.Reasons, "rebalances") { // They are often empty.
			got = slices.DeleteFunc(got, func(kind string) bool { return kind == "no members" })
		}
		if !slices.Equal(got, wanted.Reasons) {
			t.Errorf("group %s: got the reasons %q, want %q", wanted.Group, got, wanted.Reasons)
		}
	}
	for _, want := range wanted.Texts {
		if !strings.Contains(text, want) || !strings.Contains(html.UnescapeString(page), want) {
			t.Errorf("group %s: the command or the page lacks %q", wanted.Group, want)
		}
	}
	if len(shown[0].Unchecked) > 0 {
		t.Errorf("group %s: got %q", wanted.Group, shown[0].Unchecked)
	}
}

// checkEvidenceNeedsPermission asks as bob, who may describe only the groups and topics denied-*.
func checkEvidenceNeedsPermission(t *testing.T, c *cluster) {
	bob := c.Client(t, kgo.SASL(plain.Auth{User: "bob", Pass: stage.Password}.AsMechanism()))
	denials := 0
	for node := range 3 {
		for _, histories := range []bool{true, false} {
			request := kmsg.NewPtrDescribeGroupsRequest()
			evidence.Attach(&request.UnknownTags, &evidence.Query{
				Groups: []string{"healthy", "denied-group"}, Histories: histories, Topics: []string{"healthy"},
				AllDenials: true,
				Clients:    []evidence.Client{{ID: "healthy-app"}, {ID: "throttled-app"}},
			})
			response, err := request.RequestWith(t.Context(), bob.Broker(node+1))
			c.must(err)
			report, err := evidence.FindReport(&response.UnknownTags)
			c.must(err)
			if denials += len(report.Denials); report.Histories["healthy"] != nil || len(report.Fetches) > 0 ||
				slices.ContainsFunc(report.Denials, func(d evidence.Denial) bool { return d.Principal != "" || d.Group == "" }) ||
				slices.ContainsFunc(report.Throttles, func(q evidence.Throttle) bool { return q.Limit != 0 || q.Host != "" }) {
				t.Errorf("node %d tells too much: %+v", node+1, report)
			}
		}
	}
	if denials == 0 {
		t.Error("no node reports the denial on a group that the user may describe")
	}
}

func checkDeniedGroupThatWasNeverCreated(t *testing.T, c *cluster, run *stage.StuckGroups, b *browser) {
	c.Client(t, kgo.SASL(plain.Auth{User: "bob", Pass: stage.Password}.AsMechanism()),
		kgo.ConsumerGroup("unborn"), kgo.ConsumeTopics("denied-group"))
	time.Sleep(time.Second)
	const want = "no group unborn. The ACLs deny DESCRIBE on group unborn to User:bob"
	status, page := b.get("/groups/unborn")
	if text := run.Group("show", "unborn"); !strings.Contains(text, want) || !strings.Contains(page, want) ||
		status != http.StatusNotFound {
		t.Errorf("got %s and the page %d %s", text, status, page)
	}

	c.Client(t, kgo.SASL(plain.Auth{User: "bob", Pass: stage.Password}.AsMechanism()),
		kgo.ConsumerGroup("denied-unborn"), kgo.ConsumeTopics("healthy"))
	time.Sleep(100 * time.Millisecond)
	const hint = "denied its topics does not join its group, and this may be one: The ACLs deny"
	if text := run.Group("show", "denied-unborn"); !strings.Contains(text, hint) {
		t.Errorf("got %s", text)
	}
}
