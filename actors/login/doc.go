// Package login finds out who a client is, by the SASL mechanisms that Kafka clients have.
//
// A Book serves one listener. Begin opens an Exchange for one client, whose Step takes each message of
// the client and returns the answer, until there is an Identity or an error. It knows no sockets and no
// Kafka requests; actors/conn carries the messages. Users and their credentials come from the newest
// image of the cluster.
//
// OAuth holds the issuers of tokens. It checks the access tokens of OAUTHBEARER, and has an SSO for each
// issuer at which the console is a client. Both derive the principal and the groups by the same rules.
//
// Rules that hold for all mechanisms:
//
//   - What a stranger can see does not depend on whether a user exists: neither the words, nor the number
//     of messages, nor the salt, nor the work that is done before the answer.
//   - An Error has two texts: one for the client, which says nothing that it does not know, and one for the
//     log, which says who and why. Neither holds a password, a key or a token.
//   - What clients can make a node compute is bounded by one Queue, in which no address holds up others.
//     That goes for the TLS handshake before a login, too: see Book.AwaitHandshake.
//   - Step may take long: it derives keys and waits for its turn. No actor that others wait for may call it.
package login
