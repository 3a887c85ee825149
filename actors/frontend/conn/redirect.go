package conn

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Java and librdkafka ask a broker to which they are connected for metadata, and dial another only if there
// is none. A node that has lost touch with the cluster would keep them for ever. So it answers, which tells
// them the other brokers, and ends the connection of a client that keeps asking. franz-go asks the brokers in
// turn by itself.
const (
	// redirectAfter lets the first requests of a connection pass, so that the last node stays usable.
	redirectAfter = 250 * time.Millisecond
	franzGo       = "kgo"
	librdkafka    = "librdkafka"
)

// redirect is the progress of moving a client to another node or cluster.
type redirect struct {
	askingSince   time.Time // since when the client asks this node in vain; zero if it does not
	wasServedOnce bool      // see sendAway
}

// isDue reports whether the connection has to end after a response is sent.
func (r *redirect) isDue(env *request.Env, client *request.Client, sent kmsg.Response, now time.Time) bool {
	switch {
	case client.Software == franzGo || client.Listener == image.Inside || !needsOthers(sent, env.NodeID):
	case !env.MayBeStale(), client.Software == librdkafka && isLastNode(env):
		r.askingSince = time.Time{}
	case r.askingSince.IsZero():
		r.askingSince = now
	default:
		return now.Sub(r.askingSince) >= redirectAfter
	}
	return false
}

// rebootstrapVersion is the first version of Metadata that has REBOOTSTRAP_REQUIRED.
const rebootstrapVersion = 13

// sendAway ends the connection of a client that is to bootstrap again; see request.Env.SendsAway. The
// requests that have begun are answered, so that a producer does not repeat at the standby what was taken
// here.
//
// By default franz-go fails its records on REBOOTSTRAP_REQUIRED, and when a connection ends before its first
// response. So it gets metadata without brokers, which leaves it with its seeds. For one other request of
// each connection sendAway returns false, and that is served as usual.
func (a *Actor) sendAway(c *kit.Context, m received, p pending) bool {
	asked, isMetadata := p.request.Body.(*kmsg.MetadataRequest)
	switch isFranzGo := a.client.Software == franzGo; {
	case isFranzGo && isMetadata:
		a.answer(a.open(p, false), withoutBrokers(asked))
	case isFranzGo && !a.redirect.wasServedOnce:
		a.redirect.wasServedOnce = true
		return false
	case isMetadata && p.request.Version >= rebootstrapVersion:
		response := kmsg.NewPtrMetadataResponse()
		response.ErrorCode = int16(protocol.RebootstrapRequired)
		a.answer(a.open(p, false), response)
	default:
		a.drop(m)
	}
	a.drain(c, lingerTime)
	return true
}

func withoutBrokers(asked *kmsg.MetadataRequest) *kmsg.MetadataResponse {
	response := kmsg.NewPtrMetadataResponse()
	for _, topic := range asked.Topics {
		response.Topics = append(response.Topics, kmsg.MetadataResponseTopic{
			Topic: topic.Topic, TopicID: topic.TopicID, ErrorCode: int16(protocol.LeaderNotAvailable),
		})
	}
	return response
}

// isLastNode reports whether the other nodes seem to be dead. kcat exits if it then loses its connection.
func isLastNode(env *request.Env) bool {
	return !env.IsStalled() && env.OthersStopped != nil && env.OthersStopped()
}

// needsOthers reports whether a response gives the client nothing to do on this node, or lacks a leader that
// the other nodes may have elected.
func needsOthers(response kmsg.Response, node int32) bool {
	switch r := response.(type) {
	case *kmsg.FindCoordinatorResponse:
		const missing = int16(protocol.CoordinatorNotAvailable)
		isMissing := func(c kmsg.FindCoordinatorResponseCoordinator) bool { return c.ErrorCode == missing }
		return r.ErrorCode == missing || slices.ContainsFunc(r.Coordinators, isMissing)
	case *kmsg.MetadataResponse:
		ledHere := false
		for _, topic := range r.Topics {
			if topic.ErrorCode == int16(protocol.LeaderNotAvailable) {
				return true
			}
			for _, p := range topic.Partitions {
				if p.Leader < 0 && len(p.Replicas) > 1 {
					return true
				}
				ledHere = ledHere || p.Leader == node
			}
		}
		return !ledHere
	}
	return false
}
