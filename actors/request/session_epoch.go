package request

// NextSessionEpoch returns the epoch that follows epoch in a fetch session or a share session. Epochs count
// from 1 up and start again at 1, because 0 and -1 have a meaning of their own.
func NextSessionEpoch(epoch int32) int32 {
	if epoch == 1<<31-1 {
		return 1
	}
	return epoch + 1
}
