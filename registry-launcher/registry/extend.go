// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"io"
	"slices"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/configuration"
	repositorymiddleware "github.com/distribution/distribution/v3/registry/middleware/repository"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	middleware "github.com/distribution/distribution/v3/registry/storage/driver/middleware"
)

// extend installs everything that differs from upstream: storage middleware with wrapStorage, and HTTP middleware with
// registry.RegisterHandler. None of it is in config.yml, which the stock program and Distribution 2.8 must accept.
// Call flush before the program exits.
func extend(config *configuration.Configuration) (flush func()) {
	if config.Middleware == nil {
		config.Middleware = map[string][]configuration.Middleware{}
	}
	// These return the bare driver, after they have changed its S3 client.
	config.Middleware["storage"] = slices.Insert(config.Middleware["storage"], 0,
		registerStorage("created-store", tuneForCreatedStore), registerStorage("aborted-uploads", deleteAbortedUploads),
		registerStorage("retry-delay", shortenRetryDelay))
	mergeLookups(config)
	wrapStorage(config, "lists", newLister)
	limitUploads(config)
	return reportAccesses(config)
}

type storageWrapper func(driver.StorageDriver) driver.StorageDriver

// seekable is the optional interface with which Distribution serves blobs from a directory. Embedding would hide it.
type seekable interface {
	ReadSeeker(ctx context.Context, path string) (io.ReadSeekCloser, error)
}

type seekableDriver struct {
	driver.StorageDriver
	seekable
}

func registerStorage(name string, wrap storageWrapper) configuration.Middleware {
	create := func(_ context.Context, inner driver.StorageDriver, _ map[string]any) (driver.StorageDriver, error) {
		if files, ok := inner.(seekable); ok {
			return seekableDriver{wrap(inner), files}, nil
		}
		return wrap(inner), nil
	}
	entry := configuration.Middleware{Name: "regha-" + name}
	if err := middleware.Register(entry.Name, create); err != nil {
		panic(err) // The name is not unique.
	}
	return entry
}

// wrapStorage puts a wrapper outside the operator's middleware, because "cloudfront" works only on the bare S3 driver.
func wrapStorage(config *configuration.Configuration, name string, wrap storageWrapper) {
	config.Middleware["storage"] = append(config.Middleware["storage"], registerStorage(name, wrap))
}

func wrapRepositories(config *configuration.Configuration, name string, wrap func(distribution.Repository) distribution.Repository) {
	create := func(_ context.Context, inner distribution.Repository, _ map[string]any) (distribution.Repository, error) {
		return wrap(inner), nil
	}
	entry := configuration.Middleware{Name: "regha-" + name}
	if err := repositorymiddleware.Register(entry.Name, create); err != nil {
		panic(err) // The name is not unique.
	}
	config.Middleware["repository"] = append(config.Middleware["repository"], entry)
}
