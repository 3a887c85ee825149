package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/redact"
)

// NeedsPasswords reports whether every Kafka listener admits only users whose passwords the cluster stores.
// It is false without listeners.
func (c *Config) NeedsPasswords() bool {
	return len(c.KafkaListeners()) > 0 && !slices.ContainsFunc(c.KafkaListeners(), func(one Listener) bool {
		return one.Users != "" || !one.NeedsPasswords() || c.LDAP.URL != "" && slices.Contains(one.SASL, Plain)
	})
}

// TakesClientCertificates reports whether some listener asks its clients for certificates.
func (c *Config) TakesClientCertificates() bool {
	modes := []string{c.Admin.TLS.Clients, c.Registry.TLS.Clients}
	for _, one := range c.Listeners {
		modes = append(modes, one.TLS.Clients)
	}
	return slices.Contains(modes, CertificatesWelcome) || slices.Contains(modes, CertificatesRequired)
}

// UnusableSuperUsers returns a reason for each entry of super_users that cannot match as it was meant to.
func (a *Access) UnusableSuperUsers() (reasons []string) {
	for _, principal := range a.Principals() {
		kind, name, _ := strings.Cut(principal, ":")
		why := ""
		switch packed := strings.ReplaceAll(name, " ", ""); {
		case kind != "User" && kind != "Group":
			why = "it begins neither with User: nor with Group:"
		case name == "*":
			why = "super users have no wildcard"
		case name != strings.TrimSpace(name):
			why = "the blank after the colon counts as a part of the name"
		case strings.Contains(packed, ",User:") || strings.Contains(packed, ",Group:"):
			why = "entries are separated by semicolons"
		default:
			continue
		}
		reasons = append(reasons, fmt.Sprintf("has %q, which matches no client: %s", redact.URL(principal), why))
	}
	return reasons
}
