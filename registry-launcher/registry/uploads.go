// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// Uploads wait for memory, because each writer of the S3 driver buffers a whole part. A request waits where Distribution
// opens its writer. It is authorized by then, so its token may expire, and it has no buffer yet.

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry"
	"github.com/distribution/distribution/v3/registry/storage/driver"
)

const (
	defaultPartBytes = 10 << 20
	// So many uploads from fast clients saturate a CPU.
	storingPerCPU = 3
	// What Garage needs for one upload, including the copies that the other nodes' uploads send to it.
	storeBytesPerUpload = 8 << 20
	// A shorter body, such as an image's configuration, never waits. docker sends it without a Content-Length.
	queuedBodyBytesMin = 64 << 10
	// A client can write such a body into socket buffers, which starts containerd's timeout for the response.
	smallBodyBytesMax = 8 << 20
)

func limitUploads(config *configuration.Configuration) {
	if !strings.HasPrefix(config.Storage.Type(), "s3") {
		return
	}
	partBytes := int64(defaultPartBytes)
	// The driver reports an invalid value.
	_, _ = fmt.Sscanf(fmt.Sprint(config.Storage.Parameters()["chunksize"]), "%d", &partBytes)
	queue := &uploadQueue{
		bytesPerUpload: 2*partBytes + storeBytesPerUpload, // Go's heap grows to twice the live data.
		storingMax:     storingPerCPU * runtime.GOMAXPROCS(0),
		readMemory:     func() memory { return readMemory(os.DirFS("/")) },
	}
	registry.RegisterHandler(queue.track)
	wrapStorage(config, "uploads", func(inner driver.StorageDriver) driver.StorageDriver { return queuedDriver{inner} })
}

type uploadKey struct{}

// upload is a request that may open a writer. It replaces the request's body.
type upload struct {
	io.Closer
	body  io.Reader
	queue *uploadQueue
	place place
}

func (queue *uploadQueue) track(_ *configuration.Configuration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if request.ContentLength == 0 { // Even a pull that fills a cache does not wait.
			next.ServeHTTP(response, request)
			return
		}
		u := &upload{Closer: request.Body, body: request.Body, queue: queue}
		if request.ContentLength < 0 || request.ContentLength > smallBodyBytesMax {
			u.place.lane = largeLane
		}
		u.place.interrupt = func() { _ = http.NewResponseController(response).SetReadDeadline(time.Unix(1, 0)) }
		u.place.client = request.RemoteAddr
		u.place.isMultiplexed = request.ProtoMajor > 1
		request = request.WithContext(context.WithValue(request.Context(), uploadKey{}, u))
		request.Body = u
		// A PUT with a layer keeps its place during the commit, so that containerd's commits do not pile up.
		defer queue.leave(&u.place)
		next.ServeHTTP(response, request)
		if u.place.isEvicted.Load() {
			panic(http.ErrAbortHandler) // Clients retry after a broken connection, but not all do after status 499.
		}
	})
}

func (u *upload) Read(buffer []byte) (int, error) {
	u.place.progress.beginRead()
	count, err := u.body.Read(buffer)
	u.place.progress.endRead(count)
	return count, err
}

func (u *upload) wait(ctx context.Context) error {
	body := bufio.NewReaderSize(u.body, queuedBodyBytesMin)
	u.body = body
	if _, err := body.Peek(queuedBodyBytesMin); err == io.EOF {
		return nil
	} else if err != nil {
		return err
	}
	return u.queue.enter(ctx, &u.place)
}

type queuedDriver struct{ driver.StorageDriver }

func (d queuedDriver) Writer(ctx context.Context, path string, isAppend bool) (driver.FileWriter, error) {
	if u, ok := ctx.Value(uploadKey{}).(*upload); ok {
		if err := u.wait(ctx); err != nil {
			return nil, err
		}
	}
	return d.StorageDriver.Writer(ctx, path, isAppend)
}
