// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go/aws"
)

func TestOnlyMinioCannotDelayARetryByAMinute(t *testing.T) {
	for server, isDelayed := range map[string]bool{"MinIO": false, "AmazonS3": true} {
		var delays []time.Duration
		store := serveS3(t, func(response http.ResponseWriter, _ *http.Request) {
			if len(delays) == 0 {
				response.Header().Set("Server", server)
				response.Header().Set("Retry-After", "60")
				response.WriteHeader(http.StatusServiceUnavailable)
				io.WriteString(response, "<Error><Code>SlowDownWrite</Code></Error>")
			}
		})
		findS3Client(store).Config.MergeIn(aws.NewConfig().WithSleepDelay(func(delay time.Duration) { delays = append(delays, delay) }))
		err := shortenRetryDelay(store).PutContent(t.Context(), "/link", []byte("digest"))
		if err != nil || len(delays) != 1 || (delays[0] >= time.Minute) != isDelayed {
			t.Errorf("%s: the client has waited for %v (%v)", server, delays, err)
		}
	}
}
