package wire

import (
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

// Names of the service and of its streams.
const (
	ServiceName   = "chronik.peer.v1.Peer"
	ControlMethod = "/" + ServiceName + "/Control"
	CatchUpMethod = "/" + ServiceName + "/CatchUp"
	TunnelMethod  = "/" + ServiceName + "/Tunnel"
)

// Window is the HTTP/2 flow-control window. It covers the bandwidth-delay product of a fast network, so that
// one stream can saturate it.
const Window = 16 << 20

// The stream descriptors for the dialling node.
var (
	ControlStream = grpc.StreamDesc{StreamName: "Control", ServerStreams: true, ClientStreams: true}
	CatchUpStream = grpc.StreamDesc{StreamName: "CatchUp", ServerStreams: true, ClientStreams: true}
	TunnelStream  = grpc.StreamDesc{StreamName: "Tunnel", ServerStreams: true, ClientStreams: true}
)

// Server is what serves the streams. Each method runs on a goroutine of its own, and the stream ends when it
// returns.
type Server interface {
	Control(stream grpc.ServerStream) error
	CatchUp(stream grpc.ServerStream) error
	Tunnel(stream grpc.ServerStream) error
}

// Service returns the service descriptor to register with a gRPC server.
func Service() *grpc.ServiceDesc {
	describe := func(d grpc.StreamDesc, serve func(Server, grpc.ServerStream) error) grpc.StreamDesc {
		d.Handler = func(server any, stream grpc.ServerStream) error { return serve(server.(Server), stream) }
		return d
	}
	return &grpc.ServiceDesc{
		ServiceName: ServiceName,
		HandlerType: (*Server)(nil),
		Streams: []grpc.StreamDesc{
			describe(ControlStream, Server.Control),
			describe(CatchUpStream, Server.CatchUp),
			describe(TunnelStream, Server.Tunnel),
		},
	}
}

// Codec is the gRPC codec for Frame.
type Codec struct{}

// Name implements encoding.CodecV2.
func (Codec) Name() string { return "chronik" }

// Marshal implements encoding.CodecV2. It takes a *Frame.
func (Codec) Marshal(v any) (mem.BufferSlice, error) {
	f, ok := v.(*Frame)
	if !ok {
		return nil, fmt.Errorf("cannot send %T, only frames", v)
	}
	return f.encode()
}

// Unmarshal implements encoding.CodecV2. It takes a *Frame.
func (Codec) Unmarshal(data mem.BufferSlice, v any) error {
	f, ok := v.(*Frame)
	if !ok {
		return fmt.Errorf("cannot receive %T, only frames", v)
	}
	return f.decode(data)
}
