// Package redact removes secrets from text before it is logged, printed or archived.
//
// In a URL the user information, the query and the fragment count as secret. The user name is hidden too,
// because services put tokens there. URLs are recognised by their form and are never parsed with net/url, so
// a mistyped URL is covered, and so is a URL in any setting or in the error of any library.
//
//	URL       one value, such as a setting
//	Text      prose with URLs in it; Error does the same for an error
//	JSON      the strings of a JSON document; Writer does the same for a log
//	Secrets   known secret values, for text from elsewhere that may repeat them
//
// A secret in the host or the path of a URL cannot be recognised. Records never pass through this package.
// It imports nothing of Chronik, and every package may import it.
//
// This package is not part of the supported API.
package redact
