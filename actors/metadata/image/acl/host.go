package acl

import (
	"errors"
	"net/netip"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// A host key is the form in which addresses are compared: the family, one character for each bit, and the
// zone. An ACL applies to a client if the key of its host is a prefix of the key of the client's address.
//
//	any host      ""
//	10.0.0.0/8    "4" "00001010"
//	fe80::1%eth0  "6" 128 bits "eth0" separator
const (
	anyHostKey = ""
	noHostKey  = "-" // The key of a host that cannot be parsed. It is no prefix of any client's key.
)

// mappedBits is the length of ::ffff:0:0/96, the prefix of IPv4-mapped addresses.
const mappedBits = 96

var (
	errHost  = errors.New("is no IP address, no CIDR range and not *; names of hosts are not looked up")
	errRange = errors.New("is no valid CIDR range, such as 10.0.0.0/8 or 2001:db8::/32")
	errZone  = errors.New("has a zone that no client has: only link-local addresses have one, " +
		"and it is the name of an interface")
)

// CheckHost returns why no client can match the host of an ACL. The text of the error follows the host in a
// sentence.
func CheckHost(host string) error {
	_, err := parseHost(host)
	return err
}

// SameHost reports whether two hosts of ACLs are the same text, or spellings of the same addresses.
func SameHost(a, b string) bool { return a == b || hostKey(a) == hostKey(b) && hostKey(a) != noHostKey }

// IsAddress reports whether a text is one IP address.
func IsAddress(host string) bool { return clientKey(host) != anyHostKey }

func hostKey(host string) string {
	key, err := parseHost(host)
	if err != nil {
		return noHostKey
	}
	return key
}

// clientKey returns the host key of a client. Only "*" matches a client that has no IP address.
func clientKey(host string) string {
	address, err := parseAddress(host)
	if err != nil {
		return anyHostKey
	}
	return keyOf(address.Unmap(), address.Unmap().BitLen())
}

// parseHost returns the host key of an ACL.
func parseHost(host string) (string, error) {
	if host == wildcard {
		return anyHostKey, nil
	}
	if network, length, isRange := strings.Cut(host, "/"); isRange {
		return parseRange(network, length)
	}
	address, err := parseAddress(host)
	if err != nil {
		return "", errHost
	}
	if zone := address.Zone(); zone != "" {
		if numeric := strings.Trim(zone, "0123456789") == ""; numeric || !address.IsLinkLocalUnicast() {
			return "", errZone
		}
	}
	return clientKey(host), nil
}

var (
	ipv4Range    = lazy.Regexp(`^(\d{1,3}\.){3}\d{1,3}/\d{1,2}$`)
	leadingZeros = lazy.Regexp(`\b0+(\d)`)
)

// parseRange reads a range as Kafka's CidrUtils does (KIP-1276), which takes more than netip.ParsePrefix:
// numbers with leading zeros are decimal, and a zone is ignored.
func parseRange(network, length string) (string, error) {
	if !strings.Contains(network, ":") {
		if !ipv4Range().MatchString(network + "/" + length) {
			return "", errRange
		}
		network = leadingZeros().ReplaceAllString(network, "$1")
	}
	address, err := parseAddress(network)
	if err != nil {
		return "", errRange
	}
	bits, err := strconv.Atoi(length)
	if address.Is4In6() {
		address, bits = address.Unmap(), bits-mappedBits
	}
	if err != nil || bits < 0 || bits > address.BitLen() {
		return "", errRange
	}
	return keyOf(address.WithZone(""), bits), nil
}

// parseAddress also accepts brackets around an IPv6 address, as Java does.
func parseAddress(text string) (netip.Addr, error) {
	if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") && strings.Contains(text, ":") {
		text = text[1 : len(text)-1]
	}
	return netip.ParseAddr(text)
}

func keyOf(address netip.Addr, bits int) string {
	key, octets := append(make([]byte, 0, 1+128), '6'), address.AsSlice()
	if address.Is4() {
		key[0] = '4'
	}
	for i := range bits {
		key = append(key, '0'+octets[i/8]>>(7-i%8)&1)
	}
	if zone := address.Zone(); zone != "" {
		key = append(key, zone+separator...)
	}
	return string(key)
}
