package site

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// cutTimeout is longer than a source may take for a cut.
const cutTimeout = 30 * time.Second

// The errors of Cut that no retry ends soon.
var (
	ErrNoCuts    = errors.New("the source is no Chronik, or runs an older version")
	ErrCutDenied = errors.New("the mirror's user lacks ClusterAction on the source cluster")
)

// Cut asks the source for a cut. It has a connection of its own, since it may take seconds.
func (s Source) Cut(c *kit.Context, asked cuts.Request, then func(*kit.Context, *cuts.Cut, error)) {
	request := kmsg.NewPtrDescribeClusterRequest()
	admintag.CutTag.Set(&request.UnknownTags, asked)
	call := kafkaclient.Call{Request: request, Lane: "cuts", Timeout: cutTimeout}
	Send(c, s, call, func(c *kit.Context, response *kmsg.DescribeClusterResponse, err error) {
		var answer cuts.Response
		switch {
		case protocol.CodeOf(err) == protocol.UnsupportedVersion,
			err == nil && !admintag.CutTag.Read(&response.UnknownTags, &answer):
			err = ErrNoCuts
		case err != nil:
		case answer.Denied:
			err = ErrCutDenied
		case answer.Error != "":
			err = errors.New(answer.Error)
		default:
			err = s.CheckCluster(response.ClusterID)
		}
		then(c, &answer.Cut, err)
	})
}
