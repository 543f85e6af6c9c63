// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/distribution/distribution/v3/registry/storage/driver"
)

const largePlaces, smallPlaces, unknownLength = 16, 8, -1 // The places are those of 2 GiB.

// uploadBed runs requests on a virtual clock. A request's path selects a fault.
type uploadBed struct {
	*testing.T
	queue        uploadQueue
	availableMiB atomic.Int64
}

// testUpload is the client, the connection and the store of one request.
type testUpload struct {
	http.ResponseWriter
	driver.StorageDriver
	body                      *io.PipeWriter
	hangUp                    func()
	hasWriter, hasBrokenReply atomic.Bool
}

type idleWriter struct{ driver.FileWriter }

func (idleWriter) Close() error { return nil }

func (u *testUpload) Writer(_ context.Context, path string, _ bool) (driver.FileWriter, error) {
	u.hasWriter.Store(true)
	if path == "/store-error" {
		return nil, errors.New("the store is down")
	}
	return idleWriter{}, nil
}

func (u *testUpload) SetReadDeadline(time.Time) error {
	return u.body.CloseWithError(os.ErrDeadlineExceeded)
}

func (u *testUpload) ServeHTTP(_ http.ResponseWriter, request *http.Request) {
	writer, err := queuedDriver{u}.Writer(request.Context(), request.URL.Path, true)
	switch {
	case err != nil || request.URL.Path == "/unclosed":
	case request.URL.Path == "/panic":
		panic("a bug")
	case request.URL.Path == "/slow-store":
		<-request.Context().Done()
	case request.URL.Path == "/slow-commit":
		writer.Close()
		<-request.Context().Done()
	default:
		io.Copy(io.Discard, request.Body)
		writer.Close()
	}
}

func (u *testUpload) send(count int) *testUpload {
	go u.body.Write(make([]byte, count))
	synctest.Wait()
	return u
}

func (u *testUpload) finish() *testUpload {
	u.body.Close()
	synctest.Wait()
	return u
}

func (bed *uploadBed) request(method, path string, length int64, http2Client string) *testUpload {
	ctx, cancel := context.WithCancel(bed.Context())
	reader, writer := io.Pipe()
	context.AfterFunc(ctx, func() { reader.Close() })
	request, _ := http.NewRequestWithContext(ctx, method, path, reader)
	request.ContentLength, request.RemoteAddr = length, http2Client
	if http2Client != "" {
		request.ProtoMajor = 2
	}
	u := &testUpload{body: writer, hangUp: cancel}
	go func() {
		defer func() { u.hasBrokenReply.Store(recover() != nil) }()
		bed.queue.track(nil, u).ServeHTTP(u, request)
	}()
	synctest.Wait()
	return u
}

func (bed *uploadBed) begin(count int, path string, length int64) (uploads []*testUpload) {
	for range count {
		uploads = append(uploads, bed.request(http.MethodPatch, path, length, "").send(queuedBodyBytesMin))
	}
	return uploads
}

func (bed *uploadBed) expect(writerCount, brokenCount int, uploads ...*testUpload) {
	bed.Helper()
	synctest.Wait()
	writers, broken := 0, 0
	for _, u := range uploads {
		if u.hasWriter.Load() {
			writers++
		}
		if u.hasBrokenReply.Load() {
			broken++
		}
	}
	if writers != writerCount || broken != brokenCount {
		bed.Fatalf("%d got a writer and %d were ended; expected %d and %d", writers, broken, writerCount, brokenCount)
	}
}

func withUploadBed(t *testing.T, test func(*uploadBed)) {
	synctest.Test(t, func(t *testing.T) {
		bed := &uploadBed{T: t}
		bed.availableMiB.Store(1800)
		bed.queue.bytesPerUpload, bed.queue.storingMax = 28<<20, 100
		bed.queue.readMemory = func() memory { return memory{2 << 30, bed.availableMiB.Load() << 20} }
		test(bed)
	})
}

func TestUploadsTakeTurnsAndSkipCancelledOnes(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		uploads := bed.begin(100, "/", unknownLength)
		uploads[largePlaces].hangUp()
		bed.expect(largePlaces, 0, uploads...)
		uploads[0].finish()
		bed.expect(1, 0, uploads[largePlaces+1])
		bed.expect(largePlaces+1, 0, uploads...)
	})
}

func TestSmallRequestsPassLargeUploads(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.expect(largePlaces, 0, bed.begin(30, "/", smallBodyBytesMax+1)...)
		bed.expect(smallPlaces, 0, bed.begin(30, "/", smallBodyBytesMax)...)
		bed.expect(1, 0, bed.request(http.MethodPut, "/", 0, ""))
		bed.expect(1, 0, bed.request(http.MethodPatch, "/", unknownLength, "").send(queuedBodyBytesMin-1).finish())
	})
}

func TestUploadsBehindSlowClientsUseTheAvailableMemory(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.availableMiB.Store(128 + 20*28)
		uploads := bed.begin(30, "/", unknownLength)
		for range 2 * longWait / time.Second {
			for _, u := range uploads {
				if u.hasWriter.Load() {
					u.send(20 << 10)
				}
			}
			time.Sleep(time.Second)
		}
		bed.expect(20, 0, uploads...)
	})
}

