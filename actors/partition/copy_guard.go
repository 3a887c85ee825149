package partition

import (
	"errors"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// One phase decides what a partition admits while its records come from elsewhere, or go elsewhere:
//
//	phase      producers           markers              DeleteRecords  AppendCopied of
//	writable   yes                 yes                  yes            an import
//	importing  refused             yes                  yes            an import
//	restoring  retry               retry                yes            the backup
//	adopting   retry               retry                retry          fillers up to the bucket's end
//	following  refused             answered, unwritten  retention      the mirror
//	failed     refused             answered, unwritten  retention      nobody
//	aborting   retry               answered, unwritten  retention      nobody
//	sealed     retry, or refused   of open transactions retention      nobody
//
// The producers of a topic that is being promoted retry too. A sealed partition refuses transactional batches
// for good, so that their producers abort, and its end is final once no transaction is open. A frozen
// partition admits nothing that changes its log (truncation.go).

// phase returns the phase at the tail of the log. The metadata of this node may lag behind the log, so it can
// close the partition early, but only the log opens a partition that the log has closed.
func (p *Preparer) phase() image.CopyPhase {
	config := p.config()
	switch target := config.Copy; {
	case config.Restored != "" && p.remote.number == 0:
		return image.Adopting
	case config.RestorePending:
		return image.Restoring
	case p.copy.Phase != image.Writable || target == nil:
		return p.copy.Phase
	case target.Phase == image.Importing:
		return image.Importing
	case p.copy.Reached(target):
		return image.Writable
	case target.Follows():
		return image.Following
	}
	return image.Sealed
}

var (
	errRestoring    = protocol.Errorf(protocol.NotLeaderOrFollower, "the partition is being restored")
	errNotRestoring = errors.New("the partition is not being restored")
	errImporting    = protocol.Errorf(protocol.PolicyViolation,
		"the topic is read-only until its import has ended; repeat the import if it was interrupted")
	errMirrored = protocol.Errorf(protocol.PolicyViolation,
		"the topic is a read-only mirror of another cluster; write there, or run mirror promote")
	errDrill = protocol.Errorf(protocol.PolicyViolation,
		"the topic is in a drill, and keeps its records for mirror discard")
	errPromoting = protocol.Errorf(protocol.NotEnoughReplicas,
		"the topic is a mirror that is being promoted, and takes records soon")
)

const sealedText = "the topic is read-only, since a standby cluster takes it over; write there"

// guard returns the answer to a request that the phase does not admit.
func (p *Preparer) guard(request any) (answer applier.Prepared, closed bool) {
	if p.copy.Frozen {
		if answer, closed = p.guardFrozen(request); closed {
			return answer, true
		}
	}
	phase := p.phase()
	if copied, is := request.(AppendCopied); is {
		err := p.admitCopied(&copied, phase)
		return applier.Prepared{Err: err}, err != nil
	}
	if phase == image.Writable {
		if r, is := request.(DeleteRecords); is && r.OfClient && p.config().Copy.InDrill() {
			return refuse(errDrill), true
		}
		return answer, false
	}
	restoring := phase == image.Restoring || phase == image.Adopting
	switch r := request.(type) {
	case Append:
		if restoring {
			return applier.Prepared{Err: errRestoring}, true
		}
		return p.refuseProducer(r.Batch, phase)
	case EndTransaction:
		if restoring {
			return applier.Prepared{Err: errRestoring}, true
		}
		if phase == image.Importing || phase == image.Sealed && p.isOpen(r.ProducerID) && !p.copy.Frozen {
			return answer, false
		}
		if r.Expected != nil {
			return refuse(errMirrored), true
		}
		// The coordinator would retry for ever. Its transaction has no records here, or is the source's to end.
		p.known.ended(r.TransactionMarker)
		return applier.Prepared{Answer: EndedTransaction{Offset: p.next - 1}, Confirm: true}, true
	case DeleteRecords:
		if phase == image.Adopting {
			return applier.Prepared{Err: errRestoring}, true
		}
		if r.OfClient && phase == image.Sealed {
			return refuse(protocol.Errorf(protocol.PolicyViolation, sealedText)), true
		}
		return refuse(errMirrored), r.OfClient && !restoring && phase != image.Importing
	}
	return answer, false
}

func (p *Preparer) refuseProducer(b batch.Batch, phase image.CopyPhase) (applier.Prepared, bool) {
	switch target := p.config().Copy; {
	case phase == image.Importing:
		return applier.Prepared{Err: errImporting}, true
	case phase == image.Sealed:
		// A retry of a batch that the standby has copied must not be sent there again.
		if original, _ := p.producers.Check(b); original != nil {
			return applier.Prepared{}, false
		}
		if b.IsTransactional() {
			return refuse(protocol.Errorf(protocol.PolicyViolation, sealedText)), true
		}
		return refuse(protocol.Errorf(protocol.NotEnoughReplicas, sealedText)), true
	case phase != image.Aborting && target.Is(image.Following):
		return refuse(errMirrored), true
	}
	return refuse(errPromoting), true
}

func (p *Preparer) admitCopied(r *AppendCopied, phase image.CopyPhase) error {
	switch {
	case r.During == image.Following:
		if r.Batch.Count() > 0 && r.Batch.LeaderEpoch() != p.copy.SourceEpoch {
			return ErrSessionEnded // A busy group has dropped the NoteSource before it.
		}
		return p.checkSession(r.Session)
	case r.During == phase, r.During == image.Importing && phase == image.Writable:
		return nil
	case r.During == image.Adopting:
		return ErrOvertaken
	case phase == image.Adopting, phase == image.Restoring:
		return errRestoring
	case r.During == image.Restoring:
		return errNotRestoring
	case phase == image.Sealed:
		return protocol.Errorf(protocol.PolicyViolation, sealedText)
	}
	return errMirrored
}

// isOpen reports whether a producer has an open transaction at the tail.
func (p *Preparer) isOpen(producer int64) (open bool) {
	p.producers.EachOpen(func(id int64, _ int16) { open = open || id == producer })
	return open
}

// prepareCopied checks nothing but the offset.
func (p *Preparer) prepareCopied(r AppendCopied) applier.Prepared {
	if err := p.checkPlace(r.Batch); err != nil {
		p.session = 0
		return refuse(err)
	}
	if r.Batch.IsControl() { // This leader may have found the transaction open.
		p.known.ended(partitionlog.TransactionMarker{ProducerID: r.Batch.ProducerID()})
	}
	epoch := copyEpoch(p.baseTerm, p.epoch, p.latest)
	if r.Forked {
		epoch = p.epoch
	}
	prepared := p.stamp(r.Batch, epoch)
	p.copy.took(r.Batch)
	return prepared
}
