// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"

	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/sirupsen/logrus"
)

// A writer collects this much before it needs a place. A shorter body, such as an image's configuration, never waits.
const batchBytes = 64 << 10

// Amazon S3's limits for a part. The driver continues after a shorter one by copying the whole upload as one part.
const (
	partBytesMin = 5 << 20
	partBytesMax = 5 << 30
)

var errClosed = errors.New("already closed")

// closedWriter replaces a writer of the S3 driver, which would keep its buffer in memory even after it is closed.
type closedWriter struct{ size int64 }

func (w closedWriter) Size() int64                { return w.size }
func (closedWriter) Write([]byte) (int, error)    { return 0, errClosed }
func (closedWriter) Commit(context.Context) error { return errClosed }
func (closedWriter) Cancel(context.Context) error { return errClosed }
func (closedWriter) Close() error                 { return errClosed }

// queuedWriter passes data to the S3 driver's writer only while its upload has a place.
//
// The queue can suspend a stalled upload. The driver's writer then stores what it has, and is closed. It is opened again
// when more data arrives, as for the next chunk of a chunked upload. The client waits for a new place, and perhaps for
// the driver's copy of the upload.
type queuedWriter struct {
	ctx    context.Context
	upload *upload
	store  driver.StorageDriver
	path   string
	batch  []byte

	lock        sync.Mutex        // suspend() runs in a goroutine of its own.
	inner       driver.FileWriter // A closedWriter during a suspension.
	bufferBytes int64             // The most that the driver will buffer.
	hasPlace    bool
	isSuspended bool
	suspendErr  error
	remainder   []byte // What a suspension has taken from the driver's buffer instead of storing it.
}

func openQueuedWriter(ctx context.Context, u *upload, store driver.StorageDriver, path string, isAppend bool) (driver.FileWriter, error) {
	w := &queuedWriter{ctx: ctx, upload: u, store: store, path: path, bufferBytes: u.queue.partBytes}
	if err := w.open(isAppend); err != nil {
		return nil, err
	}
	if u.length != unknownLength {
		// The driver reads an earlier chunk back if that was too short for a part.
		w.bufferBytes = min(w.bufferBytes, w.inner.Size()+u.length)
	}
	u.place.describe(u.length, w.bufferBytes)
	u.place.suspend = w.suspend
	// A fill waits before it requests the blob, because the upstream would close a connection that nobody reads.
	if u.isCacheFill && u.length >= batchBytes {
		if err := w.takePlace(); err != nil {
			return nil, errors.Join(err, w.inner.Cancel(context.WithoutCancel(ctx)))
		}
		u.place.progress.beginWait(0)
	}
	return w, nil
}

// findPartBuffer reads an unexported field. A test fails if an update of Distribution moves it.
func findPartBuffer(writer driver.FileWriter) *bytes.Buffer {
	if value := reflect.Indirect(reflect.ValueOf(writer)); value.Kind() == reflect.Struct {
		if field := value.FieldByName("buf"); field.IsValid() && field.Type() == reflect.TypeFor[*bytes.Buffer]() {
			return (*bytes.Buffer)(field.UnsafePointer())
		}
	}
	return &bytes.Buffer{} // The writer is that of an operator's middleware.
}

func (w *queuedWriter) open(isAppend bool) error {
	inner, err := w.store.Writer(w.ctx, w.path, isAppend)
	if err != nil {
		return err
	}
	// The driver's pool could give a waiting or small upload the full-sized buffer of an earlier one.
	*findPartBuffer(inner) = bytes.Buffer{}
	w.inner = inner
	return nil
}

func (w *queuedWriter) closeInner() error {
	err := w.inner.Close()
	w.inner = closedWriter{w.inner.Size()}
	return err
}

