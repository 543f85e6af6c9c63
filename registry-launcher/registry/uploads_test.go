// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

// These tests check the queue's rules on a virtual clock. tests/supervisord/gc/upload_queue_test.py uses real sockets.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/distribution/distribution/v3/registry/storage/driver"
	s3driver "github.com/distribution/distribution/v3/registry/storage/driver/s3-aws"
)

const largePlaces, smallPlaces = 16, 9 // Those of 2 GiB, for the longest bodies of each lane.

// uploadBed runs requests on a virtual clock. A request's path selects a fault.
type uploadBed struct {
	*testing.T
	queue        uploadQueue
	availableMiB atomic.Int64
}

// testUpload is the client and the store of one request.
type testUpload struct {
	driver.StorageDriver
	body   *io.PipeWriter
	hangUp func()
	sent   atomic.Int64

	lock                                    sync.Mutex
	stored, suspensionCount                 int64
	hasData, isOpen, isCommitted, hasFailed bool
}

// testWriter keeps its data until it is closed or committed, as the S3 driver does.
type testWriter struct {
	*testUpload
	ctx  context.Context
	path string
	size int64
	buf  *bytes.Buffer
}

func (u *testUpload) change(do func()) {
	u.lock.Lock()
	defer u.lock.Unlock()
	do()
}

func (u *testUpload) Writer(ctx context.Context, path string, _ bool) (driver.FileWriter, error) {
	w := &testWriter{testUpload: u, ctx: ctx, path: path, buf: &bytes.Buffer{}}
	u.change(func() { u.isOpen, w.size = true, u.stored })
	return w, nil
}

func (w *testWriter) Write(data []byte) (int, error) {
	w.change(func() { w.hasData = true })
	switch w.path {
	case "/store-error":
		return 0, errors.New("the store is down")
	case "/panic":
		panic("a bug")
	case "/slow-store":
		<-w.ctx.Done()
	}
	return w.buf.Write(data)
}

func (w *testWriter) Size() int64 { return w.size }

func (w *testWriter) Close() error {
	if w.path == "/flush-error" {
		return errors.New("the store is down")
	}
	w.change(func() {
		w.stored += int64(w.buf.Len())
		w.size = w.stored
		if !w.isCommitted {
			w.suspensionCount++
		}
		w.isOpen = false
	})
	return nil
}

func (w *testWriter) Commit(context.Context) error {
	if w.path == "/slow-commit" {
		<-w.ctx.Done()
	}
	w.change(func() { w.isCommitted = w.isOpen })
	return nil
}

func (w *testWriter) Cancel(context.Context) error { return nil }

func (u *testUpload) ServeHTTP(_ http.ResponseWriter, request *http.Request) {
	ctx := request.Context()
	findUpload(ctx).isCacheFill = request.URL.Path == "/fill"
	writer, err := queuedDriver{u}.Writer(ctx, request.URL.Path, true)
	if err == nil {
		_, err = io.Copy(writer, request.Body)
	}
	if err == nil {
		err = errors.Join(writer.Commit(ctx), writer.Close())
	}
	u.change(func() { u.hasFailed = err != nil })
	if request.URL.Path == "/fill" {
		<-ctx.Done() // The download.
	}
}

func (u *testUpload) send(count int) *testUpload {
	go func() {
		written, _ := u.body.Write(make([]byte, count))
		u.sent.Add(int64(written))
	}()
	synctest.Wait()
	return u
}

func (u *testUpload) finish() *testUpload {
	u.body.Close()
	synctest.Wait()
	return u
}

func (bed *uploadBed) request(path string, length int64, http2Client string) *testUpload {
	ctx, cancel := context.WithCancel(bed.Context())
	reader, writer := io.Pipe()
	context.AfterFunc(ctx, func() { reader.Close() })
	request, _ := http.NewRequestWithContext(ctx, http.MethodPut, path, reader)
	request.ContentLength, request.RemoteAddr = length, http2Client
	if http2Client != "" {
		request.ProtoMajor = 2
	}
	u := &testUpload{body: writer, hangUp: cancel}
	go func() {
		defer func() { _ = recover() }()
		bed.queue.track(nil, u).ServeHTTP(nil, request)
	}()
	synctest.Wait()
	return u
}

