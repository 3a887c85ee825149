// Package profiles implements chronik-server profile. It edits the file of profiles as text, so that comments
// and layout stay, and never stores or prints a password. Package session reads the file.
//
// Only cmd/chronik-server imports the package. This package is not part of the supported API.
package profiles
