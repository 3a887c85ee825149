// Package show decides how the answers of commands look: tables for people, JSON for scripts.
//
// Names, keys and values are other people's text. What is printed to a terminal goes through Text, so that no
// record can move the cursor, change the title of the window or pose as the output of another command.
//
// It knows nothing of Kafka. Imported by commands.
package show
