package settings

import (
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
)

// badIssuerFiles returns the keys and CAs of token issuers that would stop a node from starting.
func badIssuerFiles(settings *config.Config) []config.Problem {
	if !settings.NeedsTokenIssuers() {
		return nil
	}
	var problems []config.Problem
	for _, issuer := range settings.TokenIssuers() {
		table := "oauth."
		if issuer != settings.OAuth {
			table = "issuer " + issuer.Issuer + ": "
		}
		check := func(key, place string) {
			if err := login.CheckKeys(place, issuer.CA); err != nil {
				problems = append(problems, config.Problem{Key: table + key, Reason: err.Error()})
			}
		}
		if issuer.JWKS != "" {
			check("jwks", issuer.JWKS)
		}
		if issuer.JWKS == "" || issuer.ClientID != "" {
			check("ca", "")
		}
	}
	return problems
}
