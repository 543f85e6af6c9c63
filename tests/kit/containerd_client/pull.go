// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log"
	"regexp"
	"sync"
	"time"

	"github.com/containerd/containerd/v2/core/remotes"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/sync/errgroup"
)

const (
	concurrentDownloads = 3 // containerd's default for a kubelet
	firstBackoff        = 10 * time.Second
	longestBackoff      = 300 * time.Second
	// The kernel enlarges a connection's buffers only while data flows.
	bytesBeforeStall = 4 << 20
)

var variableParts = regexp.MustCompile(`[0-9a-f]{64}|:\d{5}|uploads/[^" ]+`)

type rollout struct {
	lock     sync.Mutex
	Seconds  float64        `json:"seconds"`
	Finished int            `json:"finished"`
	Errors   map[string]int `json:"errors"` // The number of attempts that failed with each message.
}

func download(ctx context.Context, fetcher remotes.Fetcher, blob oci.Descriptor, target io.Writer) error {
	body, err := fetcher.Fetch(ctx, blob)
	if err != nil {
		return err
	}
	defer body.Close()
	verifier := blob.Digest.Verifier()
	target = io.MultiWriter(target, verifier)
	if blob.Size > bytesBeforeStall {
		if _, err := io.CopyN(target, body, bytesBeforeStall); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(*stall):
		}
	}
	if _, err := io.Copy(target, body); err != nil {
		return err
	}
	if !verifier.Verified() {
		log.Fatalf("%s has the wrong content", blob.Digest)
	}
	return nil
}

// pullImage skips the blobs that an earlier attempt has completed. One failure cancels the other downloads.
func pullImage(reference string, completed *sync.Map) error {
	group, ctx := errgroup.WithContext(context.Background())
	group.SetLimit(concurrentDownloads)
	resolver := newResolver()
	name, root, err := resolver.Resolve(ctx, reference)
	if err != nil {
		return err
	}
	fetcher := must(resolver.Fetcher(ctx, name))
	var text bytes.Buffer
	if err := download(ctx, fetcher, root, &text); err != nil {
		return err
	}
	var manifest oci.Manifest
	if err := json.Unmarshal(text.Bytes(), &manifest); err != nil {
		return err
	}
	for _, blob := range append([]oci.Descriptor{manifest.Config}, manifest.Layers...) {
		if _, isComplete := completed.Load(blob.Digest); isComplete {
			continue
		}
		group.Go(func() error {
			err := download(ctx, fetcher, blob, io.Discard)
			if err == nil {
				completed.Store(blob.Digest, true)
			}
			return err
		})
	}
	return group.Wait()
}

func (result *rollout) record(err error) {
	result.lock.Lock()
	defer result.lock.Unlock()
	if err == nil {
		result.Finished++
	} else {
		result.Errors[variableParts.ReplaceAllString(err.Error(), "")]++
	}
}

// transfer is one attempt of a client. The map lasts for all of its attempts.
type transfer func(client int, completed *sync.Map) error

func (result *rollout) runClient(client int, try transfer) {
	var completed sync.Map
	backoff := firstBackoff
	for attempt := 1; ; attempt++ {
		err := try(client, &completed)
		result.record(err)
		if err == nil || attempt >= *attempts {
			return
		}
		time.Sleep(backoff)
		backoff = min(2*backoff, longestBackoff)
	}
}

func rollOut(try transfer) *rollout {
	result, started := &rollout{Errors: map[string]int{}}, time.Now()
	var running sync.WaitGroup
	for client := range *clients {
		running.Go(func() { result.runClient(client, try) })
	}
	running.Wait()
	result.Seconds = time.Since(started).Seconds()
	return result
}
