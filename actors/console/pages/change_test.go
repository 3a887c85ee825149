package pages_test

import (
	"errors"
	"html"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/tests/harness/commandline"
	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

var errDeclined = errors.New("declined")

// command runs a command line as the administrator, and returns all that it has written. An underscore at the end
// of a word or after a comma stands for a blank. answer, if it is not nil, plays a person at a terminal.
func (c *cluster) command(line string, answer func(question string) error) (string, error) {
	c.t.Helper()
	words := strings.Split(line, " ")
	for i, word := range words {
		if words[i] = strings.ReplaceAll(word, ",_", ", "); strings.HasSuffix(word, "_") {
			words[i] = strings.TrimSuffix(word, "_") + " "
		}
	}
	var out strings.Builder
	err := commandline.Run(session.World{
		Context: c.t.Context(), Stdin: strings.NewReader("a password\n"), Stdout: &out, Stderr: &out, Decide: answer,
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) {
			return c.newClient(append(more, kgo.RetryTimeout(30*time.Second))...), nil
		},
		Ask: func() (*nodeapi.Client, error) {
			return nodeapi.Over(asAdmin{c.browse(1).Transport}, 1), nil
		},
	}, words)
	if err != nil {
		out.WriteString(err.Error())
	}
	return out.String(), err
}

func (c *cluster) mustRun(lines ...string) {
	c.t.Helper()
	for _, line := range lines {
		if out, err := c.command(line, nil); err != nil {
			c.t.Fatalf("%s: %s", line, out)
		}
	}
}

type asAdmin struct{ http.RoundTripper }

func (a asAdmin) RoundTrip(r *http.Request) (*http.Response, error) {
	r.URL.Host, r.Host = consoleAddress(1), consoleAddress(1)
	r.SetBasicAuth(stage.Admin, stage.Password)
	return a.RoundTripper.RoundTrip(r)
}

type verdict string

const (
	refuses verdict = "refuses"
	asks    verdict = "asks"   // The command asks at a terminal, and the console shows the same question.
	passes  verdict = "passes" // The command does not ask, and the console needs no typed word.
)

// sameChange is one change as a command and as a form, with the words that both have to say.
type sameChange struct {
	line, page, path, form string
	verdict                verdict
	says                   string
}

