// Package commandline runs the commands that change a cluster inside a test, so that they can use its network
// in memory and its virtual time.
package commandline
