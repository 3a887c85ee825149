package batch

// Modern up-converts a message of format v0 or v1 to a v2 batch.
//
// Deprecated: Use ToV2.
func (b Batch) Modern() (Batch, error) { return b.ToV2() }