var sameChanges = []sameChange{
	{"topic create new retention.ms=7", "topics", "/topics", "do=create&name=new&configs=retention.ms%3D7", asks, "older than 7 ms"},
	{"topic create __transaction_state -p 1", "topics", "/topics", "do=create&name=__transaction_state&partitions=1", refuses, "belongs to the coordinators"},
	{"topic set orders retention.ms=7", "topic", "/topics/orders", "do=set&key=retention.ms&value=7", asks, "loses its records"},
	{"topic set orders retention.ms=soon", "topic_configs", "/topics/orders/configs", "do=set&key=retention.ms&value=soon", refuses, "soon"},
	{"topic set orders -p 1", "topic", "/topics/orders", "do=partitions&partitions=1", refuses, "cannot become fewer"},
	{"topic set orders -p 4", "topic_configs", "/topics/orders/configs", "do=partitions&partitions=4", passes, "another partition"},
	{"topic delete orders", "topic", "/topics/orders", "do=delete", asks, "Delete topic orders?"},
	{"topic delete kept", "topic_configs", "/topics/kept/configs", "do=delete", refuses, "protected against deletion"},
	{"group seek billing --to start", "group", "/groups/billing", "do=move&to=start", asks, "Reset the offsets of group billing?"},
	{"group delete billing", "group", "/groups/billing", "do=delete", asks, "Delete group billing?"},
	{"transaction abort nothing", "transaction", "/transactions/show?id=nothing", "do=abort", refuses, "nothing"},

	{"acl deny dora read payments,_orders-eu", "accessuser", "/access/users/dora", "do=rule&may=not&what=read&on=payments,+orders-eu", refuses, "is not one name"},
	{"acl allow dora read pay/ments", "accessuser", "/access/users/dora", "do=rule&what=read&on=pay/ments", refuses, "can have the name"},
	{"acl allow dora read orders", "accessuser", "/access/users/dora", "do=rule&what=read&on=orders", passes, "needs the permission to read with that group"},
	{"acl allow doar write orders", "accessuser", "/access/users/doar", "do=rule&what=write&on=orders", passes, `no user "doar" yet`},
	{"acl deny Group:opps read orders", "accessuser", "/access/users/Group:opps", "do=rule&may=not&what=read&on=orders", passes, "no members yet"},
	{"acl allow dora group a,b", "accessuser", "/access/users/dora", "do=rule&what=group&on=a,b", asks, "part of one name"},
	{
		"acl allow dora write orders --host 10.0.0.1,10.0.0.2", "accessuser", "/access/users/dora",
		"do=rule&what=write&on=orders&host=10.0.0.1,10.0.0.2", passes, "from 10.0.0.1 and 10.0.0.2",
	},
	{"acl deny dora group a,_b", "accessuser", "/access/users/dora", "do=rule&may=not&what=group&on=a,+b", asks, "part of one name"},
	{"acl allow * read orders", "accessuser", "/access/users/*", "do=rule&what=read&on=orders", asks, "have not logged in"},
	{"acl allow Group:guests read orders", "accessuser", "/access/users/Group:guests", "do=rule&what=read&on=orders", asks, "have not logged in"},
	{"acl allow dora admin", "accessuser", "/access/users/dora", "do=rule&what=admin", asks, "can change all ACLs"},
	{"acl remove dora write nothing", "accessuser", "/access/users/dora", "do=remove&rules=[]", refuses, "no such ACL"},
	{"role add ops dora", "access_roles", "/access/roles", "do=join&role=ops&users=dora", asks, "can change all ACLs"},
	{"role add ops ANONYMOUS", "accessuser", "/access/users/Group:ops", "do=join&users=ANONYMOUS", asks, "has not logged in"},
	{"role remove ops dora", "accessuser", "/access/users/dora", "do=leave&role=ops", refuses, "no stored member"},
	{"user set Group:ops", "access", "/access", "do=create&name=Group:ops&password=x&repeated=x", refuses, "role is no user"},
	{"user set *", "accessuser", "/access/users/*", "do=password&password=x&repeated=x", refuses, "is no user"},
	{"user delete " + stage.Admin, "accessuser", "/access/users/" + stage.Admin, "do=delete", asks, "You shut yourself out"},
	{"user delete nobody", "accessuser", "/access/users/nobody", "do=delete", refuses, `no user "nobody"`},
	{"quota set user=User:dora --write 1MB", "accessquotas", "/access/quotas", "do=set&user=User:dora&write=1MB", passes, "user dora: write"},
	{"quota set client=shop_ --write 1MB", "accessquotas", "/access/quotas", "do=set&client=shop+&write=1MB", passes, "client shop: write"},
	{"quota set user=Group:ops --write 1MB", "accessquotas", "/access/quotas", "do=set&user=Group:ops&write=1MB", refuses, "role is no user"},
	{"quota set user=dora --cpu 0", "accessquotas", "/access/quotas", "do=set&user=dora&cpu=0", refuses, "greater than 0"},
	{"quota set user=dora --cpu NaN", "accessquotas", "/access/quotas", "do=set&user=dora&cpu=NaN", refuses, "finite number"},
	{"quota delete user=User:dora", "accessquotas", "/access/quotas", "do=delete&user=User:dora", asks, "the quota for user dora?"},

	{"set access.acls false", "settings", "/settings", "do=set&key=access.acls&value=false", asks, "no ACL applies"},
	{"set log.retention_time 59m", "settings", "/settings", "do=set&key=log.retention_time&value=59m", asks, "soon deletes the stored records"},
	{"unset no.such", "settings", "/settings", "do=unset&key=no.such", refuses, "no.such"},
	{"cluster add-node 2 --raft two:5001", "nodes", "/nodes", "do=add&node=2&raft=two:5001", refuses, "is registered already"},
	{"cluster remove-node 3", "nodes", "/nodes", "do=remove&node=3", refuses, "not enough running brokers"},
	{"cluster remove-node 3 --force --within 1m", "nodes", "/nodes", "do=remove&node=3&lost=on", asks, "lost for good"},
	{"cluster remove-node 9 --cancel", "plan", "/plan", "do=cancel-removal&node=9", refuses, "not currently registered"},
	{"cluster maintenance on 9", "plan", "/plan", "do=maintenance-on&node=9", refuses, "not currently registered"},
	{"cluster maintenance off 9", "plan", "/plan", "do=maintenance-off&node=9", refuses, "not currently registered"},
	{"cluster rebalance", "nodes", "/nodes", "do=balance", passes, "alance"},
	{"cluster add-replicas", "nodes", "/nodes", "do=raise", passes, "replicas"},
	{"cluster automatic-moves off", "plan", "/plan", "do=automatic-off", passes, "moves"},
	{"cluster automatic-moves on", "plan", "/plan", "do=automatic-on", passes, "moves"},
}

