package site

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// presencePause is the time between two attempts at one address.
const presencePause = 500 * time.Millisecond

// Answers calls then once: as soon as the source has answered at one of some addresses, or when the time is
// up. It asks at all of them at once, since one that drops packets would use up the time.
func (s Source) Answers(c *kit.Context, addresses []string, within time.Duration,
	then func(*kit.Context, bool),
) {
	isSettled := false
	settle := func(c *kit.Context, answers bool) {
		if !isSettled {
			isSettled = true
			then(c, answers)
		}
	}
	var ask func(*kit.Context, string)
	ask = func(c *kit.Context, address string) {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{}
		call := kafkaclient.Call{Address: address, Request: request, Timeout: within}
		Send(c, s, call, func(c *kit.Context, response *kmsg.MetadataResponse, err error) {
			if err == nil && s.CheckCluster(ClusterOf(response)) == nil {
				settle(c, true)
			} else if !isSettled {
				c.After(presencePause, kafkaclient.Continuation(func(c *kit.Context) { ask(c, address) }))
			}
		})
	}
	c.After(within, kafkaclient.Continuation(func(c *kit.Context) { settle(c, false) }))
	for _, address := range addresses {
		ask(c, address)
	}
}
