// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Each lane has its own places, so that its uploads do not wait for those of another lane.
type lane int

const (
	smallLane lane = iota
	largeLane
	laneCount
)

// The share of the total memory that the running uploads of each lane may take, not counting those of slow clients.
var lanePercent = [laneCount]int64{smallLane: 11, largeLane: 22}

const (
	// A client can write such a body into socket buffers, which starts containerd's timeout for the response.
	smallBodyBytesMax = 8 << 20
	// What Garage needs for one large upload, including the copies that the other nodes' uploads send to it.
	storeBytesMax = 8 << 20
	placesMin     = 2         // For each lane, however short the memory is.
	marginBytes   = 128 << 20 // Further uploads leave this much available.
	pollInterval  = 500 * time.Millisecond
	// Even a busy store gets another upload after this time, so that huge layers cannot block all others.
	busyStoreInterval = 20 * time.Second
)

type place struct {
	lane             lane
	bytes            int64  // The reservation.
	sharedConnection string // The client's address and port with HTTP/2, and otherwise empty.
	suspend          func() // Makes a stalled upload release its memory and leave the queue.
	progress         progress
	startedAt        time.Time
	granted          chan struct{}
}

func (p *place) describe(length, bufferBytes int64) {
	if length == unknownLength || length > smallBodyBytesMax {
		p.lane = largeLane
	}
	p.bytes = 2*bufferBytes + min(bufferBytes, storeBytesMax) // Go's heap grows to twice the live data.
}

func sumBytes(places []*place) (sum int64) {
	for _, p := range places {
		sum += p.bytes
	}
	return sum
}

type uploadQueue struct {
	partBytes  int64
	storingMax int // Large uploads that wait for the store, not for their clients.
	readMemory func() memory

	lock             sync.Mutex
	running, waiting [laneCount][]*place
	isTurnOfNewest   [laneCount]bool
	poll             *time.Timer
}

// enter returns when the upload may fill its buffer. Call leave even after an error.
func (queue *uploadQueue) enter(ctx context.Context, p *place) error {
	queue.leave(p) // After a failed attempt.
	p.granted = make(chan struct{})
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
	if p.granted == nil { // Most requests never enter.
		return
	}
	queue.update(func() {
		queue.running[p.lane] = without(queue.running[p.lane], p)
		queue.waiting[p.lane] = without(queue.waiting[p.lane], p)
	})
}

// update makes a change under the lock, and then starts all uploads that may run.
func (queue *uploadQueue) update(change func()) {
	queue.lock.Lock()
	defer queue.lock.Unlock()
	change()
	for l := range laneCount {
		for p := queue.next(l); p != nil && queue.mayStart(p); p = queue.next(l) {
			queue.isTurnOfNewest[l] = !queue.isTurnOfNewest[l]
			queue.start(p)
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

// next alternates between the oldest and the newest upload. None starves, and a push that arrives after a burst does not
// wait for all of it. The queue cannot see that a layer without a length is small, or that a waiting client has vanished.
func (queue *uploadQueue) next(l lane) *place {
	waiting := queue.waiting[l]
	switch {
	case len(waiting) == 0:
		return nil
	case queue.isTurnOfNewest[l]:
		return waiting[len(waiting)-1]
	default:
		return waiting[0]
	}
}

func (queue *uploadQueue) start(p *place) {
	queue.waiting[p.lane] = without(queue.waiting[p.lane], p)
	queue.running[p.lane] = append(queue.running[p.lane], p)
	p.startedAt = time.Now()
	close(p.granted)
}

func (queue *uploadQueue) mayStart(p *place) bool {
	if len(queue.running[p.lane]) < placesMin {
		return true
	}
	if p.lane == largeLane && queue.isStoreBusy() {
		return false
	}
	amount := queue.readMemory()
	return queue.fitsShare(p, amount) && queue.fitsMemory(p, amount)
}

func countStoring(places []*place) (count int) {
	for _, p := range places {
		if !p.progress.isWaiting() {
			count++
		}
	}
	return count
}

// More uploads would not make a busy store faster, but delay every request.
func (queue *uploadQueue) isStoreBusy() bool {
	running := queue.running[largeLane]
	return countStoring(running) >= queue.storingMax && time.Since(running[len(running)-1].startedAt) < busyStoreInterval
}

// Slow clients do not count while they leave the store idle. On saturated CPUs, every client can seem slow.
func (queue *uploadQueue) fitsShare(p *place, amount memory) bool {
	counted := queue.running[p.lane]
	if 4*countStoring(counted) < len(counted) {
		counted = slices.DeleteFunc(slices.Clone(counted), func(other *place) bool { return other.progress.isSlow() })
	}
	return len(counted) == 0 || sumBytes(counted)+p.bytes <= amount.total/100*lanePercent[p.lane]
}

// The available memory accounts for downloads and other registries. The running uploads may not show in it yet.
func (queue *uploadQueue) fitsMemory(p *place, amount memory) bool {
	return sumBytes(slices.Concat(queue.running[:]...))+p.bytes <= amount.available-marginBytes
}

// An unread stream of HTTP/2 uses up the window of its whole connection (RFC 9113 section 6.9.1).
func (queue *uploadQueue) blocksRunningUpload(p *place) bool {
	sharesConnection := func(other *place) bool { return other.sharedConnection == p.sharedConnection }
	return p.sharedConnection != "" && slices.ContainsFunc(slices.Concat(queue.running[:]...), sharesConnection)
}

// handlePoll suspends at most one stalled upload for each one that waits for memory.
func (queue *uploadQueue) handlePoll() {
	queue.poll = nil
	amount, wantedCount := queue.readMemory(), 0
	for l := range laneCount {
		if p := queue.next(l); p != nil && !queue.fitsMemory(p, amount) {
			wantedCount += len(queue.waiting[l])
		}
	}
	for _, p := range slices.Concat(queue.running[:]...) {
		if wantedCount > 0 && p.progress.isStalled() {
			wantedCount--
			go p.suspend()
		}
	}
}
