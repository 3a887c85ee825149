// Package disk is chronik-server disk, which shows the directories of data_dirs and moves replicas between
// them. It uses the Kafka requests for log directories, and the admin API for what those do not tell.
//
// This package is not part of the supported API.
package disk
