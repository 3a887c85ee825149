package audit

// flush makes the actor write the queued records to the audit topic.
type flush struct{}

// overdue signals that the write with this token has timed out.
type overdue struct{ write uint64 }

// report makes the actor say how many events were left out.
type report struct{}
