// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"bytes"
	"net"
	"sync"
	"time"
)

const (
	// These two are as in supervisord/policy/access/record.h.
	accessSocket     = "/run/regha/reghad/access.sock"
	datagramBytesMax = 32 << 10

	// A datagram for each request would cost more CPU time than everything else here.
	batchDelay = time.Second
	// An empty datagram shows reghad that no records means no requests.
	presenceInterval = 5 * time.Second
	pendingBytesMax  = 4 << 20
)

// accessSender sends records to reghad. No request waits for it: it drops records while reghad is absent or hangs.
type accessSender struct {
	path, header string
	wakeUp       chan struct{}

	pendingLock sync.Mutex
	pending     []byte

	sendLock sync.Mutex
}

func newAccessSender(path, registryName string) *accessSender {
	return &accessSender{path: path, header: registryName + ": ", wakeUp: make(chan struct{}, 1)}
}

func (s *accessSender) add(record []byte) {
	s.pendingLock.Lock()
	defer s.pendingLock.Unlock()
	if len(s.pending) == 0 {
		select {
		case s.wakeUp <- struct{}{}:
		default:
		}
	}
	if len(s.pending)+len(record) <= pendingBytesMax {
		s.pending = append(s.pending, record...)
	}
}

func (s *accessSender) takePending() []byte {
	s.pendingLock.Lock()
	defer s.pendingLock.Unlock()
	records := s.pending
	s.pending = nil
	return records
}

// flush connects each time, because reghad creates a new socket when it restarts.
func (s *accessSender) flush() {
	s.sendLock.Lock()
	defer s.sendLock.Unlock()
	records := s.takePending()
	connection, err := net.Dial("unixgram", s.path)
	if err != nil {
		return
	}
	defer connection.Close()
	for {
		length := bytes.LastIndexByte(records[:min(len(records), datagramBytesMax-len(s.header))], '\n') + 1
		_, err := connection.Write(append([]byte(s.header), records[:length]...))
		records = records[length:]
		if err != nil || length == 0 || len(records) == 0 {
			return
		}
	}
}

func (s *accessSender) run() {
	for {
		s.flush()
		select {
		case <-s.wakeUp:
			time.Sleep(batchDelay)
		case <-time.After(presenceInterval):
		}
	}
}