func (w *queuedWriter) resume() error {
	if !w.isSuspended || w.suspendErr != nil {
		return w.suspendErr
	}
	size := w.inner.Size()
	if err := w.open(true); err != nil {
		return err
	}
	w.isSuspended = false
	if w.inner.Size() != size {
		return fmt.Errorf("the suspended upload had %d bytes, but now has %d", size, w.inner.Size())
	}
	if len(w.remainder) == 0 {
		return nil
	}
	_, err := w.inner.Write(w.remainder)
	w.remainder = nil
	return err
}

// keepRemainder prevents a short part in an upload that is too large for the driver's copy.
func (w *queuedWriter) keepRemainder() {
	buffer := findPartBuffer(w.inner)
	if buffer.Len() < partBytesMin && w.inner.Size()+int64(buffer.Len()) > partBytesMax {
		w.remainder = bytes.Clone(buffer.Bytes())
		buffer.Reset()
	}
}

func (w *queuedWriter) takePlace() error {
	if err := w.upload.queue.enter(w.ctx, &w.upload.place); err != nil {
		return err
	}
	if err := w.resume(); err != nil {
		return err
	}
	w.hasPlace = true
	if w.upload.length != unknownLength {
		buffer := findPartBuffer(w.inner)
		buffer.Grow(max(0, int(w.bufferBytes)-buffer.Len())) // The driver would allocate up to eight times as much.
	}
	return nil
}

func (w *queuedWriter) suspend() {
	if !w.lock.TryLock() {
		return
	}
	defer w.lock.Unlock()
	if !w.upload.place.progress.isStalled() { // The client has just continued.
		return
	}
	logrus.WithField("path", w.path).Warn("suspending a stalled upload, because others wait for memory")
	w.upload.place.progress.endWait()
	w.keepRemainder()
	w.suspendErr = w.closeInner()
	w.isSuspended, w.hasPlace = true, false
	w.upload.queue.leave(&w.upload.place)
}

// storeBatch needs the lock.
func (w *queuedWriter) storeBatch() error {
	w.upload.place.progress.endWait()
	batch := w.batch
	w.batch = w.batch[:0]
	if len(batch) == 0 {
		return nil
	}
	if !w.hasPlace && (len(batch) >= batchBytes || w.isSuspended) {
		if err := w.takePlace(); err != nil {
			return err
		}
	}
	_, err := w.inner.Write(batch)
	return err
}

func (w *queuedWriter) Write(data []byte) (int, error) {
	w.batch = append(w.batch, data...)
	if count := len(w.batch); count >= batchBytes {
		w.lock.Lock()
		defer w.lock.Unlock()
		if err := w.storeBatch(); err != nil {
			return 0, err
		}
		w.upload.place.progress.beginWait(count)
	}
	return len(data), nil
}

func (w *queuedWriter) Size() int64 {
	w.lock.Lock()
	defer w.lock.Unlock()
	return w.inner.Size()
}

func (w *queuedWriter) Commit(ctx context.Context) error {
	w.lock.Lock()
	defer w.lock.Unlock()
	if err := w.storeBatch(); err != nil {
		return err
	}
	if err := w.resume(); err != nil {
		return err
	}
	err := w.inner.Commit(ctx)
	w.upload.isCommitted = err == nil
	return err
}

func (w *queuedWriter) Cancel(ctx context.Context) error {
	w.lock.Lock()
	defer w.lock.Unlock()
	w.upload.place.progress.endWait()
	w.batch, w.remainder, w.suspendErr, w.ctx = nil, nil, nil, ctx // The context of a fill may have timed out.
	if err := w.resume(); err != nil {
		return err
	}
	return w.inner.Cancel(ctx)
}

func (w *queuedWriter) Close() error {
	w.lock.Lock()
	defer w.lock.Unlock()
	if w.upload.isCacheFill {
		defer w.upload.queue.leave(&w.upload.place) // The request continues as a download.
	}
	storeErr := w.storeBatch()
	if storeErr == nil && len(w.remainder) > 0 {
		storeErr = w.resume()
	}
	if w.isSuspended {
		return cmp.Or(storeErr, w.suspendErr)
	}
	return cmp.Or(storeErr, w.closeInner())
}
