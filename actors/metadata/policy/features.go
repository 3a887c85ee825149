package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/storage/bucket"
)

// Feature is a part of a configuration that another node cannot inherit.
type Feature struct {
	Listener string `json:"listener,omitempty"` // in lower case, if Key is that of a Kafka listener
	Key      string `json:"key"`
	Value    string `json:"value"`
}

// The keys of the features of a Kafka listener.
const (
	keyProtocol     = "protocol"
	keyMechanism    = "sasl"
	keyCertificates = "tls.clients"
	keyUsers        = "users"
	keyNames        = "tls.names"
)

// The HTTP listeners, named by the prefix of their keys.
const (
	AdminPort    = "admin."
	RegistryPort = "registry."
)

// Directory is the prefix of the keys that decide who logs in through LDAP, and with which groups.
const Directory = "ldap."

// Kerberos is the prefix of the keys that decide which user a Kerberos principal is.
const Kerberos = "kerberos."

// The values of features that stay on the node.
const (
	someFile      = "FILE"
	someSecret    = "SECRET"
	someURL       = "URL"       // Each node may prefer the servers near it.
	someDirectory = "DIRECTORY" // Nodes may mount it at different paths. BucketAccess tells if it is the same.
)

// placeholders says in words what each of those values means.
var placeholders = map[string]string{
	someFile: "is set", someSecret: "is set", someDirectory: "names a directory", someURL: "is set",
}

// openListenerLine stands for the default listener, without TLS or a login.
const openListenerLine = "bind.kafka = 'HOST:PORT'"

// featureKeys lists the settings that are features unless they have their defaults. The value, if there is
// one, stands for a secret or a path.
var featureKeys = map[string]string{
	keyBucket: "", "remote.encryption": "", "remote.kms_key_id": "", keyAgeKeyFile: someFile,
	"access.token_secret": someSecret, "admin.api_key": someSecret,
	"admin.tls.cert": someFile, "admin.tls.clients": "", "admin.tls.names": "",
	"registry.tls.cert": someFile, "registry.tls.clients": "", "registry.tls.names": "",
	"ldap.url": someURL, "ldap.user_base": "", "ldap.user_dn": "", "ldap.user_attribute": "",
	"ldap.user_filter": "", "ldap.group_base": "", "ldap.group_filter": "",
	"kerberos.realm": "", "kerberos.principal_rules": "", "kerberos.share_names": "",
}

func settingFeatures(c *config.Config) (features []Feature) {
	for key, placeholder := range featureKeys {
		value := c.Get(key)
		switch {
		case value == defaults.Get(key):
			continue
		case key == keyBucket && bucket.SchemeOf(value) != "":
			value = strings.TrimRight(redact.URL(value), "/")
		case key == keyBucket:
			value = someDirectory
		}
		features = append(features, Feature{Key: key, Value: cmp.Or(placeholder, value)})
	}
	return features
}

func listenerFeatures(l config.Listener) []Feature {
	name := strings.ToLower(l.Name)
	features := []Feature{{name, keyProtocol, l.Protocol()}}
	for _, mechanism := range l.SASL {
		features = append(features, Feature{name, keyMechanism, mechanism})
	}
	if l.TLS.Clients == config.CertificatesRequired {
		features = append(features, Feature{name, keyCertificates, l.TLS.Clients})
	}
	if l.Users != "" {
		features = append(features, Feature{name, keyUsers, someSecret})
	}
	if l.TLS.Names != "" {
		features = append(features, Feature{name, keyNames, l.TLS.Names})
	}
	return features
}

func isBucket(f Feature) bool   { return f.Key == keyBucket }
func isListener(f Feature) bool { return f.Key == keyProtocol }

func sorted(features []Feature) []Feature {
	slices.SortFunc(features, func(a, b Feature) int {
		return cmp.Or(cmp.Compare(a.Listener, b.Listener), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value))
	})
	return slices.Compact(features)
}

// protection is what a Kafka listener asks of its clients.
type protection struct {
	tls    bool
	logins int // one for SASL, and one for client certificates
}

