// Package rules decides what a copy of another cluster gets: which topics, configs, ACLs and committed
// offsets, and which batches fill the gaps of a log. The command import and the mirrors both go by it.
//
//	selection.go      which topics and ACLs are meant
//	acl.go            an ACL of either cluster
//	acl_plan.go       which ACLs are added and removed, and in which order
//	configs.go        which topic configs the copy needs
//	config_values.go  the config values of Redpanda and of older versions of Kafka
//	offsets.go        when a committed offset is copied, kept or deleted
//	coordinators.go   whether a list of groups can be complete
//	batches.go        the batches of a fetch response, and fillers
//	rewrite.go        the batches that an import writes
//	log_reader.go     the committed batches of a range of offsets
//	compare.go        the first difference between two logs
//	deleted_keys.go   the keys whose tombstone a copy has missed
//
// The package is pure: it sends no request, and reads no clock. It is imported by the packages of
// actors/ops/mirror and by the commands import and mirror.
//
// This package is not part of the supported API.
package rules
