// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/json"
	"io"
	"log"
	"time"

	"github.com/containerd/containerd/v2/core/remotes"
	"github.com/opencontainers/go-digest"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

type pushResult struct {
	Seconds float64 `json:"seconds"`
	// The longest time from a blob's last byte to the registry's answer.
	CommitSeconds float64         `json:"commit_seconds"`
	Layers        []digest.Digest `json:"layers"`
}

type zeros struct{}

func (zeros) Read(buffer []byte) (int, error) {
	clear(buffer)
	return len(buffer), nil
}

// generateLayer yields incompressible data that depends only on the key.
func generateLayer(key string) io.Reader {
	stream := cipher.NewCTR(must(aes.NewCipher([]byte(key[:16]))), make([]byte, aes.BlockSize))
	return cipher.StreamReader{S: stream, R: io.LimitReader(zeros{}, *layerBytes)}
}

func (result *pushResult) upload(pusher remotes.Pusher, blob oci.Descriptor, data io.Reader) {
	started := time.Now()
	writer := must(pusher.Push(context.Background(), blob))
	defer writer.Close()
	must(io.CopyBuffer(writer, data, make([]byte, 1<<20)))
	sent := time.Now()
	if err := writer.Commit(context.Background(), blob.Size, blob.Digest); err != nil {
		log.Fatal(err)
	}
	result.CommitSeconds = max(result.CommitSeconds, time.Since(sent).Seconds())
	result.Seconds += time.Since(started).Seconds()
}

func (result *pushResult) uploadJSON(pusher remotes.Pusher, mediaType string, value any) oci.Descriptor {
	text := must(json.Marshal(value))
	blob := oci.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(text), Size: int64(len(text))}
	result.upload(pusher, blob, bytes.NewReader(text))
	return blob
}

func pushImage(reference string) (result pushResult) {
	pusher := must(newResolver().Pusher(context.Background(), reference))
	manifest := oci.Manifest{MediaType: oci.MediaTypeImageManifest}
	manifest.SchemaVersion = 2
	for range *layerCount {
		key := rand.Text()
		layer := oci.Descriptor{MediaType: oci.MediaTypeImageLayer, Size: *layerBytes}
		layer.Digest = must(digest.FromReader(generateLayer(key)))
		result.upload(pusher, layer, generateLayer(key))
		result.Layers = append(result.Layers, layer.Digest)
		manifest.Layers = append(manifest.Layers, layer)
	}
	manifest.Config = result.uploadJSON(pusher, oci.MediaTypeImageConfig, oci.Image{Author: rand.Text()})
	result.uploadJSON(pusher, manifest.MediaType, manifest)
	return result
}
