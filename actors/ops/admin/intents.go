package admin

import (
	"errors"
	"fmt"
	"net/http"
)

// CancelRemoval makes a draining node active again. The replicas that have moved stay where they are.
type CancelRemoval struct {
	ID int32 `json:"node_id"`
}

// Maintenance starts or ends the maintenance of a node. The error is ErrStored while a node in maintenance
// leads partitions that another node can lead.
type Maintenance struct {
	ID *int32 `json:"node_id,omitempty"` // the handler replaces nil with the node that is asked
	On *bool  `json:"on"`
}

// AutomaticMoves allows or forbids the moves that nobody has asked for.
type AutomaticMoves struct {
	On *bool `json:"on"`
}

func (m CancelRemoval) check() error { return checkID(m.ID) }

func (m Maintenance) check() error { return errors.Join(checkID(*m.ID), checkSwitch(m.On)) }

func (m AutomaticMoves) check() error { return checkSwitch(m.On) }

func checkSwitch(on *bool) error {
	if on == nil {
		return errors.New("on: is missing; it is true or false")
	}
	return nil
}

func cancelRemoval(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		request := CancelRemoval{ID: -1}
		if read(w, r, &request) {
			o.answer(w, r, request, &request.ID, fmt.Sprintf(
				"node %d is not being removed now; replicas that have moved are not moved back", request.ID))
		}
	}
}

func setMaintenance(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request Maintenance
		if !read(w, r, &request) {
			return
		}
		if request.ID == nil {
			request.ID = new(o.Status().NodeID)
		}
		done := "node %d is not in maintenance"
		if request.On != nil && *request.On {
			done = "node %d is in maintenance"
		}
		o.answer(w, r, request, request.ID, fmt.Sprintf(done, *request.ID))
	}
}

func setAutomaticMoves(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request AutomaticMoves
		if !read(w, r, &request) {
			return
		}
		done := "automatic moves are off: running moves finish, and failed nodes are not repaired"
		if request.On != nil && *request.On {
			done = "automatic moves are on"
		}
		o.answer(w, r, request, nil, done)
	}
}
