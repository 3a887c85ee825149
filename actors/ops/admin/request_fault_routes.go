package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// A test does not know which node its client will ask. So these routes act on all nodes that run, unless the
// parameter node names one: the node that is asked relays the request to each of the others.

// faultRelayTimeout bounds the wait for one other node. It is below the 5 s that a command waits for a list.
const faultRelayTimeout = 4 * time.Second

// faultCall is what a route does on each node.
type faultCall struct {
	method string
	name   string       // DELETE: the fault to remove, or "" for all
	fault  RequestFault // POST
}

func addRequestFault(o *Options, w http.ResponseWriter, r *http.Request) {
	call := faultCall{method: http.MethodPost}
	if !o.acceptsFaults(w) || !read(w, r, &call.fault) {
		return
	}
	if call.fault.Name == "" {
		call.fault.Name = fmt.Sprintf("fault-%08x", kit.Random.Uint32())
	}
	nodes, all := o.faultNodes(r)
	for i, node := range nodes {
		armed, refused := o.callFaults(r, node, call)
		if refused != nil {
			o.disarm(r, nodes[:i], call.fault.Name, refused)
			writeJSON(w, refused.status, Changed{Message: refused.answer})
			return
		}
		all.add(armed)
	}
	writeJSON(w, http.StatusOK, all)
}

// disarm removes a fault that another node has refused, so that no test relies on half of it. It goes on if
// the caller has left, and adds to the refusal where it has failed.
func (o *Options) disarm(r *http.Request, nodes []int32, name string, refused *refusal) {
	r = r.WithContext(context.WithoutCancel(r.Context()))
	for _, node := range nodes {
		if _, failed := o.callFaults(r, node, faultCall{method: http.MethodDelete, name: name}); failed != nil {
			refused.answer += fmt.Sprintf("; the fault %s is still armed on node %d", name, node)
		}
	}
}

func listRequestFaults(o *Options, w http.ResponseWriter, r *http.Request) {
	if o.acceptsFaults(w) {
		o.answerForAll(w, r, faultCall{method: http.MethodGet})
	}
}

func removeRequestFaults(o *Options, w http.ResponseWriter, r *http.Request) {
	if o.acceptsFaults(w) {
		o.answerForAll(w, r, faultCall{method: http.MethodDelete, name: r.PathValue("name")})
	}
}

// acceptsFaults responds with 404 and returns false unless the node allows faults.
func (o *Options) acceptsFaults(w http.ResponseWriter) bool {
	if o.RequestFaults == nil {
		text := fmt.Sprintf("node %d does not accept faults; admin.faults allows them, for tests only",
			o.Status().NodeID)
		writeJSON(w, http.StatusNotFound, Changed{Message: text})
	}
	return o.RequestFaults != nil
}

// answerForAll lists or removes faults on every node that it reaches, and fails if it has missed one. A node
// that responds with 404 has no such fault.
func (o *Options) answerForAll(w http.ResponseWriter, r *http.Request, call faultCall) {
	nodes, all := o.faultNodes(r)
	var missed []string
	for _, node := range nodes {
		faults, refused := o.callFaults(r, node, call)
		if refused != nil && refused.status != http.StatusNotFound {
			missed = append(missed, refused.answer)
		}
		all.add(faults)
	}
	switch {
	case len(missed) > 0:
		writeJSON(w, http.StatusBadGateway, Changed{Message: strings.Join(missed, "\n")})
	case call.name != "" && len(all.Faults) == 0:
		writeJSON(w, http.StatusNotFound, Changed{Message: fmt.Sprintf("no fault is named %q", call.name)})
	default:
		writeJSON(w, http.StatusOK, all)
	}
}

// faultNodes returns the nodes that a request is for, and a response that has only the nodes that are down.
func (o *Options) faultNodes(r *http.Request) (nodes []int32, empty RequestFaults) {
	own := o.Status().NodeID
	nodes, empty = []int32{own}, RequestFaults{Faults: []ArmedRequestFault{}}
	if callerOf(r).source == fromPeer || r.URL.Query().Get(nodeParameter) != "" || o.Cluster == nil {
		return nodes, empty
	}
	for _, node := range o.Cluster().Nodes {
		switch {
		case node.ID == own:
		case node.Alive && node.Registered:
			nodes = append(nodes, node.ID)
		default:
			empty.Down = append(empty.Down, node.ID)
		}
	}
	slices.Sort(nodes)
	return nodes, empty
}

// callFaults makes a call on one node, and returns the faults that it concerns there.
func (o *Options) callFaults(r *http.Request, node int32, call faultCall) ([]ArmedRequestFault, *refusal) {
	if node != o.Status().NodeID {
		return o.relayFaults(r, node, call)
	}
	added := 0
	if call.method == http.MethodPost {
		fault, err := call.fault.parse()
		if err == nil {
			added, err = o.RequestFaults.Add(fault)
		}
		if err != nil {
			return nil, &refusal{status: http.StatusBadRequest, answer: err.Error()}
		}
		o.Audit(auditCaller(r), audited("RequestFault", "FAULT:"+call.fault.Name), nil)
	}
	var faults []ArmedRequestFault
	for _, status := range o.RequestFaults.List() {
		armed := armedOn(node, status)
		if added != 0 && status.ID != added || call.name != "" && armed.Name != call.name {
			continue
		}
		if faults = append(faults, armed); call.method == http.MethodDelete {
			o.RequestFaults.Remove(status.ID)
			o.Audit(auditCaller(r), audited("RemoveRequestFault", "FAULT:"+armed.Name), nil)
		}
	}
	return faults, nil
}

func (o *Options) relayFaults(r *http.Request, node int32, call faultCall) ([]ArmedRequestFault, *refusal) {
	ctx, cancel := context.WithTimeout(r.Context(), faultRelayTimeout)
	defer cancel()
	var answer struct {
		RequestFaults
		Message string `json:"message"`
	}
	response, err := o.callPeer(ctx, node, call.relayed(callerOf(r)))
	if err == nil {
		err = json.NewDecoder(response.Body).Decode(&answer)
	}
	switch {
	case err == nil && response.StatusCode == http.StatusOK:
		return answer.Faults, nil
	case err == nil:
		return nil, &refusal{status: response.StatusCode, answer: answer.Message}
	}
	text := fmt.Sprintf("node %d does not answer: %v", node, err)
	return nil, &refusal{status: http.StatusBadGateway, answer: text}
}

// relayed returns the request for another node.
func (call faultCall) relayed(who caller) *http.Request {
	address := url.URL{Scheme: "http", Host: "node", Path: RequestFaultsPath}
	if call.name != "" {
		address.Path += "/" + call.name
	}
	request := &http.Request{Method: call.method, URL: &address, Header: http.Header{}}
	if call.method == http.MethodPost {
		body, _ := json.Marshal(call.fault) // It has only strings and numbers.
		request.Body, request.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		request.Header.Set("Content-Type", "application/json")
	}
	nameCaller(request, who)
	return request
}