func TestUploadsFollowAvailableMemory(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.availableMiB.Store(0)
		uploads := bed.begin(30, "/", unknownLength)
		bed.expect(placesMin, 0, uploads...)
		bed.availableMiB.Store(128 + 5*28)
		time.Sleep(pollInterval)
		bed.expect(5, 0, uploads...)
	})
}

func TestEveryEndOfAnUploadFreesOnePlace(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		for _, path := range []string{"/store-error", "/unclosed", "/panic"} {
			bed.begin(3, path, unknownLength)
		}
		bed.begin(1, "/", unknownLength)[0].hangUp()
		bed.request(http.MethodPatch, "/", unknownLength, "") // It sends no data, so it gets no place.
		bed.expect(largePlaces, 0, bed.begin(30, "/", unknownLength)...)
	})
}

func TestBusyStoreGetsFewUploads(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.queue.storingMax = 6
		bed.expect(8, 0, bed.begin(8, "/", unknownLength)...) // They wait for their clients.
		uploads := bed.begin(30, "/slow-store", unknownLength)
		bed.expect(6, 0, uploads...)
		bed.expect(4, 0, bed.begin(4, "/slow-store", smallBodyBytesMax)...)
		uploads[0].hangUp()
		bed.expect(7, 0, uploads...)
	})
}

func TestLongUploadsToABusyStoreBlockNobody(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.queue.storingMax = 6
		uploads := bed.begin(30, "/slow-store", unknownLength)
		time.Sleep(longWait + pollInterval)
		bed.expect(7, 0, uploads...)
		uploads[6].hangUp()
		bed.expect(8, 0, uploads...)
	})
}

func TestCommitKeepsItsPlace(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		uploads := bed.begin(30, "/slow-commit", unknownLength)
		time.Sleep(time.Hour)
		bed.expect(largePlaces, 0, uploads...)
	})
}

func TestStalledUploadEndsOnlyForAWaitingOne(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		stalled := bed.begin(largePlaces, "/", unknownLength)
		time.Sleep(time.Hour)
		bed.expect(largePlaces, 0, stalled...)
		late := bed.begin(1, "/", unknownLength)
		time.Sleep(3 * pollInterval)
		bed.expect(1, 0, late...)
		bed.expect(largePlaces, 1, stalled...)
	})
}

func TestNewUploadPassesAQueueOfStalledOnes(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		bed.begin(200, "/", unknownLength)
		late := bed.begin(1, "/", unknownLength)
		time.Sleep(stallTimeout + pollInterval)
		bed.expect(1, 0, late...)
	})
}

func TestTricklingUploadEndsButSlowClientsAndStoresGoOn(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		clients, others := bed.begin(2, "/", unknownLength), bed.begin(30, "/slow-store", unknownLength)
		for range 60 {
			clients[0].send(1 << 10)
			clients[1].send(20 << 10)
			time.Sleep(1001 * time.Millisecond)
		}
		bed.expect(1, 1, clients[0])
		bed.expect(1, 0, clients[1])
		bed.expect(largePlaces-1, 0, others...)
	})
}

func TestStreamsOfOneConnectionStartTogether(t *testing.T) {
	withUploadBed(t, func(bed *uploadBed) {
		running := bed.begin(largePlaces, "/", unknownLength)
		var streams []*testUpload
		for i := range 4 {
			streams = append(streams, bed.request(http.MethodPut, "/", 1<<30, fmt.Sprint(i%2)).send(queuedBodyBytesMin))
		}
		running[0].finish()
		bed.expect(2, 0, streams[0], streams[2])
		bed.expect(0, 0, streams[1], streams[3])
	})
}

func TestMemoryIsThatOfTheTightestLimit(t *testing.T) {
	root := fstest.MapFS{}
	for _, step := range []struct {
		name, text string
		expected   memory
	}{
		{"proc/self/cgroup", "4:memory:/hidden\n1:name=systemd:/\n0::/a.slice/b.service\n", memory{unlimited, unlimited}},
		{"proc/meminfo", "MemTotal:   8 kB\nMemFree:  1 kB\nMemAvailable:   4 kB\n", memory{8192, 4096}},
		{"proc/spl/kstat/zfs/arcstats", "c_min  4  100\nhdr_size  4  7\nsize  4  1004\n", memory{8192, 5000}},
		{"sys/fs/cgroup/a.slice/b.service/memory.max", "max\n", memory{8192, 5000}},
		{"sys/fs/cgroup/a.slice/b.service/memory.high", "7000\n", memory{7000, 5000}},
		{"sys/fs/cgroup/a.slice/memory.max", "6000\n", memory{6000, 5000}},
		{"sys/fs/cgroup/a.slice/memory.stat", "anon 2000\nfile 3000\n", memory{6000, 4000}},
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n", memory{6000, 4000}},
		{"sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n", memory{3000, 3000}},
		{"sys/fs/cgroup/memory/memory.stat", "rss 1\ntotal_rss 500\n", memory{3000, 2500}},
	} {
		root[step.name] = &fstest.MapFile{Data: []byte(step.text)}
		if actual := readMemory(root); actual != step.expected {
			t.Errorf("with %s: %v, expected %v", step.name, actual, step.expected)
		}
	}
}
