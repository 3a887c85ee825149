package applier

// DataLossError reports that a replica has lost durable data: files are missing, or the whole data directory
// is an older copy. If the replica continued, it might contradict its earlier votes and acknowledgements, and
// rebuilding it does not help. The node has to stop until an operator intervenes. An Open function may return
// this error.
type DataLossError struct {
	Err error
	// Accepted says that the operator has accepted the loss: the node goes on without this replica.
	Accepted bool
}

// Error implements error.
func (e *DataLossError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *DataLossError) Unwrap() error { return e.Err }

// Explained implements kit.Explained: it is no fault of the program.
func (e *DataLossError) Explained() {}