func (bed *uploadBed) begin(count int, path string, length int64) (uploads []*testUpload) {
	for range count {
		uploads = append(uploads, bed.request(path, length, "").send(batchBytes))
	}
	return uploads
}

// feed lets the clients send at this rate, while the registry reads.
func feed(uploads []*testUpload, bytesPerSecond int, duration time.Duration) {
	for range duration / time.Second {
		for _, u := range uploads {
			u.send(bytesPerSecond)
		}
		time.Sleep(time.Second)
	}
}

func (bed *uploadBed) expectCount(what string, expected int, uploads []*testUpload, matches func(*testUpload) bool) {
	bed.Helper()
	synctest.Wait()
	count := 0
	for _, u := range uploads {
		u.change(func() {
			if matches(u) {
				count++
			}
		})
	}
	if count != expected {
		bed.Fatalf("%d uploads %s; expected %d", count, what, expected)
	}
}

func (bed *uploadBed) expectStarted(count int, uploads ...*testUpload) {
	bed.Helper()
	bed.expectCount("have started", count, uploads, func(u *testUpload) bool { return u.hasData })
}

func (bed *uploadBed) expectSuspended(count int, uploads ...*testUpload) {
	bed.Helper()
	bed.expectCount("were suspended", count, uploads, func(u *testUpload) bool { return u.suspensionCount > 0 })
}

func (bed *uploadBed) expectComplete(uploads ...*testUpload) {
	bed.Helper()
	isComplete := func(u *testUpload) bool { return u.isCommitted && !u.hasFailed && u.stored == u.sent.Load() }
	bed.expectCount("are complete", len(uploads), uploads, isComplete)
}

func (bed *uploadBed) limitMemory(largeUploadCount int64) {
	bed.availableMiB.Store(marginBytes>>20 + largeUploadCount*28)
}

func withUploadBed(t *testing.T, test func(*uploadBed)) {
	synctest.Test(t, func(t *testing.T) {
		bed := &uploadBed{T: t}
		bed.availableMiB.Store(1800)
		bed.queue.partBytes, bed.queue.storingMax = defaultPartBytes, 100
		bed.queue.readMemory = func() memory { return memory{2 << 30, bed.availableMiB.Load() << 20} }
		test(bed)
	})
}

func TestOldestAndNewestUploadTakeTurns(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		running, waiting := bed.begin(largePlaces, "/", unknownLength), bed.begin(50, "/", unknownLength)
		waiting[0].hangUp()
		bed.expectStarted(0, waiting...)
		for _, u := range running[:4] {
			bed.expectComplete(u.finish())
		}
		bed.expectStarted(4, waiting[1], waiting[2], waiting[48], waiting[49])
		bed.expectStarted(4, waiting...)
	})
}

func TestSmallRequestsPassLargeUploads(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.expectStarted(largePlaces, bed.begin(30, "/", 1<<30)...)
		bed.expectStarted(smallPlaces, bed.begin(30, "/", smallBodyBytesMax)...)
		bed.expectComplete(bed.request("/", 0, "").finish())
		bed.expectComplete(bed.request("/", unknownLength, "").send(batchBytes - 1).finish())
	})
}

func TestKnownLengthIsTheCharge(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.expectStarted(75, bed.begin(100, "/", 1<<20)...) // 3 MiB each, of 225 MiB.
	})
}

func TestUploadsFollowAvailableMemory(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.availableMiB.Store(0)
		uploads := bed.begin(30, "/", unknownLength)
		bed.expectStarted(placesMin, uploads...)
		bed.limitMemory(5)
		time.Sleep(pollInterval)
		bed.expectStarted(5, uploads...)
	})
}

func TestOnlySlowClientsExceedTheShare(t *testing.T) {
	for bytesPerSecond, expectedCount := range map[int]int{100 << 10: 20, 2 << 20: largePlaces} {
		withUploadBed(t, func(bed *uploadBed) {
			bed.limitMemory(20)
			uploads := bed.begin(30, "/", unknownLength)
			feed(uploads[:largePlaces], bytesPerSecond, stallTimeout+3*time.Second)
			bed.expectStarted(expectedCount, uploads...)
			bed.expectSuspended(0, uploads...)
		})
	}
}

