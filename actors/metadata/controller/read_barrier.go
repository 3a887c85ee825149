package controller

// ReadBarrier returns a request that changes nothing. Like any such request, it is answered after a quorum
// has confirmed the controller, and when the caller's node has the controller's image. That image includes
// every change that was committed before the request was sent.
//
// The request creates an empty list of ACLs, because controllers of every version understand that.
func ReadBarrier() any { return CreateACLs{} }