func protectionOf(features []Feature, listener string) (p protection) {
	for _, f := range features {
		if f.Listener != listener {
			continue
		}
		p.tls = p.tls || isListener(f) && strings.HasSuffix(f.Value, "SSL")
		if f.Key == keyCertificates || isListener(f) && strings.HasPrefix(f.Value, "SASL") {
			p.logins++
		}
	}
	return p
}

func (p protection) weakerThan(other protection) bool {
	return other.tls && !p.tls || p.logins < other.logins
}

// lacking returns the required features that a node does not have.
func (p *Policy) lacking(d Declaration) []Feature {
	return slices.DeleteFunc(slices.Clone(p.Required), func(f Feature) bool { return d.has(f) || d.isExempt(f) })
}

func (p *Policy) requiresListener(name string) bool {
	return slices.ContainsFunc(p.Required, func(f Feature) bool { return f.Listener == name })
}

// weakListeners returns the Kafka listeners of a node that protect less than the cluster's listener of the
// same name. A listener with another name is compared with each listener that the node lacks, unless the node
// has another one of the cluster that protects as much. The operator has then added it on purpose.
func (p *Policy) weakListeners(d Declaration) (names []string) {
	weaker := func(own, required Feature) bool {
		return protectionOf(d.Features, own.Listener).weakerThan(protectionOf(p.Required, required.Listener))
	}
	retired := func(lacked Feature) bool {
		return slices.ContainsFunc(p.Required, func(f Feature) bool {
			return isListener(f) && d.has(f) && !weaker(f, lacked)
		})
	}
	lacking := p.lacking(d)
	for _, own := range d.Features {
		if isListener(own) && slices.ContainsFunc(lacking, func(f Feature) bool {
			replaces := isListener(f) && !p.requiresListener(own.Listener) && !retired(f)
			return (replaces || f.Listener == own.Listener) && weaker(own, f)
		}) {
			names = append(names, own.Listener)
		}
	}
	return names
}

// missingLines returns the lines of TOML that a node lacks. Words in capitals stand for its own values.
func (p *Policy) missingLines(d Declaration) (lines []string) {
	for _, f := range p.lacking(d) {
		if f.Listener == "" {
			lines = append(lines, fmt.Sprintf("%s = '%s'", f.Key, f.Value))
		} else {
			lines = append(lines, p.listenerLine(f.Listener))
		}
	}
	return slices.Compact(lines)
}

func (p *Policy) listenerLine(name string) string {
	protection := protectionOf(p.Required, name)
	if name == config.DefaultListener && !protection.tls && protection.logins == 0 {
		return openListenerLine
	}
	var mechanisms []string
	tls := "cert = 'FILE', key = 'FILE'"
	for _, f := range p.Required {
		switch {
		case f.Listener != name:
		case f.Key == keyMechanism:
			mechanisms = append(mechanisms, f.Value)
		case f.Key == keyCertificates:
			tls += ", clients = 'required', ca = 'FILE'"
		case f.Key == keyNames:
			tls += ", names = " + strconv.Quote(f.Value)
		case strings.HasPrefix(f.Value, "SASL"):
			mechanisms = []string{} // The mechanisms follow in the order of the features, if they are known.
		}
	}
	line := fmt.Sprintf("listeners = [{ name = '%s', bind = 'HOST:PORT'", name)
	if protection.tls {
		line += ", tls = { " + tls + " }"
	}
	if mechanisms != nil {
		line += ", sasl = ['" + cmp.Or(strings.Join(mechanisms, "', '"), "MECHANISM") + "']"
	}
	if slices.Contains(p.Required, Feature{name, keyUsers, someSecret}) {
		line += ", users = 'SECRET'"
	}
	return line + " }]"
}

