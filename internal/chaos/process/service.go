package process

import (
	"sync"
	"time"
)

// Service keeps a process running, as systemd does. It is safe for concurrent use.
type Service struct {
	Launch func() (*Process, error)
	// OnExit hears of a process that has exited although this program has not ended it, with nil for the exit
	// status 0, and of a Launch that has failed. If it returns false, the service is finished.
	OnExit func(err error) (restart bool)
	// Pause is the time between such an exit and the next start.
	Pause time.Duration

	mu       sync.Mutex
	current  *Process // is nil between an exit and the next start
	held     bool
	finished bool
}

// Start starts the first process.
func (s *Service) Start() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.start()
}

// start does nothing if the service runs or should not run. The caller holds mu.
func (s *Service) start() error {
	if s.current != nil || s.held || s.finished {
		return nil
	}
	started, err := s.Launch()
	if err != nil {
		return err
	}
	s.current = started
	go func() {
		<-started.Exited()
		s.onExit(started.WasEnded(), started.Err())
	}()
	return nil
}

func (s *Service) onExit(wasEnded bool, err error) {
	restart := wasEnded || s.OnExit(err)
	s.mu.Lock()
	s.current, s.finished = nil, s.finished || !restart
	s.mu.Unlock()
	if !wasEnded && restart {
		time.Sleep(s.Pause)
	}
	s.restart()
}

func (s *Service) restart() {
	for err := s.Start(); err != nil; err = s.Start() {
		if !s.OnExit(err) {
			s.Finish()
		}
		time.Sleep(s.Pause)
	}
}

// Hold gives the caller the running process, to kill or freeze it. Until Release, the service starts no other
// process and Hold returns nil. It also returns nil if no process runs.
func (s *Service) Hold() *Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held || s.finished || s.current == nil || s.current.HasExited() {
		return nil
	}
	s.held = true
	return s.current
}

// Release ends a Hold, and starts the next process if the held one has ended.
func (s *Service) Release() {
	s.mu.Lock()
	s.held = false
	err := s.start()
	s.mu.Unlock()
	if err != nil {
		go s.restart()
	}
}

// Finish keeps the service from starting another process. It returns the one that still runs, or nil.
func (s *Service) Finish() *Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished = true
	return s.current
}

// IsFinished reports whether the service starts no further process.
func (s *Service) IsFinished() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finished
}
