//go:build linux

package main

import (
	"crypto/rand"
	"errors"
	"sort"
	"sync"
)

// topic is a name, an id and its partitions.
type topic struct {
	name       string
	id         [16]byte
	partitions []*partition

	mu    sync.Mutex // It also guards end and batches of the partitions.
	files []*logFile // that hold batches of the topic, oldest first
}

// partition is the list of its batches in the log.
type partition struct {
	topic   *topic
	next    int64 // the next offset to assign; only the committer uses it
	end     int64 // the offset after the durable batches
	batches []position
}

// extent is a range of a log file.
type extent struct {
	file       *logFile
	at, length int64
}

// position is where the batch with a base offset lies.
type position struct {
	offset int64
	extent
}

func (s *server) create(name string, partitions int) {
	t := &topic{name: name, partitions: make([]*partition, max(partitions, 1))}
	_, _ = rand.Read(t.id[:]) // never fails
	for i := range t.partitions {
		t.partitions[i] = &partition{topic: t}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.topics[name] = t
}

// remove deletes a topic, and the log files that nothing else uses.
func (s *server) remove(name string) (err error) {
	s.mu.Lock()
	t := s.topics[name]
	delete(s.topics, name)
	s.mu.Unlock()
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, file := range t.files {
		err = errors.Join(err, file.release())
	}
	return err
}

// find returns a topic by its name or, if that is empty, by its id; nil if there is none.
func (s *server) find(name string, id [16]byte) *topic {
	s.mu.Lock()
	defer s.mu.Unlock()
	if name != "" {
		return s.topics[name]
	}
	for _, t := range s.topics {
		if t.id == id {
			return t
		}
	}
	return nil
}

// publish shows a durable batch of count records to readers.
func (p *partition) publish(where extent, count int64) {
	t := p.topic
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.files) == 0 || t.files[len(t.files)-1] != where.file {
		where.file.users.Add(1)
		t.files = append(t.files, where.file)
	}
	p.batches = append(p.batches, position{p.end, where})
	p.end += count
}

// read returns whole batches, beginning with the one that contains offset, their length, and the log end
// offset. Only a first batch may exceed most bytes.
func (p *partition) read(offset, most int64) (batches []position, length, end int64) {
	p.topic.mu.Lock()
	defer p.topic.mu.Unlock()
	if offset >= p.end || most <= 0 {
		return nil, 0, p.end
	}
	first := sort.Search(len(p.batches), func(i int) bool { return p.batches[i].offset > offset }) - 1
	batches = p.batches[first:]
	for i, b := range batches {
		if i > 0 && length+b.length > most {
			return batches[:i], length, p.end
		}
		length += b.length
	}
	return batches, length, p.end
}
