// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"sync"

	"github.com/containerd/containerd/v2/core/content"
	"github.com/containerd/containerd/v2/core/remotes"
	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"
)

// The layers of a burst differ only in their last bytes, which saves the clients' hashing and the store's disks.
type burst struct {
	repository string
	prefix     []byte
	prefixHash hash.Cloner
}

func pushBlob(ctx context.Context, pusher remotes.Pusher, blob oci.Descriptor, parts ...[]byte) error {
	writer, err := pusher.Push(ctx, blob)
	if errdefs.IsAlreadyExists(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer writer.Close()
	for {
		// containerd's client has begun the request again, such as after status 503. content.Copy then starts over too.
		if err := writeBlob(ctx, writer, blob, parts); !errors.Is(err, content.ErrReset) {
			return err
		}
	}
}

func writeBlob(ctx context.Context, writer content.Writer, blob oci.Descriptor, parts [][]byte) error {
	for _, part := range parts {
		if _, err := writer.Write(part); err != nil {
			return err
		}
	}
	return writer.Commit(ctx, blob.Size, blob.Digest)
}

func describe(mediaType string, data []byte) oci.Descriptor {
	return oci.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(data), Size: int64(len(data))}
}

// push sends all blobs at once. One failure cancels the other uploads.
func (b burst) push(client int, _ *sync.Map) error {
	group, ctx := errgroup.WithContext(context.Background())
	reference := fmt.Sprintf("%s:%d", b.repository, client)
	pusher := must(newResolver().Pusher(ctx, reference))
	config := must(json.Marshal(oci.Image{Author: reference}))
	manifest := oci.Manifest{MediaType: oci.MediaTypeImageManifest, Config: describe(oci.MediaTypeImageConfig, config)}
	manifest.SchemaVersion = 2
	group.Go(func() error { return pushBlob(ctx, pusher, manifest.Config, config) })
	for number := range *layerCount {
		suffix, sum := fmt.Appendf(nil, "%s %d", reference, number), must(b.prefixHash.Clone())
		sum.Write(suffix)
		layer := oci.Descriptor{MediaType: oci.MediaTypeImageLayer, Size: int64(len(b.prefix) + len(suffix))}
		layer.Digest = digest.NewDigest(digest.SHA256, sum)
		manifest.Layers = append(manifest.Layers, layer)
		group.Go(func() error { return pushBlob(ctx, pusher, layer, b.prefix, suffix) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	text := must(json.Marshal(manifest))
	return pushBlob(context.Background(), pusher, describe(manifest.MediaType, text), text)
}

// pushAtOnce lets each client push an image whose tag is the client's number.
func pushAtOnce(repository string) *rollout {
	b := burst{repository, must(io.ReadAll(generateLayer(rand.Text()))), sha256.New().(hash.Cloner)}
	b.prefixHash.Write(b.prefix)
	return rollOut(b.push)
}
