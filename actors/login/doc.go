// Package login implements the server side of SASL authentication, with the mechanisms PLAIN, SCRAM-SHA-256,
// SCRAM-SHA-512, OAUTHBEARER and GSSAPI, and OpenID Connect single sign-on for the console.
//
// Each SASL listener has an Authenticator. When a client selects a mechanism with SaslHandshake,
// Authenticator.Begin starts an Exchange. Exchange.Step then takes the payload of each SaslAuthenticate
// request and returns the payload of the response, until it yields an Identity or an Error. The package
// knows neither sockets nor Kafka requests: actors/frontend/conn/sasl_authenticator.go has that side,
// including re-authentication (KIP-368). Client certificates are handled by actors/login/certs.
//
//	mechanism      file                  the client's secret is checked against
//	PLAIN          sasl_plain.go         the user's SCRAM credential, or the LDAP directory (directory.go)
//	SCRAM-SHA-*    sasl_scram.go         the SCRAM credential of the user, or of a delegation token
//	OAUTHBEARER    sasl_oauthbearer.go   the JWKS of the token's issuer
//	GSSAPI         sasl_gssapi.go        the node's keytab, by cmd/extensions/kerberos
//
// SCRAM credentials and delegation tokens come from the latest metadata image. OAuth holds the trusted token
// issuers. It validates the access tokens of OAUTHBEARER, and has an SSO for each issuer at which the
// console is registered as a client. Both derive the principal and the groups by the same rules.
//
// These rules hold for all mechanisms:
//
//   - A client cannot find out whether a user exists. An unknown user gets a decoy credential, so neither
//     the error text, nor the number of messages, nor the salt, nor the work before the response tells.
//     A directory's own work may differ between users, and during its outage unknown users cost less.
//   - An Error has two texts: a generic one for the client, and one for the log that names the user and the
//     cause. Neither contains a password, a key or a token.
//   - One Queue per node limits the CPU time that unauthenticated clients can use, and shares it fairly among
//     their addresses. It also limits the TLS handshakes before SASL: see Authenticator.AwaitHandshake.
//   - Exchange.Step may block, to derive keys or to wait in the Queue. An actor that others depend on must
//     not call it.
//
// This package is not part of the supported API.
package login
