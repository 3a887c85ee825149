// Package topics lists, shows, creates, changes and deletes topics.
//
//	pick.go    which topics the words of a command line mean
//	look.go    offsets and sizes at one moment, and the rates between two
//	topic.go   what is printed about a topic
//	configs.go configs as people type and read them
//
// What the user may not see, or a node does not tell, is shown as unknown and not as zero.
package topics
