// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sirupsen/logrus"
)

// Each lane has its own places, so that its uploads do not wait for those of another lane.
type lane int

const (
	smallLane lane = iota
	largeLane
)

// The share of the total memory that the running uploads of each lane may take.
var lanePercent = [...]int64{smallLane: 11, largeLane: 22}

const (
	placesMin    = 2         // For each lane, however short the memory is.
	marginBytes  = 128 << 20 // Further uploads leave this much available.
	pollInterval = 500 * time.Millisecond
	// After this wait behind slow clients, an upload may exceed the share of its lane.
	longWait = 2 * stallTimeout
	// An upload is stalled if its client needs more than stallTimeout for progressBytes.
	stallTimeout  = 10 * time.Second
	progressBytes = 160 << 10
)

// progress measures only the time spent waiting for the client, so a slow store makes no upload stalled.
type progress struct {
	bytes     int
	waited    time.Duration
	stalledAt atomic.Pointer[time.Time] // nil between two reads.
}

func (p *progress) beginRead() {
	deadline := time.Now().Add(stallTimeout - p.waited)
	p.stalledAt.Store(&deadline)
}

func (p *progress) endRead(count int) {
	p.waited = stallTimeout - time.Until(*p.stalledAt.Swap(nil))
	if p.bytes += count; p.bytes >= progressBytes {
		p.bytes, p.waited = 0, 0
	}
}

func (p *progress) isStalled() bool {
	deadline := p.stalledAt.Load()
	return deadline != nil && time.Now().After(*deadline)
}

type place struct {
	lane          lane
	client        string // The address and port.
	isMultiplexed bool
	interrupt     func() // Makes the read from the client fail.
	progress      progress
	enteredAt     time.Time
	startedAt     time.Time
	isEvicted     atomic.Bool
	granted       chan struct{} // nil outside the queue.
}

type uploadQueue struct {
	bytesPerUpload int64
	storingMax     int // Large uploads that wait for the store, not for their clients.
	readMemory     func() memory

	lock             sync.Mutex
	running, waiting [len(lanePercent)][]*place
	poll             *time.Timer
}

// enter returns when the upload may open its writer. Call leave even after an error.
func (queue *uploadQueue) enter(ctx context.Context, p *place) error {
	p.granted, p.enteredAt = make(chan struct{}), time.Now()
	queue.update(func() { queue.waiting[p.lane] = append(queue.waiting[p.lane], p) })
	select {
	case <-p.granted:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func without(places []*place, p *place) []*place {
	return slices.DeleteFunc(places, func(other *place) bool { return other == p })
}

func (queue *uploadQueue) leave(p *place) {
	if p.granted == nil {
		return
	}
	queue.update(func() {
		p.granted = nil
		queue.running[p.lane] = without(queue.running[p.lane], p)
		queue.waiting[p.lane] = without(queue.waiting[p.lane], p)
		// Uploads often stall together, and each would take its turn to time out. The newest one goes first.
		if waiting := queue.waiting[p.lane]; p.isEvicted.Load() && len(waiting) > 0 && queue.hasRoom(p.lane, 100) {
			queue.start(waiting[len(waiting)-1])
		}
	})
}

// update makes a change under the lock, and then starts all uploads that may run.
func (queue *uploadQueue) update(change func()) {
	queue.lock.Lock()
	defer queue.lock.Unlock()
	change()
	for l := range lane(len(lanePercent)) {
		for len(queue.waiting[l]) > 0 && queue.hasRoom(l, lanePercent[l]) {
			queue.start(queue.waiting[l][0])
		}
	}
	for _, p := range slices.Concat(queue.waiting[:]...) {
		if queue.blocksRunningUpload(p) {
			queue.start(p)
		} else if queue.poll == nil {
			queue.poll = time.AfterFunc(pollInterval, func() { queue.update(queue.handlePoll) })
		}
	}
}

func (queue *uploadQueue) start(p *place) {
	queue.waiting[p.lane] = without(queue.waiting[p.lane], p)
	queue.running[p.lane] = append(queue.running[p.lane], p)
	p.startedAt = time.Now()
	close(p.granted)
}

// The available memory accounts for downloads and other registries. The running uploads may not show in it yet.
func (queue *uploadQueue) hasRoom(l lane, percent int64) bool {
	if len(queue.running[l]) < placesMin {
		return true
	}
	if l == largeLane && queue.isStoreBusy() {
		return false
	}
	laneBytes := int64(len(queue.running[l])+1) * queue.bytesPerUpload
	allBytes := int64(len(slices.Concat(queue.running[:]...))+1) * queue.bytesPerUpload
	amount := queue.readMemory()
	return laneBytes <= amount.total/100*percent && allBytes <= amount.available-marginBytes
}

func countReading(places []*place) (count int) {
	for _, p := range places {
		if p.progress.stalledAt.Load() != nil {
			count++
		}
	}
	return count
}

// More uploads would not make a busy store faster, but delay every request. Huge layers must not block all others.
func (queue *uploadQueue) isStoreBusy() bool {
	running := queue.running[largeLane]
	return len(running)-countReading(running) >= queue.storingMax && time.Since(running[len(running)-1].startedAt) < longWait
}

// An unread stream of HTTP/2 uses up the window of its whole connection (RFC 9113 section 6.9.1).
func (queue *uploadQueue) blocksRunningUpload(p *place) bool {
	sharesConnection := func(other *place) bool { return other.client == p.client }
	return p.isMultiplexed && slices.ContainsFunc(slices.Concat(queue.running[:]...), sharesConnection)
}

func (queue *uploadQueue) handlePoll() {
	queue.poll = nil
	for l := range lane(len(lanePercent)) {
		queue.evictStalled(l)
		if queue.isHeldUpByClients(l) && queue.hasRoom(l, 100) {
			queue.start(queue.waiting[l][0])
		}
	}
}

func (queue *uploadQueue) isHeldUpByClients(l lane) bool {
	running, waiting := queue.running[l], queue.waiting[l]
	return len(waiting) > 0 && time.Since(waiting[0].enteredAt) > longWait && 4*countReading(running) > 3*len(running)
}

// evictStalled ends at most one stalled upload for each waiting one.
func (queue *uploadQueue) evictStalled(l lane) {
	wantedCount := len(queue.waiting[l])
	for _, p := range queue.running[l] {
		if wantedCount > 0 && p.progress.isStalled() && !p.isEvicted.Swap(true) {
			logrus.WithField("http.request.remoteaddr", p.client).Warn("ending a stalled upload, because others wait")
			p.interrupt()
		}
		if p.isEvicted.Load() {
			wantedCount--
		}
	}
}
