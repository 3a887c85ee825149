package pki

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

const (
	maxCommonName = 64  // characters, by RFC 5280
	maxHost       = 240 // bytes; with its suffix, a host has to fit the name of a file
)

// NameError says why a host or the name of a client cannot be used. Nothing has been written then.
type NameError string

// Error implements error.
func (e NameError) Error() string { return string(e) }

// ParseHost returns the usual spelling of a host name, a wildcard or an IP address.
func ParseHost(given string) (string, error) {
	host := strings.ToLower(given)
	if address, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil && address.Zone() == "" {
		if address = address.Unmap(); address.IsUnspecified() {
			return "", NameError(given + " is an address to listen on; give the one by which the node is reached")
		}
		return address.String(), nil
	}
	host = strings.TrimSuffix(host, ".")
	const label = `[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?`
	isName := regexp.MustCompile(`^(\*\.)?(` + label + `\.)*` + label + `$`).MatchString(host)
	isMistypedAddress := strings.Trim(host, "0123456789.") == ""
	if !isName || isMistypedAddress || len(host) > maxHost {
		return "", NameError(fmt.Sprintf("%q is not a host name or an IP address; give one host, without a port",
			given))
	}
	return host, nil
}

// nodeFileName returns the name of a node's files, without the characters that shells and scp interpret.
func nodeFileName(host string) string { return strings.NewReplacer("*", "_", ":", "_").Replace(host) }

func checkClientName(name string) error {
	if !regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@-]*$`).MatchString(name) || len(name) > maxCommonName {
		return NameError(fmt.Sprintf("%q cannot name a client: it takes 1 to %d ASCII letters, digits, dots, "+
			"_, @ and -, and begins with a letter or digit", name, maxCommonName))
	}
	return nil
}

// isCAName reports whether the files of this name are those of a CA, also where file names ignore case.
func isCAName(name string) bool { return regexp.MustCompile(`(?i)^ca(-[0-9]+)?$`).MatchString(name) }
