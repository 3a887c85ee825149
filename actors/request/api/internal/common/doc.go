// Package common holds the code that request handlers of several subjects use. It handles no API itself, and
// only the packages under actors/request/api import it.
//
//	ClusterView      looks up brokers, leaders, ISRs and local replicas in one metadata image
//	ChangeTask       submits metadata changes to the controller
//	CoordinatorTask  sends requests to group or transaction coordinators
//	ProposalTask     sends proposals to the Raft groups of local replicas
//	Audited          records the changes that a task has made in the audit log
//
// This package is not part of the supported API.
package common
