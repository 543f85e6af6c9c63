// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// Uploads wait for memory, because each writer of the S3 driver buffers a whole part. This file connects the requests
// with the writers of uploads_writer.go, which take their places in the queue of uploads_queue.go.

package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"strings"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry"
	"github.com/distribution/distribution/v3/registry/storage/driver"
)

const (
	defaultPartBytes = 10 << 20
	// So many uploads from fast clients saturate a CPU.
	storingPerCPU = 3
	unknownLength = -1 // As in http.Request.
)

func limitUploads(config *configuration.Configuration) {
	if !strings.HasPrefix(config.Storage.Type(), "s3") {
		return
	}
	queue := &uploadQueue{
		partBytes:  defaultPartBytes,
		storingMax: storingPerCPU * runtime.GOMAXPROCS(0),
		readMemory: func() memory { return readMemory(os.DirFS("/")) },
	}
	// The driver reports an invalid value.
	_, _ = fmt.Sscanf(fmt.Sprint(config.Storage.Parameters()["chunksize"]), "%d", &queue.partBytes)
	if config.Proxy.RemoteURL != "" {
		limitCacheFills(config, queue)
	}
	registry.RegisterHandler(queue.track)
	wrapStorage(config, "uploads", func(inner driver.StorageDriver) driver.StorageDriver { return queuedDriver{inner} })
}

type uploadKey struct{}

// upload is a request that may open a writer.
type upload struct {
	queue       *uploadQueue
	place       place
	length      int64 // The number of bytes that the request will write, or unknownLength.
	isCacheFill bool
	isCommitted bool
}

// findUpload returns nil outside a request.
func findUpload(ctx context.Context) *upload {
	u, _ := ctx.Value(uploadKey{}).(*upload)
	return u
}

func (queue *uploadQueue) track(_ *configuration.Configuration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		u := &upload{queue: queue, length: request.ContentLength}
		if request.ProtoMajor > 1 && request.ContentLength != 0 {
			u.place.sharedConnection = request.RemoteAddr
		}
		// A PUT with a layer keeps its place during the commit, so that containerd's commits do not pile up.
		defer queue.leave(&u.place)
		next.ServeHTTP(response, request.WithContext(context.WithValue(request.Context(), uploadKey{}, u)))
	})
}

type queuedDriver struct{ driver.StorageDriver }

// Writer is called after the authorization, so a client's token may expire while its upload waits.
func (d queuedDriver) Writer(ctx context.Context, path string, isAppend bool) (driver.FileWriter, error) {
	u := findUpload(ctx)
	if u == nil {
		return d.StorageDriver.Writer(ctx, path, isAppend)
	}
	return openQueuedWriter(ctx, u, d.StorageDriver, path, isAppend)
}
