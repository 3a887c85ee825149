// Package dev is the command that runs a throw-away cluster of real processes on loopback. Its Flags also
// describe the cluster of the command chaos.
//
// This package is not part of the supported API.
package dev
