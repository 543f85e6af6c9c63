// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"encoding/hex"
	"hash/fnv"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/coreos/go-systemd/v22/journal"
	"github.com/opencontainers/go-digest"
	"github.com/sirupsen/logrus"
)

const (
	// The hash of this text is the MESSAGE_ID, as in supervisord/base/event_id.h, so the text must not change.
	changeMessage = "tag or manifest changed"
	actionWrite   = "write"
	actionDelete  = "delete"
	queuedMax     = 4096
)

type change struct {
	action, repository, tag     string
	digest                      digest.Digest
	user, address, forwardedFor string
	isUnconfirmed               bool
}

// changeLog has a queue, so that no push waits for a journal whose disk hangs.
type changeLog struct {
	registryName string
	queue        chan change
	unwritten    sync.WaitGroup
	droppedCount atomic.Uint64
}

func newChangeLog(registryName string) *changeLog {
	return &changeLog{registryName: registryName, queue: make(chan change, queuedMax)}
}

func (l *changeLog) add(c change) {
	// The copies do not keep a large header in memory.
	c.user, c.forwardedFor = strings.Clone(sanitize(c.user)), strings.Clone(sanitize(c.forwardedFor))
	l.unwritten.Add(1)
	select {
	case l.queue <- c:
	default:
		l.unwritten.Done()
		l.droppedCount.Add(1)
	}
}

func (l *changeLog) run() {
	for c := range l.queue {
		l.write(c)
		l.unwritten.Done()
	}
}

func (l *changeLog) flush() {
	l.unwritten.Wait()
}

// listFields returns the names and values that are not empty.
func (l *changeLog) listFields(c change) (fields [][2]string) {
	add := func(name, value string) {
		if value != "" {
			fields = append(fields, [2]string{name, value})
		}
	}
	add("action", c.action)
	add("registry", l.registryName)
	add("repository", c.repository)
	add("tag", c.tag)
	add("digest", c.digest.String())
	add("user", c.user)
	add("address", c.address)
	add("forwarded_for", c.forwardedFor)
	if c.isUnconfirmed {
		add("unconfirmed", "yes")
	}
	if count := l.droppedCount.Swap(0); count > 0 {
		add("suppressed", strconv.FormatUint(count, 10))
	}
	return fields
}

func formatMessageID(message string) string {
	hash := fnv.New128a()
	hash.Write([]byte(message))
	return hex.EncodeToString(hash.Sum(nil))
}

func (l *changeLog) write(c change) {
	message, logFields := changeMessage, logrus.Fields{}
	journalFields := map[string]string{
		"MESSAGE_ID":        formatMessageID(changeMessage),
		"SYSLOG_IDENTIFIER": "regha-registry-" + l.registryName,
	}
	for _, field := range l.listFields(c) {
		name, value := field[0], field[1]
		message += " " + name + "=" + strconv.Quote(value)
		journalFields["REGHA_"+strings.ToUpper(name)], logFields[name] = value, value
	}
	if journal.Send(message, journal.PriInfo, journalFields) != nil {
		// The host has no journal. A separate logger has the registry's format, but not its level.
		logger := logrus.New()
		logger.SetFormatter(logrus.StandardLogger().Formatter)
		logger.WithFields(logFields).Info(changeMessage)
	}
}
