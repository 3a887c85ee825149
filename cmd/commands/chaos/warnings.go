package chaos

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// firstEndTxnOfVersion2 is the first version of EndTxn that starts a new producer epoch (KIP-890).
const firstEndTxnOfVersion2 = 5

func (p *campaign) warn(format string, values ...any) {
	p.warnings.Store(fmt.Sprintf(format, values...), true)
}

// warnOf notes a request that can lose records on Apache Kafka, although no run on Chronik would show that.
func (p *campaign) warnOf(request kmsg.Request) {
	switch request := request.(type) {
	case *kmsg.ProduceRequest:
		if request.Acks == 1 {
			p.warn("The program produces with acks=1. Chronik acknowledges only what a quorum has fsynced, but " +
				"Apache Kafka loses such records when a leader fails. Use acks=all.")
		} else if request.Acks == 0 {
			p.warn("The program produces with acks=0, so it never learns that a record is lost. Use acks=all.")
		}
	case *kmsg.CreateTopicsRequest:
		for _, topic := range request.Topics {
			if topic.ReplicationFactor == 1 {
				p.warn("The program creates the topic %.249q with one replica. Chronik fsyncs each record, but "+
					"Apache Kafka loses the last records of such a topic when the power fails.", topic.Topic)
			}
		}
	case *kmsg.EndTxnRequest:
		if request.Version < firstEndTxnOfVersion2 {
			p.warn("The program's client does not use transaction version 2. On Apache Kafka, a request that the " +
				"network delays can then end the next transaction (KAFKA-17754). Chronik prevents that.")
		}
	}
}
