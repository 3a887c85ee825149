package jobs

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/archive"
)

// The requests of controlMethod.
const (
	requestClaim     = "claim"      // The controller is to take the prefix if that is empty.
	requestFirstUser = "first user" // Which credentials have the password of the node's access.first_user?
)

// controlMethod asks another node for what only that node may do or know. Its request is a JSON string, and
// that of ChunksMethod an object.
var controlMethod = link.Method[string, controlResponse]{
	Service: link.ServiceBackup, Timeout: controlTimeout,
	Request: link.JSON[string](), Response: link.JSON[controlResponse](),
}

// controlTimeout outlasts the controller's retries at the bucket, so that the caller learns what has failed.
const controlTimeout = 3 * requestTimeout

type controlResponse struct {
	BucketError string // as in chunks.Response, with which a node without a bucket answers everything
	FirstUser   []users.Key
}

var errNoController = errors.New("the cluster has no controller")

// Serve answers the call of a job at another node. After an error, the call is still unanswered.
func (n *Node) Serve(ctx context.Context, call link.Incoming) error {
	if call.Body[0] == '"' {
		return serve(ctx, call, controlMethod, n.serveControl)
	}
	return serve(ctx, call, ChunksMethod, n.Chunks.Serve)
}

func serve[Q, R any](ctx context.Context, call link.Incoming, method link.Method[Q, R],
	answer func(context.Context, Q) (R, error),
) error {
	request, err := method.Request.Decode(call.Body)
	if err != nil {
		return err
	}
	response, err := answer(ctx, request)
	if err != nil {
		return err
	}
	return method.TryAnswer(call, response)
}

func (n *Node) serveControl(ctx context.Context, request string) (response controlResponse, err error) {
	switch {
	case request == requestFirstUser:
		response.FirstUser = n.firstUserCredentials(n.Env.Image())
	case request != requestClaim:
		err = fmt.Errorf("this version does not know the request %q", request)
	case n.Env.Controller() != n.Env.NodeID:
		err = errNoController
	default:
		if _, err := n.Store.prefix.Acquire(ctx); err != nil {
			response.BucketError = err.Error()
		}
	}
	return response, err
}

func (n *Node) callControl(ctx context.Context, node int32, request string) (controlResponse, error) {
	switch {
	case node < 0:
		return controlResponse{}, errNoController
	case node == n.Env.NodeID:
		return n.serveControl(ctx, request)
	}
	ctx, cancel := context.WithTimeout(ctx, controlTimeout+requestTimeout) // A replaced actor does not answer.
	defer cancel()
	return controlMethod.Call(ctx, link.LinksFunc(n.Link), node, request)
}

// claim is like Store.acquire, but has the controller take an empty prefix. If each node took the prefix that
// it sees, nodes whose folders are not shared would each own one, and keep records that no other can read.
func (n *Node) claim(ctx context.Context) (archive.Ownership, error) {
	if ownership, err := n.Store.acquire(ctx); !errors.Is(err, archive.ErrEmpty) {
		return ownership, err
	}
	for wait := (retrier{limit: requestTimeout}); ; {
		controller := n.Env.Controller()
		response, err := n.callControl(ctx, controller, requestClaim)
		if response.BucketError != "" {
			return archive.Ownership{}, bucketFailure{controller, response.BucketError}
		}
		if err == nil {
			break
		}
		if !wait.pause(ctx) {
			return archive.Ownership{}, fmt.Errorf("ask the controller to claim %s: %w", n.Store, err)
		}
	}
	ownership, err := n.Store.acquire(ctx)
	if errors.Is(err, archive.ErrEmpty) {
		err = fmt.Errorf("%w: all nodes need the same one, and a folder has to be shared among them; "+
			"is it mounted?", err)
	}
	return ownership, err
}
