// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// MinIO adds "Retry-After: 60" to every 503, although a failover or a returning server ends the cause within seconds.
// The S3 client would sleep for that minute, while the registry's client waits without an error.

package main

import (
	"strings"

	"github.com/aws/aws-sdk-go/aws/request"
	"github.com/distribution/distribution/v3/registry/storage/driver"
)

func shortenRetryDelay(bare driver.StorageDriver) driver.StorageDriver {
	if client := findS3Client(bare); client != nil {
		client.Handlers.Retry.PushFront(ignoreRetryAfterOfMinio)
	}
	return bare
}

// ignoreRetryAfterOfMinio leaves the client's own exponential backoff, which begins at half a second.
func ignoreRetryAfterOfMinio(call *request.Request) {
	if response := call.HTTPResponse; response != nil && strings.HasPrefix(response.Header.Get("Server"), "MinIO") {
		response.Header.Del("Retry-After")
	}
}
