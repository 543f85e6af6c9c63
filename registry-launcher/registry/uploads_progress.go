// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"sync"
	"time"
)

const (
	// An upload is stalled if it has waited this long for one batch of data.
	stallTimeout = 10 * time.Second
	// An upload is slow if it lags behind this rate by more than stallTimeout. A stalled upload is therefore slow too.
	fastBytesPerSecond = 1 << 20
)

// progress measures only the time spent waiting for the client, so a slow store makes no upload slow or stalled.
type progress struct {
	lock         sync.Mutex
	waitingSince time.Time // Zero while the upload does not wait for its client.
	lag          time.Duration
}

func (p *progress) beginWait(receivedBytes int) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.lag = max(0, p.lag-time.Duration(receivedBytes)*time.Second/fastBytesPerSecond)
	p.waitingSince = time.Now()
}

func (p *progress) endWait() {
	p.lock.Lock()
	defer p.lock.Unlock()
	// The limit lets a client that has paused count as fast again soon.
	p.lag = min(p.lag+p.currentWait(), 2*stallTimeout)
	p.waitingSince = time.Time{}
}

// currentWait needs the lock.
func (p *progress) currentWait() time.Duration {
	if p.waitingSince.IsZero() {
		return 0
	}
	return time.Since(p.waitingSince)
}

func (p *progress) isWaiting() bool {
	p.lock.Lock()
	defer p.lock.Unlock()
	return !p.waitingSince.IsZero()
}

func (p *progress) isSlow() bool {
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.lag+p.currentWait() > stallTimeout
}

func (p *progress) isStalled() bool {
	p.lock.Lock()
	defer p.lock.Unlock()
	return p.currentWait() > stallTimeout
}
