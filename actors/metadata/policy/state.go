package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
)

// State is the policy as one node applies it. It is immutable.
type State struct {
	// Policy includes this node's declaration even before that is stored, so that a node which was restarted
	// with a longer retention deletes nothing in between.
	Policy *Policy
	Own    Declaration
	// Config is the node's configuration with the values of the cluster. Settings that are broker configs must
	// be read through kafkaconfig.Layers, which adds the dynamic configs.
	Config config.Config
	Static map[string]string // for kafkaconfig.Layers.WithPolicy

	Missing       []string // the lines that this node's configuration lacks
	WeakListeners []string // the Kafka listeners that must stay closed, in lower case

	Unknown  bool  // The node has yet to learn anything about its cluster.
	Unstored bool  // Policy differs from the stored one, and Request stores it.
	Err      error // The stored policy cannot be applied, and the node must stop.

	revision string // of the stored policy; empty if there is none
	unheard  []int32
}

// untrustedIssuer is a required claim that no token has.
const untrustedIssuer = "iss=(an issuer that the other nodes trust)"

// apply fills in the fields that follow from Policy.
func (s *State) apply() {
	p := s.Policy
	s.Static, s.Missing, s.WeakListeners = p.staticConfigs(), p.missingLines(s.Own), p.weakListeners(s.Own)
	for key := range rules {
		_, given := p.given(key)
		if !strings.HasPrefix(key, oauthPrefix) && (given || !rules[key].grows || s.Config.Names(key)) {
			s.set(&s.Config, key, p.value(key))
		}
	}
	s.Config.Issuers = slices.Clone(s.Config.Issuers)
	for at := range s.Config.Issuers {
		s.applyIssuer(&s.Config.Issuers[at])
	}
	s.applyIssuer(&s.Config.OAuth)
}

func (s *State) set(c *config.Config, key, value string) {
	if canonical(c, key) != value {
		s.Err = errors.Join(s.Err, c.Set(key, value))
	}
}

// applyIssuer gives an issuer the rules of the cluster. An issuer that a node has in the place of the
// cluster's lets nobody in.
func (s *State) applyIssuer(issuer *config.OAuth) {
	feature := Feature{Key: keyIssuer, Value: issuer.Issuer}
	if !s.Own.has(feature) {
		return
	}
	table := config.Config{OAuth: *issuer}
	for key := range rules {
		if strings.HasPrefix(key, oauthPrefix) {
			s.set(&table, key, s.Policy.value(issuerKey(key, issuer.Issuer)))
		}
	}
	*issuer = table.OAuth
	replaces := slices.ContainsFunc(s.Policy.lacking(s.Own), func(f Feature) bool { return f.Key == keyIssuer })
	if replaces && !slices.Contains(s.Policy.Required, feature) {
		issuer.RequiredClaims = untrustedIssuer
	}
}

// Issuer returns the settings that are in effect for one of this node's token issuers.
func (s *State) Issuer(name string) config.OAuth {
	for _, issuer := range s.Config.Issuers {
		if issuer.Issuer == name {
			return issuer
		}
	}
	return s.Config.OAuth
}

// IsStored reports whether the cluster has stored a policy.
func (s *State) IsStored() bool { return s.revision != "" }

// Request returns the request that stores Policy. It fails if another node has changed the policy meanwhile.
func (s *State) Request() controller.AlterConfig { return s.Policy.request(s.revision) }

// RequiresLogin reports whether a Kafka listener of this node or of the cluster authenticates its clients.
func (s *State) RequiresLogin() bool {
	return slices.ContainsFunc(s.Config.Listeners, func(l config.Listener) bool { return l.RequiresAuth() }) ||
		slices.ContainsFunc(s.Policy.Required, func(f Feature) bool {
			return isListener(f) && protectionOf(s.Policy.Required, f.Listener).logins > 0
		})
}

// HasLogins is config.Config.HasLogins for the cluster.
func (s *State) HasLogins() bool {
	return s.Config.HasLogins() || s.Config.OAuth.ClientID != "" || s.RequiresLogin()
}

// IsOn reports whether a feature that depends on settings is on. The schema registry is on if any node has
// it.
func (s *State) IsOn(feature systemtopics.Feature) bool {
	switch feature {
	case systemtopics.AuditLog:
		return s.Config.Audit.Topic
	case systemtopics.Registry:
		return s.Policy.count(func(d Declaration) bool {
			return !d.Partial && !slices.Contains(d.Exempt, RegistryPort)
		}) > 0
	}
	return false
}

// Closed returns why AdminPort, RegistryPort, Directory or Kerberos must refuse its callers, or "" if it
// protects as much as that of the other nodes.
func (s *State) Closed(port string) string {
	for _, f := range s.Policy.lacking(s.Own) {
		if strings.HasPrefix(f.Key, port) && f.Value != config.CertificatesWelcome {
			return fmt.Sprintf("this node lacks the %s of the other nodes; ask another node", f.Key)
		}
	}
	return ""
}

// NotReady returns an error if the default listener must stay closed. The node's file names no listener then,
// and may have been lost, so the error halts a rolling restart. A weaker listener that the file names leaves
// the node ready, because it opens only when the restart has reached all nodes.
func (s *State) NotReady() error {
	if len(s.WeakListeners) == 0 || !s.Own.DefaultListener {
		return nil
	}
	advice := "set bind.kafka on all nodes"
	if len(s.Policy.Nodes) > 1 { // A single node does not start.
		advice += " or run chronik-server config unset " + KeyListeners
	}
	return fmt.Errorf("listener %s stays closed, because it protects less than the cluster's; add %s, or %s to "+
		"serve without that protection", config.DefaultListener, strings.Join(s.Missing, " and "), advice)
}
