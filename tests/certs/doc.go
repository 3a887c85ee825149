// Package certs exchanges the certificates of a running node under load: no client may notice.
// The flag -exchanges says how often.
package certs
