package redact

import (
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// mask replaces a secret part of a URL, as it does in url.URL.Redacted.
const mask = "xxxxx"

// The forms in which a URL begins.
const (
	// scheme includes the usual typing errors: https:/host, https:host and https//host.
	scheme = `(?:[a-zA-Z][a-zA-Z0-9+.-]*)?://|(?i:\b(?:https?|s3|gs|azblob)(?::/?|//))`
	// Without a scheme, text is a URL if it begins like user:password@host/ or like host.example/path?name=.
	bareUser  = `[\w.%+-]+:[^\s"@]*@[\w.-]+(?:/|:[0-9])`
	bareQuery = `[\w@-]+[.:/][\w.:/@%~-]*[?#][\w.-]+=`
	urlStart  = `(?:(` + scheme + `)|` + bareUser + `|` + bareQuery + `)`

	// principal begins a name that may have the form of a URL. An audit line needs the whole name.
	principal = `(?:User|Group):`
)

var (
	startPattern     = lazy.Regexp(urlStart)
	principalPattern = lazy.Regexp(`^` + principal)
)

// URL returns a value with the secret parts of its URL masked. The URL extends to the end of the value, even
// across spaces. A value that is no URL is returned as it is.
func URL(value string) string {
	u, found := split(value)
	if !found {
		return value
	}
	shown := u.prefix
	if u.user != "" {
		shown += mask + "@"
	}
	shown += u.location
	if u.suffix != "" {
		shown += u.suffix[:1] + mask
	}
	return shown
}

// urlParts is a URL that is divided into its public and secret parts.
type urlParts struct {
	prefix   string // everything up to the end of the scheme
	user     string // the user information, without the @
	location string // the host and the path
	suffix   string // the query and the fragment, from the first ? or # on
}

// split divides a URL. People leave /, ?, # and @ in passwords unescaped, so the user information extends to
// the last @. If that comes after a ? or #, either side of it may be secret, and the location is masked too.
func split(value string) (u urlParts, found bool) {
	if !strings.ContainsAny(value, separators) || principalPattern().MatchString(value) {
		return u, false
	}
	match := startPattern().FindStringSubmatchIndex(value)
	if match == nil {
		return u, false
	}
	start := max(match[0], match[3]) // The end of the scheme is -1 if there is none.
	u.prefix, u.location = value[:start], value[start:]
	rest := u.location
	if query := strings.IndexAny(rest, "?#"); query >= 0 && query < len(rest)-1 {
		u.location, u.suffix = rest[:query], rest[query:]
	}
	switch at := strings.LastIndexByte(rest, '@'); {
	case at <= 0, strings.HasPrefix(value, "file:///"):
	case at < len(u.location):
		u.user, u.location = rest[:at], u.location[at+1:]
	default:
		u.user, u.location = rest[:at], mask
	}
	return u, true
}

// separators are the characters without which a URL has no secret part.
const separators = "@?#"
