package answers

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/request"
)

const (
	ruleSets = 10_000
	// decisionsFile has the SHA-256 of all scripts, and then a hexadecimal word for each rule set. Its bits are the
	// decisions, the first one highest, with 1 for allowed.
	decisionsFile = "testdata/decisions.txt"
)

func TestACLDecisionsAreThoseOfKafka(t *testing.T) {
	t.Parallel()
	var scripts strings.Builder
	sets := make([]ruleSet, ruleSets)
	for i := range sets {
		sets[i] = generateRuleSet(i)
		scripts.WriteString(sets[i].script())
	}
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(scripts.String())))
	if *record {
		recordDecisions(t, scripts.String(), digest)
	}
	text, err := os.ReadFile(decisionsFile)
	words := strings.Fields(string(text))
	if err != nil || len(words) != 1+ruleSets || words[0] != digest {
		t.Fatalf("%s is not about these rule sets (%v): run this test with -record", decisionsFile, err)
	}
	reasons := map[acl.Reason]int{}
	for i, set := range sets {
		if got := fmt.Sprintf("%04x", set.decide(t, reasons)); got != words[1+i] {
			t.Fatalf("rule set %d: got the decisions %s, Kafka has %s\n%s", i, got, words[1+i], set.script())
		}
	}
	t.Log(reasons)
	for _, reason := range []acl.Reason{acl.SuperUser, acl.DenyRule, acl.AllowRule, acl.OpenUnruled, acl.NoRule} {
		if reasons[reason] < ruleSets/10 {
			t.Errorf("only %d requests are decided by %s", reasons[reason], reason)
		}
	}
}

// decide asks as the handlers of requests do, and counts the reasons.
func (s ruleSet) decide(t *testing.T, reasons map[acl.Reason]int) (decisions uint16) {
	client := request.Client{Principal: "User:ann", Groups: acl.NewGroups("claimed")}
	members := []acl.Member{{Group: "stored", Principal: client.Principal}, {Group: "other", Principal: "User:bob"}}
	current := image.New()
	for _, command := range []*metadatapb.Command{
		{Kind: &metadatapb.Command_AlterAcls{AlterAcls: &metadatapb.AlterAcls{Add: image.ACLProto(s.acls)}}},
		{Kind: &metadatapb.Command_AlterMembers{AlterMembers: image.MemberChangeProto(acl.MemberChange{Add: members})}},
	} {
		next, event := current.Apply(command)
		if rejected, is := event.(image.Rejected); is {
			t.Fatal(rejected.Err)
		}
		current = next
	}
	env := &request.Env{Image: func() *image.Image { return current }, Settings: request.Settings{Access: s.access}}
	for _, r := range s.requests {
		client.Host = r.host
		for _, allowed := range []bool{env.May(client, r.operation, r.on), env.MaySome(client, r.operation, r.on.Type)} {
			if decisions <<= 1; allowed {
				decisions |= 1
			}
		}
		q := acl.Question{Principal: client.Principal, Groups: client.Groups, Host: r.host, Operation: r.operation}
		explained := s.access.Decide(current.ACLs(), q, r.on)
		if reasons[explained.Reason]++; explained.Allowed != env.May(client, r.operation, r.on) {
			t.Errorf("%+v: the explanation %+v differs from what is enforced", r, explained)
		}
	}
	return decisions
}

// recordDecisions has Kafka's StandardAuthorizer decide, and writes decisionsFile.
func recordDecisions(t *testing.T, scripts, digest string) {
	jars, err := classpath()
	if err != nil {
		t.Fatal(err)
	}
	output := filepath.Join(t.TempDir(), "decisions")
	java := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", jars, "testdata/Decisions.java", output)
	java.Stdin = strings.NewReader(scripts)
	if text, err := java.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	bits, err := os.ReadFile(output)
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for ofSet := range slices.Chunk(bits, 2*requestsPerSet) {
		word, err := strconv.ParseUint(string(ofSet), 2, 16)
		if err != nil {
			t.Fatal(err)
		}
		words = append(words, fmt.Sprintf("%04x", word))
	}
	text := digest + "\n"
	for line := range slices.Chunk(words, 25) {
		text += strings.Join(line, " ") + "\n"
	}
	if err := os.WriteFile(decisionsFile, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}
