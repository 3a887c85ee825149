// Package bundle collects what a bug report needs into one archive.
//
// One node passes on the questions to all others, so that the configuration of one is enough. It asks for no
// records and keeps out what is secret: settings that are never leave this machine, and are looked for in
// everything else before it is written. A part that cannot be had is told in the archive and stops nothing:
// often a bundle is made because something does not work.
//
// Imported by cmd.
package bundle
