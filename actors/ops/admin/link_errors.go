package admin

import (
	"regexp"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// gRPC flattens the errors of the network and of TLS into text, so they can only be told apart by their
// words.
var (
	grpcDescription = lazy.Regexp(`connection error: desc = "(.*)"`)
	grpcPrefixes    = lazy.Regexp(`rpc error: code = \w+ desc = |transport: |[Ee]rror while dialing:? |` +
		`error reading (server preface|from server): |authentication handshake failed: |\b(tls|x509|http2): `)
	// linkFault matches the errors of a peer that answers but is refused, or refuses this node.
	linkFault = lazy.Regexp(`certificate|peer_secret|\bTLS\b|tls: |refuses this node|\[\[peers\]\]`)
)

// networkErrors are the ways in which a link to a stopped or cut-off node fails. Each pattern matches its own
// text too, so that an error can be explained twice.
var networkErrors = []struct {
	pattern func() *regexp.Regexp
	text    string
}{
	{lazy.Regexp(`connection refused|actively refused`), "connection refused"},
	{lazy.Regexp(`no such host|lookup |cannot be resolved`), "its host name cannot be resolved"},
	{lazy.Regexp(`no route to|is unreachable|host is down`), "there is no route to its host"},
	{lazy.Regexp(`timeout|timed out|deadline exceeded|is silent|not answer`), "it does not answer"},
	{
		lazy.Regexp(`server preface: EOF|without an answer`),
		"it closes the connection without an answer, as it does if only it has [peer_tls]",
	},
	{lazy.Regexp(`still asking to join`), "it is still asking to join a cluster"},
	{
		lazy.Regexp(`EOF|reset by peer|broken pipe|clos(ed|ing)|goaway|RST_STREAM|canceled|has restarted|` +
			`stopp(ed|ing)|is draining|is lost|stream has ended|connection of the same node`),
		"the connection was closed",
	},
}

const lacksTLS = "it does not use TLS between nodes, so it lacks [peer_tls]; until it has, the others " +
	"need peer_tls.allow_plaintext"

// ExplainLinkError returns the cause of a failed peer link without the wording of gRPC.
func ExplainLinkError(text string) string {
	reason, _ := classifyLinkError(text)
	return reason
}

// classifyLinkError also reports whether the cause is a fault that starting the peer would not end.
func classifyLinkError(text string) (reason string, fault bool) {
	if strings.Contains(text, "does not look like a TLS handshake") || text == lacksTLS {
		return lacksTLS, true
	}
	if !linkFault().MatchString(text) {
		for _, one := range networkErrors {
			if one.pattern().MatchString(text) {
				return one.text, false
			}
		}
	}
	if quoted := grpcDescription().FindStringSubmatch(text); quoted != nil {
		text = strings.ReplaceAll(quoted[1], `\"`, `"`)
	}
	reason = strings.TrimSpace(grpcPrefixes().ReplaceAllString(text, ""))
	if strings.Contains(text, "tls: ") || strings.Contains(text, "x509: ") {
		reason = "the TLS handshake fails: " + reason
	}
	return reason, reason != ""
}
