package docs

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/tests/harness/page"
)

// fixedLimits maps the rows of the page of limits that have no setting to their constants, as "FILE NAME UNIT".
var fixedLimits = map[string]string{
	"a record batch, whatever the topic allows":       "actors/config/overlapping_limits.go LargestBatch size",
	"the records of a batch after decompression":      "protocol/batch/stream.go MaxDecompressedBytes size",
	"the memory to read one batch or record":          "protocol/batch/memory.go maxBudget size",
	"idempotent producers that a partition remembers": "storage/partitionlog/config.go defaultMaxProducers number",

	"a request before the SASL login":                "actors/frontend/conn/sasl_authenticator.go maxLoginBytes size",
	"elements of one array in a request":             "protocol/walker.go MaxArrayElements number",
	"memory for the decoded structures of a request": "protocol/walker.go MaxDecodedBytes size",
	"partitions in a fetch":                          "actors/request/fetch/pending_fetch.go maxPartitions number",
	"the wait of a fetch for records":                "actors/request/fetch/pending_fetch.go maxWaitLimit duration",
	"connections to the HTTP listener":               "actors/ops/admin/server.go maxConnections number",

	"characters of a topic name":    "actors/metadata/image/names.go maxTopicName number",
	"the value of a config":         "actors/metadata/image/kafkaconfig/rules.go MaxValueBytes size",
	"voters of the metadata quorum": "actors/metadata/placement/voters.go maxVoters number",
	"entries of `[[peers]]`":        "actors/config/peers.go maxPeers number",
	"listeners of a node":           "actors/config/listeners.go maxListeners number",
	"pods of the Helm chart":        "actors/metadata/discovery/scale.go MaxPods number",

	"partitions that one request gives a topic":      controller + "planner.go MaxPartitions number",
	"topics, ACLs or users that one request changes": controller + "planner.go MaxPartitions number",
	"topics that one Metadata request creates":       apis + "topics/03_metadata.go maxAutoCreate number",

	"topics with traffic metrics of their own on a node":        "actors/partition/metrics.go maxTopicSeries number",
	"pairs of a group and a partition in the metrics of a node": "actors/ops/exporter/groups.go maxOffsets number",
	"idle groups with charts in the console, on a node":         "actors/ops/exporter/sample.go maxIdle number",
	"share groups that read a partition":                        "actors/partition/shares/tail.go maxGroups number",
	"transactional ids in a partition of `__transaction_state`": "actors/broker/coordinators.go " +
		"maxTransactionalIDs number",

	"ACLs":                          controller + "acls.go MaxACLs number",
	"memberships of users in roles": controller + "acl_members.go MaxMembers number",
	"SCRAM credentials":             controller + "credentials.go MaxCredentials number",
	"delegation tokens":             controller + "tokens.go MaxTokens number",
	"an OAuth token":                "actors/login/sasl_oauthbearer.go maxBearerBytes size",
	"token issuers":                 "actors/config/oauth.go maxIssuers number",

	"users, client ids and addresses with a quota": controller + "quotas.go MaxQuotas number",

	"iterations of a SCRAM credential":   "actors/metadata/image/users/credential.go MaxIterations number",
	"the lifetime of a delegation token": apis + "security/38_create_delegation_token.go maxTokenLifetime duration",

	"the references, metadata and rules of a schema": "actors/registry/catalog/proposal.go maxAnnotationBytes size",
	"the name of a subject":                          "actors/registry/catalog/subject.go maxSubjectBytes size",
	"a key or value under `payload` validation":      "actors/registry/validation/record.go maxPayloadBytes size",
}

const (
	controller = "actors/metadata/controller/"
	apis       = "actors/request/api/internal/"
)

