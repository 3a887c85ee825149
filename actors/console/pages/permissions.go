package pages

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// checkAlterCluster returns an error unless the client has ALTER on the cluster.
func checkAlterCluster(ctx context.Context, client *kgo.Client) error {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeClusterAuthorizedOperations = true
	answer, err := request.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		return err
	}
	if answer.ClusterAuthorizedOperations&(1<<kmsg.ACLOperationAlter) == 0 {
		return fmt.Errorf("this takes the right to alter the cluster: %w", kerr.ClusterAuthorizationFailed)
	}
	return nil
}
