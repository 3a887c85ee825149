package answers

import (
	"encoding/binary"
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"io"
	"net"
	"os"
	"reflect"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// patience is how long anything may take.
const patience = 20 * time.Second

// cluster is what the first line of a file asks for.
type cluster struct {
	Nodes      int
	ACLs       bool
	SuperUsers string
	Open       bool // whatever no ACL is about is allowed
}

// nodes are those of a cluster, by ids from 1 on.
type nodes interface {
	dial(node int32) (net.Conn, error)
	stop(node int32) error
	start(node int32) error
}

// player sends the requests of a file.
type player struct {
	nodes  nodes
	size   int // of the cluster
	kept   values
	lines  map[string]*line
	number int32
	given  time.Duration // for an answer
	pause  time.Duration // before a request that is to be settled is sent again
}

// line is a connection with the requests that are not answered yet.
type line struct {
	conn    net.Conn
	waiting []sent
}

func (p *player) close() {
	for _, l := range p.lines {
		_ = l.conn.Close() // nothing more is sent
	}
}

// play does one step and returns the answer, nil if the step has none. For a request that is to be settled it
// asks again until enough says so of an answer.
func (p *player) play(statement ast.Stmt, enough func(answer []string) bool) (answer []string, err error) {
	node := int64(1)
	if label, ok := statement.(*ast.LabeledStmt); ok {
		if node, err = p.kept.integer(label.Label); err != nil {
			return nil, err
		}
		statement = label.Stmt
	}
	switch s := statement.(type) {
	case *ast.SendStmt:
		name := s.Chan.(*ast.Ident).Name
		return nil, p.send(int32(node), name, s.Value)
	case *ast.AssignStmt:
		if s.Tok != token.DEFINE {
			break
		}
		name := s.Lhs[0].(*ast.Ident).Name
		if sum, ok := s.Rhs[0].(*ast.BinaryExpr); ok {
			value, err := p.kept.eval(sum)
			p.kept[name] = kept{"", value}
			return nil, err
		}
		return p.ask(int32(node), s.Rhs[0], name, enough)
	case *ast.ExprStmt:
		if call, ok := s.X.(*ast.CallExpr); ok {
			if done, err := p.do(call); done {
				return nil, err
			}
		}
		return p.ask(int32(node), s.X, "", enough)
	}
	return nil, fmt.Errorf("%T is nothing to do here", statement)
}

// do does what is no request.
func (p *player) do(call *ast.CallExpr) (done bool, err error) {
	name, _ := call.Fun.(*ast.Ident)
	if name == nil || name.Name != "stop" && name.Name != "start" && name.Name != "wait" {
		return false, nil
	}
	n, err := p.kept.integer(call.Args[0])
	switch {
	case err != nil:
	case name.Name == "stop":
		err = p.nodes.stop(int32(n))
	case name.Name == "start":
		if err = p.nodes.start(int32(n)); err == nil {
			err = p.await(p.size)
		}
	default:
		time.Sleep(time.Duration(n) * time.Millisecond)
	}
	return true, err
}

// ask sends a request and waits for its answer, of which the expression may name a part to keep.
func (p *player) ask(node int32, e ast.Expr, keep string, enough func([]string) bool) ([]string, error) {
	request, path := split(e)
	again := func([]string) bool { return false }
	if call, ok := request.(*ast.CallExpr); ok {
		switch name, _ := call.Fun.(*ast.Ident); name.Name {
		case "settled":
			request, again = call.Args[0], func(answer []string) bool { return !enough(answer) }
		case "ready":
			request, again = call.Args[0], isPassing
		}
	}
	for end := time.Now().Add(3 * patience); ; {
		name := "first"
		if receive, ok := request.(*ast.UnaryExpr); ok && receive.Op == token.ARROW {
			name = receive.X.(*ast.Ident).Name
		} else if err := p.send(node, name, request); err != nil {
			return nil, err
		}
		answer, err := p.receive(node, name)
		if err != nil {
			return nil, err
		}
		text := describe(answer, p.kept)
		if again(text) {
			if time.Now().After(end) {
				return nil, fmt.Errorf("the answer is still %q after %v", text, 3*patience)
			}
			time.Sleep(p.pause)
			continue
		}
		if keep != "" {
			err = p.keep(keep, answer, path)
		}
		return text, err
	}
}

// passing are codes that an answer has while something is still on its way.
var passing = regexp.MustCompile(`=(COORDINATOR_\w+|NOT_COORDINATOR|LEADER_NOT_AVAILABLE|UNKNOWN_TOPIC\w+|CONCURRENT_\w+)`)

func isPassing(answer []string) bool { return passing.MatchString(strings.Join(answer, " ")) }

// split parts Request{...}.Topics[0].TopicID into the request and the way from it.
func split(e ast.Expr) (request ast.Expr, path []ast.Expr) {
	for {
		switch inner := e.(type) {
		case *ast.SelectorExpr:
			path, e = append(path, inner.Sel), inner.X
		case *ast.IndexExpr:
			path, e = append(path, inner.Index), inner.X
		case *ast.ParenExpr:
			e = inner.X
		default:
			return e, path
		}
	}
}

func (p *player) keep(name string, answer any, path []ast.Expr) error {
	v, last := reflect.ValueOf(answer), ""
	for i := len(path) - 1; i >= 0; i-- {
		v = reflect.Indirect(v)
		field, ok := path[i].(*ast.Ident)
		switch {
		case ok && v.Kind() == reflect.Struct:
			v, last = v.FieldByName(field.Name), field.Name
		case !ok && v.Kind() == reflect.Slice:
			at, err := p.kept.integer(path[i])
			if err != nil || at >= int64(v.Len()) {
				return fmt.Errorf("%s: the answer has %d elements there", name, v.Len())
			}
			v = v.Index(int(at))
		default:
			return fmt.Errorf("%s: the answer has no such field", name)
		}
		if !v.IsValid() {
			return fmt.Errorf("%s: the answer has no such field", name)
		}
	}
	if v = reflect.Indirect(v); !v.IsValid() {
		return fmt.Errorf("%s: the answer has nothing there", name)
	}
	p.kept[name] = kept{last, v.Interface()}
	return nil
}

func (p *player) send(node int32, name string, request ast.Expr) error {
	name = fmt.Sprint(name, " to ", node)
	p.number++
	s, err := p.kept.frame(request, p.number)
	if err != nil {
		return err
	}
	l := p.lines[name]
	if l == nil {
		l = new(line)
		if l.conn, err = p.nodes.dial(node); err != nil {
			return err
		}
		p.lines[name] = l
	}
	if produce, is := s.request.(*kmsg.ProduceRequest); !is || produce.Acks != 0 {
		l.waiting = append(l.waiting, s)
	}
	if _, err := l.conn.Write(s.frame); err != nil && !hungUp(err) { // reading tells
		return err
	}
	return nil
}

// receive returns the next answer on a connection, or a word for what came in its place.
func (p *player) receive(node int32, name string) (any, error) {
	name = fmt.Sprint(name, " to ", node)
	l := p.lines[name]
	if l == nil || len(l.waiting) == 0 {
		return nil, fmt.Errorf("nothing was sent there")
	}
	s := l.waiting[0]
	l.waiting = l.waiting[1:]
	answer, err := l.read(s, p.given)
	if word, is := answer.(string); is {
		_ = l.conn.Close() // of no more use
		delete(p.lines, name)
		return word, nil
	}
	return answer, err
}

func (l *line) read(s sent, given time.Duration) (any, error) {
	if err := l.conn.SetReadDeadline(time.Now().Add(given)); err != nil {
		return nil, err
	}
	head := make([]byte, 8)
	if _, err := io.ReadFull(l.conn, head); errors.Is(err, os.ErrDeadlineExceeded) {
		return silent, nil
	} else if err != nil {
		return closed, nil
	}
	body := make([]byte, binary.BigEndian.Uint32(head)-4)
	if _, err := io.ReadFull(l.conn, body); err != nil {
		return closed, nil
	}
	if got, want := head[4:], s.frame[atNumber:atNumber+4]; string(got) != string(want) {
		return nil, fmt.Errorf("the answer to request %x has the number %x", want, got)
	}
	response, err := s.answer(body)
	if err != nil {
		return nil, fmt.Errorf("an answer that cannot be read: %w", err)
	}
	return response, nil
}

func hungUp(err error) bool {
	return errors.Is(err, io.ErrClosedPipe) || strings.Contains(err.Error(), "reset") || strings.Contains(err.Error(), "pipe")
}

// await returns when a cluster is whole.
func (p *player) await(size int) error {
	for end := time.Now().Add(3 * patience); time.Now().Before(end); time.Sleep(p.pause) {
		for node := int32(1); node <= int32(size); node++ {
			if !p.knows(node, size) {
				break
			}
			if node == int32(size) {
				return nil
			}
		}
	}
	return fmt.Errorf("the cluster is not whole after %v", 3*patience)
}

func (p *player) knows(node int32, size int) bool {
	if p.send(node, "first", &ast.CompositeLit{Type: ast.NewIdent("DescribeCluster")}) != nil {
		return false
	}
	answer, _ := p.receive(node, "first")
	described, ok := answer.(*kmsg.DescribeClusterResponse)
	return ok && len(described.Brokers) == size
}