// withNodeDown are changes while node 3 is down.
var withNodeDown = []sameChange{
	{"cluster maintenance on 1", "plan", "/plan", "do=maintenance-on&node=1", asks, "Node 1 should keep running: node 3 is down"},
	{"cluster maintenance on 2", "plan", "/plan", "do=maintenance-on&node=2", asks, "Node 2 should keep running: node 3 is down"},
	{"cluster remove-node 2 --fewer-replicas", "nodes", "/nodes", "do=remove&node=2&fewer=on", asks, "Node 2 should keep running"},
	{"cluster maintenance on 3", "plan", "/plan", "do=maintenance-on&node=3", passes, "maintenance"},
}

// withoutComparison has the forms that the table lacks, each with the reason.
var withoutComparison = map[string]string{
	"nodes acknowledge": "the form names the last report that its page has shown, and the command prints them first",
	"tree_actor fail":   "it injects a fault, and changes nothing that the cluster stores",
	"schema_add add":    "it needs a registry: see TestASchemaIsAddedAfterItsVerdict",
}

func TestEveryFormOfAChangeIsCompared(t *testing.T) {
	compared := map[string]bool{}
	for _, change := range sameChanges {
		form, _ := url.ParseQuery(change.form)
		compared[change.page+" "+form.Get("do")] = true
	}
	for _, form := range pages.ChangeForms() {
		if !compared[strings.Replace(form, "reconciler ", "plan ", 1)] && withoutComparison[form] == "" {
			t.Errorf("sameChanges has no case for the form %q", form)
		}
	}
}

func TestCommandAndConsoleGiveTheSameVerdict(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		c.mustRun("topic create orders -p 3", "topic create kept deletion.protection=true", "user set dora",
			"acl allow Group:ops admin --yes", "role add guests ANONYMOUS --yes")
		c.produce(&kgo.Record{Topic: "orders", Value: []byte("a")})
		c.mustRun("group seek billing --topic orders --to end --yes")
		time.Sleep(time.Second)
		b := c.browse(1).as(stage.Admin, stage.Password)
		for _, change := range sameChanges {
			c.compare(b, change)
		}
		c.kill(3)
		time.Sleep(20 * time.Second)
		for _, change := range withNodeDown {
			c.compare(b, change)
		}
	})
}

func (c *cluster) compare(b *browser, change sameChange) {
	status, page := b.send(b.request(http.MethodPost, change.path, change.form))
	page = html.UnescapeString(page)
	question := ""
	out, err := c.command(change.line, func(asked string) error { question = asked; return errDeclined })
	ofCommand := passes
	if errors.Is(err, errDeclined) {
		ofCommand = asks
	} else if err != nil {
		ofCommand = refuses
	}
	if ofCommand != change.verdict || !strings.Contains(out+question, change.says) {
		c.t.Errorf("%s: the command %s with %q, want that it %s with %q", change.line, ofCommand, out, change.verdict, change.says)
	}
	agrees := map[verdict]bool{
		refuses: status >= http.StatusBadRequest && status < http.StatusInternalServerError,
		asks:    status == http.StatusOK && strings.Contains(page, "<h2>"+question+"</h2>"),
		passes:  status == http.StatusOK && !strings.Contains(page, `name="word"`),
	}[change.verdict]
	reported := between(page, `<section class="card plan">`, "</section>") + strings.Join(strings.Split(page, `<p class="message `)[1:], "")
	if !agrees || !strings.Contains(reported, change.says) {
		c.t.Errorf("%s: the console answers %d %.600s, want that it %s with %q", change.line, status, reported, change.verdict, change.says)
	}
	if message := between(page, `<p class="message bad"`, "</p>"); strings.Contains(message, " --") {
		c.t.Errorf("%s: the console names a flag: %s", change.line, message)
	}
}