// The page of limits is written by hand, except for the column of values, which comes from the code.
func TestTheValuesOfLimitsAreThoseOfTheCode(t *testing.T) {
	const name = "docs/reference/limits.md"
	_, part, _ := strings.Cut(read(t, name), "<!-- limits -->\n")
	part, _, _ = strings.Cut(part, "<!-- /limits -->\n")
	var b strings.Builder
	fixed := 0
	for line := range strings.Lines(part) {
		if cells := strings.Split(line, "|"); len(cells) == 6 && cells[1] != " limit " && cells[1] != " --- " {
			limit, setting := strings.TrimSpace(cells[1]), strings.TrimSpace(cells[4])
			if setting == "" {
				cells[2] = " " + fixedLimit(t, limit) + " "
				fixed++
			} else {
				cells[2] = " " + defaultOf(t, setting) + " "
			}
			line = strings.Join(cells, "|")
		}
		b.WriteString(line)
	}
	if fixed != len(fixedLimits) {
		t.Errorf("%s has %d limits without a setting, want the %d of fixedLimits", name, fixed, len(fixedLimits))
	}
	page.Compare(t, root+name, "limits", b.String())
}

// timeUnits turns the durations in the expression of a constant into nanoseconds.
var timeUnits = strings.NewReplacer("time.Minute", "60e9", "time.Hour", "3600e9")

// fixedLimit reads a constant from its source file, because most of them are not exported.
func fixedLimit(t *testing.T, limit string) string {
	t.Helper()
	source := strings.Fields(fixedLimits[limit])
	if len(source) != 3 {
		t.Fatalf("the limit %q has neither a setting nor a constant in fixedLimits", limit)
	}
	file, err := parser.ParseFile(token.NewFileSet(), root+source[0], nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		if spec, is := node.(*ast.ValueSpec); is && spec.Names[0].Name == source[1] && len(spec.Values) == 1 {
			expression := timeUnits.Replace(types.ExprString(spec.Values[0]))
			result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, expression)
			if err != nil {
				t.Fatalf("%s of %s: %v", source[1], source[0], err)
			}
			value, _ := constant.Int64Val(constant.ToInt(result.Value))
			return quantity(value, source[2])
		}
	}
	t.Fatalf("%s has no constant %s", source[0], source[1])
	return ""
}

var configTables = map[string]*kafkaconfig.Table{
	"topic config ": kafkaconfig.Topic, "broker config ": kafkaconfig.Broker, "group config ": kafkaconfig.Group,
}

// defaultOf returns the default of the setting or the Kafka config that a cell names.
func defaultOf(t *testing.T, cell string) string {
	t.Helper()
	kind, name, _ := strings.Cut(strings.TrimSuffix(cell, "`"), "`")
	var text, unit string
	if table := configTables[kind]; table != nil && table.Lookup(name) != nil {
		text, unit = table.Lookup(name).Default, "number"
		if strings.HasSuffix(name, ".ms") {
			text, unit = text+"ms", "duration"
		} else if strings.HasSuffix(name, ".bytes") {
			unit = "size"
		}
	} else {
		row := regexp.MustCompile("(?m)^\\| `" + regexp.QuoteMeta(name) + "` \\| \\w+ \\| (\\w+) \\| `(\\w+)` \\|")
		match := row.FindStringSubmatch(config.Reference())
		if match == nil {
			t.Fatalf("%s does not exist, or has no default", cell)
		}
		text, unit = match[2], match[1]
	}
	if unit == "duration" {
		duration, err := config.ParseDuration(text)
		if err != nil {
			t.Fatal(err)
		}
		return quantity(int64(duration), unit)
	}
	size, err := config.ParseSize(text) // It also takes a plain number.
	if err != nil {
		t.Fatal(err)
	}
	return quantity(int64(size), unit)
}

type multiple struct {
	factor int64
	name   string
}

var multiples = map[string][]multiple{
	"size": {{1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}, {1, "bytes"}},
	"duration": {
		{int64(24 * time.Hour), "d"}, {int64(time.Hour), "h"}, {int64(time.Minute), "min"}, {int64(time.Second), "s"},
	},
}

// quantity writes a value with the largest multiple of its unit that divides it.
func quantity(value int64, unit string) string {
	for _, m := range multiples[unit] {
		if value%m.factor == 0 {
			return withCommas(value/m.factor) + " " + m.name
		}
	}
	if value == math.MaxInt32 {
		return "no limit"
	}
	return withCommas(value)
}

func withCommas(value int64) string {
	if value < 1000 {
		return strconv.FormatInt(value, 10)
	}
	return fmt.Sprintf("%s,%03d", withCommas(value/1000), value%1000)
}
