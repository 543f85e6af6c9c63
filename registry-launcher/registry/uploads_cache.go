// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// A pull-through cache stores a blob before it answers the pull. Such a fill is an upload whose client is the upstream.
// The storage driver is not given the blob's length, so a repository middleware takes it from the lookup before the fill.

package main

import (
	"context"
	"math"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/configuration"
	"github.com/opencontainers/go-digest"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

func limitCacheFills(config *configuration.Configuration, queue *uploadQueue) {
	// Fills wait only for memory, because the client's timeout for the response is already running.
	queue.storingMax = math.MaxInt
	wrapRepositories(config, "cache-fills", func(inner distribution.Repository) distribution.Repository {
		return cachedRepository{inner}
	})
}

type cachedRepository struct{ distribution.Repository }

func (r cachedRepository) Blobs(ctx context.Context) distribution.BlobStore {
	return cachedBlobs{r.Repository.Blobs(ctx)}
}

type cachedBlobs struct{ distribution.BlobStore }

func (blobs cachedBlobs) Stat(ctx context.Context, name digest.Digest) (oci.Descriptor, error) {
	blob, err := blobs.BlobStore.Stat(ctx, name)
	if u := findUpload(ctx); u != nil {
		u.isCacheFill, u.length = true, blob.Size
	}
	return blob, err
}
