package pages

import (
	"strings"
	"testing"
)

// TestShareACluster follows the page, and then runs the everyday commands as users who have no ACL.
func TestShareACluster(t *testing.T) {
	t.Parallel()
	o := newOperator(t)
	for name, m := range o.machines {
		if name != laptop {
			m.environ = append(m.environ, "CHRONIK_REGISTRY_BIND="+m.secured)
		}
	}
	o.followAll(o.steps("Start a secured cluster"))
	o.asAdmin("topic create invoices")
	o.followAll(read(strings.Split(o.open("share-a-cluster.md"), "\n")))

	o.prints(`chronik-server completion bash -- "chronik-server tenant show --ca cluster/certs/ca.pem te" te`, "teama")
	o.asAdmin("user set bob --new-password-file ann.password")
	o.run(laptop, `echo '"string"' > order.avsc`)
	prints := func(user, line, words string) {
		t.Helper()
		o.prints(strings.Replace(line, "$ ", "chronik-server ", 1)+" --ca cluster/certs/ca.pem --user "+user, words)
	}
	prints("ann", "$ tenant set teama --member bob", "bob added as member")
	for _, user := range []string{"bob", "ann"} {
		topic := "teama-" + user
		for _, one := range [][2]string{
			{"$ topic create " + topic, topic}, {"$ topic list", topic}, {"echo paid | $ write " + topic, "1 record written"},
			{"$ topic show " + topic, topic}, {"$ read " + topic, "paid"}, {"$ read " + topic + " --group " + topic, "paid"},
			{"$ group list", topic}, {"$ group show " + topic, topic}, {"$ tenant list", "teama"},
			{"$ schema add " + topic + "-value order.avsc", "version 1"}, {"$ schema list", topic + "-value"},
			{"$ schema show " + topic + "-value", "string"}, {"$ schema check " + topic + "-value order.avsc", topic},
			{"! $ topic create elsewhere", "AUTHORIZATION_FAILED"}, {"! $ read invoices", "AUTHORIZATION_FAILED"},
			{"! $ topic create teama-large --partitions 100", "of its 100 partitions"},
			{"! $ tenant set teama --partitions 1000", "may change only its members"},
		} {
			prints(user, one[0], one[1])
		}
	}
	prints("bob", "! $ topic delete teama-bob --yes", "AUTHORIZATION_FAILED")
	for _, one := range [][2]string{
		{"$ topic set teama-bob retention.ms=2d", "teama-bob"}, {"! $ topic set teama-bob retention.ms=8d", "allows retention.ms"},
		{"$ topic delete teama-bob --yes", "deleted"}, {"$ schema delete teama-bob-value --yes", "teama-bob-value"},
		{"$ queue create teama-jobs --group teama-workers", "keeps dead letters only up to retention.ms=604800000"},
		{"$ queue show", "teama-jobs"},
	} {
		prints("ann", one[0], one[1])
	}
}