func TestEveryEndOfAnUploadFreesOnePlace(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.begin(3, "/store-error", unknownLength)
		bed.begin(3, "/panic", unknownLength)
		bed.begin(1, "/", unknownLength)[0].hangUp()
		bed.request("/", unknownLength, "") // It sends no data, so it gets no place.
		bed.expectStarted(largePlaces, bed.begin(30, "/", unknownLength)...)
	})
}

func TestBusyStoreGetsFewUploads(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.queue.storingMax = 6
		bed.expectStarted(8, bed.begin(8, "/", unknownLength)...) // They wait for their clients.
		uploads := bed.begin(30, "/slow-store", unknownLength)
		bed.expectStarted(6, uploads...)
		bed.expectStarted(4, bed.begin(4, "/slow-store", smallBodyBytesMax)...)
		uploads[0].hangUp()
		bed.expectStarted(7, uploads...)
		time.Sleep(busyStoreInterval + pollInterval)
		bed.expectStarted(8, uploads...)
	})
}

func TestSlowStoreOrCommitKeepsItsPlace(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.limitMemory(4)
		uploads := append(bed.begin(2, "/slow-store", unknownLength), bed.begin(2, "/slow-commit", unknownLength)...)
		uploads[2].finish()
		uploads[3].finish()
		late := bed.begin(1, "/", unknownLength)
		time.Sleep(time.Hour)
		bed.expectStarted(0, late...)
		bed.expectSuspended(0, uploads...)
	})
}

func TestStalledUploadsStayWhileThereIsMemory(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.queue.storingMax = 6
		stalled, busy := bed.begin(8, "/", unknownLength), bed.begin(10, "/slow-store", unknownLength)
		time.Sleep(time.Minute)
		bed.expectStarted(8, busy...) // While the store has work, slow clients count towards the share.
		bed.expectSuspended(0, stalled...)
	})
}

func TestStalledUploadIsSuspendedOnlyForAWaitingOneAndContinues(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.limitMemory(4)
		stalled := bed.begin(4, "/", unknownLength)
		time.Sleep(time.Hour)
		bed.expectSuspended(0, stalled...)
		late := bed.begin(3, "/", unknownLength)
		time.Sleep(3 * pollInterval)
		bed.expectStarted(3, late...)
		bed.expectSuspended(3, stalled...)
		bed.expectComplete(stalled[0].finish()) // Without more data, it needs no place.
		stalled[1].send(1).finish()
		stalled[2].send(batchBytes).finish()
		bed.expectComplete(late[0].finish(), stalled[1], stalled[2])
	})
}

func TestFailedSuspensionFailsItsUpload(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.limitMemory(2)
		stalled := append(bed.begin(1, "/flush-error", unknownLength), bed.begin(1, "/", unknownLength)...)
		late := bed.begin(2, "/", unknownLength)
		time.Sleep(stallTimeout + 2*pollInterval)
		bed.expectComplete(late[0].finish(), late[1].finish())
		stalled[1].change(func() { stalled[1].stored-- }) // The store has lost data.
		for _, u := range stalled {
			u.send(batchBytes).finish()
		}
		bed.expectCount("have failed", 2, stalled, func(u *testUpload) bool { return u.hasFailed && !u.isCommitted })
	})
}

func TestNewUploadPassesAQueueOfStalledOnes(t *testing.T) {
	for _, length := range []int64{unknownLength, smallBodyBytesMax, 1 << 20} {
		withUploadBed(t, func(bed *uploadBed) {
			bed.limitMemory(4)
			bed.begin(200, "/", length)
			late := bed.begin(1, "/", length)
			time.Sleep(stallTimeout + 2*pollInterval)
			bed.expectStarted(1, late...)
		})
	}
}

