// Package local has the messages with which code in the broker's own process makes Kafka requests, without a
// socket. Applications send them to the root actor of actors/broker, which has an alias for each, and package
// localactor handles them.
//
// A Produce is handled like a client's produce request with acks=all, and the appends of one sender keep
// their order. A Request is any other request of Kafka's protocol.
//
// Requests are not forwarded to other brokers. If another node leads the partition, the error is
// NOT_LEADER_OR_FOLLOWER, and LeaderChanged of actors/broker names the leader. A Kafka client over an
// in-memory network finds leaders by itself.
//
// This package is part of the supported API.
package local
