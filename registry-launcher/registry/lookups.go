// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// Within one GET or HEAD, Distribution reads a blob's link and size twice, or a manifest's size and then its content.
// This file merges those lookups. No result outlives its request, because another node may delete the object.

package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry"
	"github.com/distribution/distribution/v3/registry/storage/driver"
)

const manifestBytesMax = 4 << 20 // Distribution refuses to read more.

type lookupsKey struct{}

type lookups struct {
	isForManifest   bool
	contents, infos sync.Map // By path. A response with several ranges reads in a second goroutine.
}

func mergeLookups(config *configuration.Configuration) {
	// A pull-through cache writes during a pull, which would outdate the results.
	if strings.HasPrefix(config.Storage.Type(), "s3") && config.Proxy.RemoteURL == "" {
		registry.RegisterHandler(trackLookups)
		wrapStorage(config, "lookups", func(inner driver.StorageDriver) driver.StorageDriver { return merger{inner} })
	}
}

func trackLookups(_ *configuration.Configuration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		route := path.Base(path.Dir(request.URL.Path))
		if (request.Method == http.MethodGet || request.Method == http.MethodHead) && (route == "blobs" || route == "manifests") {
			results := &lookups{isForManifest: route == "manifests"}
			request = request.WithContext(context.WithValue(request.Context(), lookupsKey{}, results))
		}
		next.ServeHTTP(response, request)
	})
}

func lookUpOnce[T any](results *sync.Map, name string, lookUp func() (T, error)) (T, error) {
	if result, ok := results.Load(name); ok {
		return result.(T), nil
	}
	result, err := lookUp()
	if err == nil {
		results.Store(name, result)
	}
	return result, err
}

type merger struct{ driver.StorageDriver }

func (m merger) GetContent(ctx context.Context, name string) ([]byte, error) {
	results, ok := ctx.Value(lookupsKey{}).(*lookups)
	if !ok {
		return m.StorageDriver.GetContent(ctx, name)
	}
	return lookUpOnce(&results.contents, name, func() ([]byte, error) { return m.StorageDriver.GetContent(ctx, name) })
}

func (m merger) Stat(ctx context.Context, name string) (driver.FileInfo, error) {
	results, ok := ctx.Value(lookupsKey{}).(*lookups)
	if !ok {
		return m.StorageDriver.Stat(ctx, name)
	}
	return lookUpOnce(&results.infos, name, func() (driver.FileInfo, error) {
		if results.isForManifest {
			return m.statByReading(ctx, name, results)
		}
		return m.StorageDriver.Stat(ctx, name)
	})
}

// statByReading returns no modification time, which Distribution does not use for a manifest.
func (m merger) statByReading(ctx context.Context, name string, results *lookups) (driver.FileInfo, error) {
	reader, err := m.StorageDriver.Reader(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	content, err := io.ReadAll(io.LimitReader(reader, manifestBytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(content) > manifestBytesMax {
		return m.StorageDriver.Stat(ctx, name)
	}
	results.contents.Store(name, content)
	return driver.FileInfoInternal{FileInfoFields: driver.FileInfoFields{Path: name, Size: int64(len(content))}}, nil
}

func (m merger) Reader(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	if results, ok := ctx.Value(lookupsKey{}).(*lookups); ok && offset == 0 {
		if content, ok := results.contents.Load(name); ok {
			return io.NopCloser(bytes.NewReader(content.([]byte))), nil
		}
	}
	return m.StorageDriver.Reader(ctx, name, offset)
}
