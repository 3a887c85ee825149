// Package security handles the Kafka requests that manage ACLs, SCRAM credentials, delegation tokens and
// client quotas. SASL authentication itself takes place in actors/frontend/conn; the SASL handlers here only
// reject requests that arrive when no authentication is in progress.
//
// Each API has one file, named after its key. Package api dispatches requests to the handlers and describes
// the rules that they follow.
//
// This package is not part of the supported API.
package security
