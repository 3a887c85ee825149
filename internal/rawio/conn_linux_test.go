package rawio

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func pair(t *testing.T) (a, b *conn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	dialled, err := net.Dial("tcp", listener.Addr().String())
	must(t, err)
	accepted, err := listener.Accept()
	must(t, err)
	t.Cleanup(func() { dialled.Close(); accepted.Close() })
	return Wrap(dialled).(*conn), Wrap(accepted).(*conn)
}

// The buffers are more than one call takes, in number and in bytes, and more than the socket holds.
func TestAllBuffersArriveInOrder(t *testing.T) {
	a, b := pair(t)
	must(t, a.SetWriteBuffer(64<<10))
	random := rand.NewChaCha8([32]byte{})
	buffers := make(net.Buffers, 3*maxVectors)
	for i := range buffers {
		buffers[i] = make([]byte, []int{0, 1, 100, 5000}[random.Uint64()%4])
	}
	buffers = append(buffers, make([]byte, 2*maxBytes+1), nil)
	for _, buffer := range buffers {
		_, _ = random.Read(buffer)
	}
	want, written := slices.Concat(buffers...), make(chan error)
	go func() {
		err := a.WriteVectors(buffers)
		if n, again := a.Write(want); n != len(want) {
			err = errors.Join(err, again, io.ErrShortWrite)
		}
		written <- errors.Join(err, a.CloseWrite())
	}()
	got, err := io.ReadAll(b)
	if must(t, errors.Join(err, <-written)); !bytes.Equal(got, slices.Concat(want, want)) {
		t.Errorf("got %d bytes that differ from the %d written", len(got), 2*len(want))
	}
}

func TestErrorsAreThoseOfPackageNet(t *testing.T) {
	a, b := pair(t)
	must(t, a.SetReadDeadline(time.Unix(1, 0)))
	if _, err := a.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v after the deadline", err)
	}
	must(t, errors.Join(a.SetLinger(0), a.Close()))
	_, err := b.Read(make([]byte, 1))
	if _, is := errors.AsType[*net.OpError](err); !is || !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v after a reset", err)
	}
	if _, err := b.Write([]byte{1}); !errors.Is(err, syscall.EPIPE) {
		t.Errorf("got %v for a write after a reset", err)
	}
	if _, err := a.Write([]byte{1}); !errors.Is(err, net.ErrClosed) {
		t.Errorf("got %v after Close", err)
	}
}

func TestCallsAllocateNothing(t *testing.T) {
	a, b := pair(t)
	data, buffers := make([]byte, 300), make(net.Buffers, 2)
	allocations := testing.AllocsPerRun(100, func() {
		buffers[0], buffers[1] = data[:100], data[100:200]
		must(t, a.WriteVectors(buffers))
		_, err := a.Write(data[200:])
		must(t, err)
		_, err = io.ReadFull(b, data)
		must(t, err)
	})
	if allocations != 0 {
		t.Errorf("got %v allocations", allocations)
	}
}

// The test would hang if the call kept the only processor, or if a collection waited for it.
func TestABlockingCallHoldsUpNobody(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var pipe [2]int
	must(t, syscall.Pipe(pipe[:]))
	defer syscall.Close(pipe[0])
	go func() {
		defer syscall.Close(pipe[1])
		runtime.GC()
		_, _ = syscall.Write(pipe[1], []byte{7})
	}()
	var got byte
	for errno := syscall.EINTR; errno == syscall.EINTR; {
		_, _, errno = Blocking(syscall.SYS_READ, uintptr(pipe[0]), uintptr(unsafe.Pointer(&got)), 1, 0, 0, 0)
	}
	if got != 7 {
		t.Errorf("got %d, want 7", got)
	}
}
