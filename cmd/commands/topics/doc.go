// Package topics declares the flags and help texts of chronik-server topic. The operations are in
// internal/adminclient/topics.
//
// This package is not part of the supported API.
package topics
