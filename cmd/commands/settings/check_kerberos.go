package settings

import (
	"strings"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
)

// badKerberos checks the keytab and the rules as a start does.
func badKerberos(settings *config.Config) []config.Problem {
	kerberos, err := login.OpenKerberos(settings, nil, zerolog.Nop())
	if err != nil {
		key, reason, _ := strings.Cut(err.Error(), " ")
		return []config.Problem{{Key: strings.TrimSuffix(key, ":"), Reason: reason}}
	}
	if kerberos != nil {
		kerberos.Close()
	}
	return nil
}
