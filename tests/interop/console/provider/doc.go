// Provider runs the OpenID provider of github.com/zitadel/oidc on loopback, for the browser tests of single
// sign-on. Its client is "console" with the secret "console-secret". Its users have their name as password.
//
// It prints one line of JSON with the issuer, then answers each line of standard input with a line, and ends
// with its input:
//
//	console URL   registers the redirect URIs of the console at URL
//	lifetime 3s   sets how long ID tokens last from now on
//	logouts       lists the users whose sessions a client has ended
//
// This package is not part of the supported API.
package main
