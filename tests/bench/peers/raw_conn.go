//go:build linux

package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// joinVersion is the last version of JoinGroup in which a member joins without requesting a member id first.
const joinVersion = 3

// rawConn is one Kafka connection without a client library, which would open more and send heartbeats.
type rawConn struct{ net.Conn }

func dialRaw(addr string) (rawConn, error) {
	conn, err := net.Dial("tcp", addr)
	return rawConn{conn}, err
}

// send sends a request, and sets the deadline for its response.
func (c rawConn) send(r kmsg.Request) error {
	if err := c.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		return err
	}
	_, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("bench")).AppendRequest(nil, r, 1))
	return err
}

// roundTrip sends a request, whose version must have no tagged fields, and reads the response.
func (c rawConn) roundTrip(r kmsg.Request, response kmsg.Response) error {
	if err := c.send(r); err != nil {
		return err
	}
	var head [8]byte // length and correlation id
	if _, err := io.ReadFull(c, head[:]); err != nil {
		return err
	}
	body := make([]byte, binary.BigEndian.Uint32(head[:4])-4)
	if _, err := io.ReadFull(c, body); err != nil {
		return err
	}
	response.SetVersion(r.GetVersion())
	return response.ReadFrom(body)
}

// join joins group and returns after SyncGroup. The group leader assigns two partitions to each member.
func (c rawConn) join(group string) error {
	r := kmsg.NewPtrJoinGroupRequest()
	r.Version, r.Group, r.ProtocolType = joinVersion, group, "consumer"
	r.SessionTimeoutMillis = int32(5 * time.Minute / time.Millisecond) // nobody sends heartbeats
	r.RebalanceTimeoutMillis = int32(waitTimeout / time.Millisecond)
	protocol := kmsg.NewJoinGroupRequestProtocol()
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Topics = []string{groupTopic}
	protocol.Name, protocol.Metadata = "range", subscription.AppendTo(nil)
	r.Protocols = append(r.Protocols, protocol)
	joined := kmsg.NewPtrJoinGroupResponse()
	if err := c.roundTrip(r, joined); err != nil {
		return err
	}
	if joined.ErrorCode != 0 {
		return fmt.Errorf("join %s: error code %d", group, joined.ErrorCode)
	}
	s := kmsg.NewPtrSyncGroupRequest()
	s.Version, s.Group, s.Generation, s.MemberID = 2, group, joined.Generation, joined.MemberID
	for i, other := range joined.Members {
		assignment := kmsg.NewConsumerMemberAssignment()
		topic := kmsg.NewConsumerMemberAssignmentTopic()
		topic.Topic, topic.Partitions = groupTopic, []int32{int32(2 * i), int32(2*i + 1)}
		assignment.Topics = append(assignment.Topics, topic)
		one := kmsg.NewSyncGroupRequestGroupAssignment()
		one.MemberID, one.MemberAssignment = other.MemberID, assignment.AppendTo(nil)
		s.GroupAssignment = append(s.GroupAssignment, one)
	}
	synced := kmsg.NewPtrSyncGroupResponse()
	if err := c.roundTrip(s, synced); err != nil {
		return err
	}
	if synced.ErrorCode != 0 {
		return fmt.Errorf("sync %s: error code %d", group, synced.ErrorCode)
	}
	return nil
}