// shared returns the features that enough nodes have, of those that are not exempt from them.
func (p *Policy) shared(enough func(having, all int) bool) []Feature {
	having := map[Feature]int{}
	for _, d := range p.Nodes {
		for _, f := range d.Features {
			having[f]++
		}
	}
	var features []Feature
	for f, count := range having {
		protects := f.Listener != "" && f.Value != "PLAINTEXT"
		// An embedded node without any listener must not keep a protected listener from becoming required.
		counts := func(d Declaration) bool {
			return !d.isExempt(f) && (!protects || slices.ContainsFunc(d.Features, isListener))
		}
		if enough(count, p.count(counts)) {
			features = append(features, f)
		}
	}
	// The details of a listener count only together with the listener.
	return sorted(slices.DeleteFunc(slices.Clone(features), func(f Feature) bool {
		return f.Listener != "" && !slices.ContainsFunc(features, func(other Feature) bool {
			return other.Listener == f.Listener && isListener(other) && fits(f, other.Value)
		})
	}))
}

// fits reports whether a listener with a security protocol can have a feature.
func fits(f Feature, protocol string) bool {
	if f.Key == keyMechanism || f.Key == keyUsers {
		return strings.HasPrefix(protocol, "SASL")
	}
	return isListener(f) || strings.HasSuffix(protocol, "SSL")
}

// Admit returns an error with the lines that a node lacks if it is new to the cluster. A member stays, and is
// only excluded, because the quorums need it while its file is changed. So is a node that serves only the
// program that embeds it.
func (p *Policy) Admit(node int32, d Declaration) error {
	if !slices.ContainsFunc(d.Features, isListener) {
		d.Exempt = slices.Concat(d.Exempt, []string{keyProtocol, keyMechanism, keyUsers, keyCertificates, keyNames})
	}
	if p.Knows(node) {
		return nil
	}
	next := p.With(node, d)
	for _, key := range next.namedKeys() {
		if ruleOf(key).separator != "" && p.value(key) != "" && next.value(key) == "" {
			return fmt.Errorf("this node cannot join, because its %s has no entry in common with the cluster's, "+
				"so none would be left; copy the line from another node", key)
		}
	}
	if lines := p.missingLines(d); len(lines) > 0 {
		return fmt.Errorf("this node cannot join, because it lacks settings that the other nodes have; copy them "+
			"from another node, or add these lines above the tables of its file, with "+
			"its own addresses and files and the secrets of the cluster, and remove listeners that it "+
			"should not have:\n%s", strings.Join(lines, "\n"))
	}
	return nil
}

// OwnsBucket reports whether a node other than the given one has seen that the cluster owns its bucket.
func (p *Policy) OwnsBucket(except int32) bool {
	for id, d := range p.Nodes {
		if id != except && d.Bucket == BucketOwned {
			return true
		}
	}
	return false
}

const keyAgeKeyFile = "remote.age_key_file"

// AllEncrypt reports whether every node has a key file for the bucket, so that none writes plain objects.
func (s *State) AllEncrypt() bool {
	lacks := func(d Declaration) bool { return !d.has(Feature{Key: keyAgeKeyFile, Value: someFile}) }
	return s.IsStored() && s.Policy.count(lacks) == 0
}

// ReachesBucket reports whether some node has reached the bucket. Otherwise a new node is no worse than they.
func (p *Policy) ReachesBucket() bool {
	return p.count(func(d Declaration) bool { return d.Bucket == BucketOwned || d.Bucket == BucketUnowned }) > 0
}

// BucketIsDoubted reports whether some node has not reached the bucket since its start.
func (p *Policy) BucketIsDoubted() bool {
	return p.count(func(d Declaration) bool { return d.Bucket == BucketFailing }) > 0
}

// isOutage reports whether the bucket itself fails, and not the settings of some nodes: at least half of the
// nodes that have reached it no longer do. Not all have to say so, since a node that is down says nothing.
func (p *Policy) isOutage() bool {
	reached := p.count(func(d Declaration) bool { return d.Bucket != BucketFailing })
	return 2*p.count(func(d Declaration) bool { return d.Outage }) >= reached
}

// excluded returns the nodes that cannot keep the policy. If no node can, none is better than another.
func (p *Policy) excluded() (nodes []int32) {
	isOutage := p.isOutage()
	for id, d := range p.Nodes {
		if len(p.lacking(d)) > 0 || d.Bucket == BucketFailing && !isOutage {
			nodes = append(nodes, id)
		}
	}
	if slices.Sort(nodes); len(nodes) == len(p.Nodes) {
		return nil
	}
	return nodes
}