func TestTricklingUploadIsSuspendedButNotASlowOne(t *testing.T) {
	for bytesPerSecond, expectedCount := range map[int]int{1 << 10: 1, 20 << 10: 0} {
		withUploadBed(t, func(bed *uploadBed) {
			bed.limitMemory(2)
			clients := bed.begin(2, "/", unknownLength)
			bed.begin(1, "/slow-store", unknownLength)
			feed(clients, bytesPerSecond, 30*time.Second)
			bed.expectSuspended(expectedCount, clients...)
		})
	}
}

func TestStreamsOfOneConnectionStartTogether(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		running := bed.begin(largePlaces, "/", unknownLength)
		var streams []*testUpload
		for i := range 4 {
			streams = append(streams, bed.request("/", 1<<30, fmt.Sprint(i%2)).send(batchBytes))
		}
		running[0].finish()
		bed.expectStarted(2, streams[0], streams[2])
		bed.expectStarted(0, streams[1], streams[3])
	})
}

func TestFillWaitsBeforeItReadsAndLeavesBeforeItsDownload(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		running, waiting := bed.begin(largePlaces, "/fill", 1<<30), bed.begin(1, "/fill", 1<<30)
		bed.expectCount("have read data", 0, waiting, func(u *testUpload) bool { return u.sent.Load() > 0 })
		bed.expectComplete(bed.request("/fill", 100, "").send(100).finish())
		bed.expectComplete(running[0].finish())
		bed.expectStarted(1, waiting...)
	})
}

// newS3Driver returns a driver whose store answers every request with this XML.
func newS3Driver(t *testing.T, observe func(*http.Request), xml string) *s3driver.Driver {
	return serveS3(t, func(response http.ResponseWriter, request *http.Request) {
		observe(request)
		io.WriteString(response, xml)
	})
}

func serveS3(t *testing.T, handle http.HandlerFunc) *s3driver.Driver {
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	store, err := s3driver.FromParameters(t.Context(), map[string]any{"region": "test", "bucket": "bucket",
		"regionendpoint": server.URL, "accesskey": "key", "secretkey": "secret", "forcepathstyle": true})
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func TestDriverBuffersNoMoreThanTheCharge(t *testing.T) {
	store := newS3Driver(t, func(*http.Request) {}, "<Result><UploadId>1</UploadId></Result>")
	queue := &uploadQueue{partBytes: defaultPartBytes}
	for _, length := range []int64{smallBodyBytesMax, 600_000} { // The first one leaves its buffer in the driver's pool.
		u := &upload{queue: queue, length: length}
		writer, err := openQueuedWriter(t.Context(), u, store, "/data", false)
		if err != nil {
			t.Fatal(err)
		}
		io.CopyN(writer, bytes.NewReader(make([]byte, length)), length)
		if buffer := findPartBuffer(writer.(*queuedWriter).inner); buffer.Len() == 0 || int64(buffer.Cap()) > length*9/8 {
			t.Errorf("for %d bytes, the driver's buffer holds %d of %d", length, buffer.Len(), buffer.Cap())
		}
		writer.Close()
	}
}

func TestSuspendedOrClosedWriterKeepsNoBuffer(t *testing.T) {
	store := newS3Driver(t, func(*http.Request) {}, "<Result><UploadId>1</UploadId></Result>")
	for name, end := range map[string]func(*queuedWriter){
		"closed": func(w *queuedWriter) { w.Close() },
		"suspended": func(w *queuedWriter) {
			w.upload.place.progress.waitingSince = time.Now().Add(-2 * stallTimeout)
			w.suspend()
		},
	} {
		u := &upload{queue: &uploadQueue{partBytes: defaultPartBytes}, length: unknownLength}
		writer, err := openQueuedWriter(t.Context(), u, store, "/data", false)
		if err != nil {
			t.Fatal(err)
		}
		writer.Write(make([]byte, batchBytes))
		buffer := weak.Make(findPartBuffer(writer.(*queuedWriter).inner))
		end(writer.(*queuedWriter))
		for range 3 { // A pool keeps its items for two cycles.
			runtime.GC()
		}
		if buffer.Value() != nil || writer.Size() != batchBytes {
			t.Errorf("the %s writer keeps its buffer, or has the wrong size %d", name, writer.Size())
		}
	}
}
