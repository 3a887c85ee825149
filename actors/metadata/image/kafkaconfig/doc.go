// Package kafkaconfig describes the topic, group and broker configs of Kafka that this broker knows. That is
// every topic config of Kafka 4.3, the group configs for consumers and share groups, and the broker configs,
// each with its type, default, validation rule, documentation, and its effect on this broker:
//
//	active   changes what the broker does
//	inert    accepted, stored and described without effect, since tools copy the configs of other clusters;
//	         the documentation says so and why
//	fixed    has only one possible value here; others are refused, and it is described as read-only
//
// The value of a topic config comes from the first of these layers that has one:
//
//	the topic's own value              TOPIC_CONFIG
//	dynamic configs of this broker     DYNAMIC_BROKER_CONFIG           under the broker's name for it
//	dynamic configs of all brokers     DYNAMIC_DEFAULT_BROKER_CONFIG
//	the files; see metadata/policy     STATIC_BROKER_CONFIG            under any name (ms, minutes, hours)
//	built in                           DEFAULT_CONFIG
//
// A group config is looked up in the same way, with the group's own value (GROUP_CONFIG) in place of the
// topic's. A client metrics subscription (KIP-714) has only its own values and the built-in defaults.
//
// The broker config of a setting takes its name, type and default from the setting's tags: see settingtags.
//
// The package is pure: it knows no actor and keeps no state. Imported by actors/metadata, actors/partition,
// the request packages and actors/broker.
//
// This package is not part of the supported API.
package kafkaconfig