func TestAPlanIsNotAppliedToAnotherState(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(1).as(stage.Admin, stage.Password)
		for _, test := range []struct {
			before           []string
			line, path, form string
			word             string
			meanwhile        []string
		}{
			{[]string{"topic create t"}, "topic delete t", "/topics/t", "do=delete", "t", []string{"topic delete t --yes", "topic create t"}},
			{
				[]string{"topic set t retention.ms=7d"}, "topic set t retention.ms=7", "/topics/t", "do=set&key=retention.ms&value=7", "t",
				[]string{"topic set t retention.ms=1y"},
			},
			{
				[]string{"quota set user=ann --write 1MB"}, "quota delete user=ann", "/access/quotas", "do=delete&user=ann", "",
				[]string{"quota set user=ann --write 2MB"},
			},
			{
				[]string{"set groups.offsets_retention 9d --yes"}, "set groups.offsets_retention 1d", "/settings",
				"do=set&key=groups.offsets_retention&value=1d", "groups.offsets_retention", []string{"set groups.offsets_retention 1y"},
			},
		} {
			c.mustRun(test.before...)
			out, err := c.command(test.line, func(string) error { c.mustRun(test.meanwhile...); return nil })
			if !errors.Is(err, ops.ErrChanged) {
				t.Errorf("%s: got %q, want that the state has changed", test.line, out)
			}
			if test.before[0] != "topic create t" {
				c.mustRun(test.before[0] + map[bool]string{true: " --yes"}[strings.HasPrefix(test.line, "topic")])
			}
			_, question := b.send(b.request(http.MethodPost, test.path, test.form))
			c.mustRun(test.meanwhile...)
			again := html.UnescapeString(between(question, `name="again" value="`, `"`))
			if _, text := b.post(test.path, "again", again, "word", test.word); !strings.Contains(text, "Nothing was done") {
				t.Errorf("%s: got %s, want another question", test.form, text)
			}
		}
		_, err := c.command("topic delete t", func(string) error { c.produce(&kgo.Record{Topic: "t"}); return nil })
		if !errors.Is(err, ops.ErrChanged) {
			t.Errorf("an empty topic that gets records: got %v, want that the state has changed", err)
		}
		if out, err := c.command("topic delete t", func(string) error { c.produce(&kgo.Record{Topic: "t"}); return nil }); err != nil {
			t.Errorf("a topic under load: got %s, want that it is deleted", out)
		}
	})
}

func TestAChangeWithoutAQuorumHasAnUnknownOutcome(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		c.create("orders", 1)
		c.kill(2)
		c.kill(3)
		const unknown = "may or may not have been made"
		b := c.browse(1)
		for _, change := range []sameChange{
			{line: "quota set user=ann --write 1MB", path: "/access/quotas", form: "do=set&user=ann&write=1MB"},
			{line: "topic create new", path: "/topics", form: "do=create&name=new"},
			{line: "user set ann", path: "/access", form: "do=create&name=ann&password=x&repeated=x"},
			{line: "set topics.partitions 3", path: "/settings", form: "do=set&key=topics.partitions&value=3"},
			{line: "cluster add-node 7 --raft seven:5001", path: "/nodes", form: "do=add&node=7&raft=seven:5001"},
		} {
			if out, _ := c.command(change.line, nil); !strings.Contains(out, unknown) {
				t.Errorf("%s: got %q, want an unknown outcome", change.line, out)
			}
			if status, text := b.post(change.path, "again", change.form); !strings.Contains(text, unknown) || status < 500 {
				t.Errorf("%s: got %d %s, want an unknown outcome", change.form, status, between(text, "<main", "</main>"))
			}
		}
	})
}

func TestNamesAreStoredAsClientsHaveThem(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(1).as(stage.Admin, stage.Password)
		teller(t, b, "/access")("User bob was created", "do", "create", "name", " User:bob ", "password", "x", "repeated", "x")
		c.mustRun("user set User:eve", "acl allow bob_ read orders_", "role add pay_ User:eve_", "quota set user=* --read 1MB")
		for line, want := range map[string]string{
			"user list eve bob": "eve", "acl list bob --on orders": "topic orders", "role list pay --member eve": "eve",
			"quota list user": "every other user",
		} {
			if out, err := c.command(line, nil); err != nil || !strings.Contains(out, want) {
				t.Errorf("%s: got %q, want %q", line, out, want)
			}
		}
		// What another tool has stored under such a name can still be removed, and nothing else goes with it.
		_, err := c.admin.AlterUserSCRAMs(c.ctx, nil, []kadm.UpsertSCRAM{
			{User: "User:bob", Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "y"},
		})
		c.must(err)
		c.mustRun("user delete User:bob --yes", "user list bob")
	})
}

func TestThePageOfAUserKnowsSuperUsersAndTypos(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, true, func(o *broker.Options) { o.Config.Access.SuperUsers = "User:root" })
		b := c.browse(1).as(stage.Admin, stage.Password)
		for name, want := range map[string]string{"root": "may do everything", "rot": "There is no such user"} {
			if _, text := b.get("/access/users/" + name); !strings.Contains(text, want) || strings.Contains(text, "Nothing is allowed") {
				t.Errorf("%s: got %s, want %q", name, text, want)
			}
		}
	})
}

func TestClientsCannotCreateASystemTopicThatWouldNotWork(t *testing.T) {
	withoutLogins(t, func(t *testing.T, c *cluster) {
		if _, err := c.admin.CreateTopic(c.ctx, 1, 1, nil, "__consumer_offsets"); !errors.Is(err, kerr.PolicyViolation) {
			t.Errorf("got %v, want POLICY_VIOLATION", err)
		}
		c.mustRun("topic create __consumer_offsets deletion.protection=false -p 1")
	})
}
