// Package topics creates, configures and deletes topics and lists their offsets, for tests of whole nodes. It
// wraps the few admin requests for which franz-go's kgo has no function.
//
// This package is not part of the supported API.
package topics
