// Package quotas holds the client quotas of a cluster, and resolves them by the rules of Kafka (KIP-13,
// KIP-124, KIP-546, KIP-599, KIP-612).
//
// A quota is set for an Entity: a user, a client id, both, or an IP address. Each name may be the default
// instead. If several entities match a client, the most specific one applies, separately for each Key:
//
//	1  user ann      and client id etl
//	2  user ann      and the default client id
//	3  user ann
//	4  default user  and client id etl
//	5  default user  and the default client id
//	6  default user
//	7  client id etl
//	8  the default client id
//
// The entity also determines which clients share a quota. All clients of a user share that user's quota.
// The quota of the default user applies to each user separately. The quota of a user and a client id is
// shared by the clients that have both. A client without a client id matches the default client id.
//
// Hosts holds the connection limits per client address, which Kafka keeps among the broker configs.
//
// The package does not measure or throttle; actors/quota does. Any package above storage may import it.
//
// This package is not part of the supported API.
package quotas
