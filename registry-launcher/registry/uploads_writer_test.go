// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	s3driver "github.com/distribution/distribution/v3/registry/storage/driver/s3-aws"
)

// partStore holds one multipart upload, and has Amazon S3's limits for the size of a part.
type partStore struct {
	lock        sync.Mutex
	partSizes   []int64
	objectBytes int64  // Of the completed upload.
	received    []byte // Without the parts that the store began with.
	copyCount   int
}

func (s *partStore) complete(response http.ResponseWriter) {
	s.objectBytes = 0
	for i, size := range s.partSizes {
		if size < 5<<20 && i < len(s.partSizes)-1 {
			http.Error(response, "<Error><Code>EntityTooSmall</Code></Error>", http.StatusBadRequest)
			return
		}
		s.objectBytes += size
	}
	s.partSizes = nil
	io.WriteString(response, "<Result><ETag>1</ETag></Result>")
}

func (s *partStore) copyObject(response http.ResponseWriter) {
	if s.objectBytes > 5<<30 {
		http.Error(response, "<Error><Code>EntityTooLarge</Code></Error>", http.StatusBadRequest)
		return
	}
	s.copyCount++
	s.partSizes = append(s.partSizes, s.objectBytes)
	io.WriteString(response, "<CopyPartResult><ETag>1</ETag></CopyPartResult>")
}

func (s *partStore) listParts(response http.ResponseWriter) {
	io.WriteString(response, "<Result><IsTruncated>false</IsTruncated>")
	for i, size := range s.partSizes {
		fmt.Fprintf(response, "<Part><PartNumber>%d</PartNumber><Size>%d</Size><ETag>1</ETag></Part>", i+1, size)
	}
	io.WriteString(response, "</Result>")
}

func (s *partStore) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	s.lock.Lock()
	defer s.lock.Unlock()
	body, _ := io.ReadAll(request.Body)
	switch {
	case request.URL.Query().Has("uploads"): // Both the listing and the creation.
		io.WriteString(response, "<Result><UploadId>1</UploadId><Upload><Key>data</Key><UploadId>1</UploadId></Upload></Result>")
	case request.Method == http.MethodGet:
		s.listParts(response)
	case request.Method == http.MethodPost:
		s.complete(response)
	case request.Header.Get("X-Amz-Copy-Source") != "":
		s.copyObject(response)
	case request.Method == http.MethodPut:
		s.partSizes = append(s.partSizes, int64(len(body)))
		s.received = append(s.received, body...)
		response.Header().Set("ETag", "1")
	}
}

// resumedUpload continues an upload through the S3 driver.
type resumedUpload struct {
	*testing.T
	store  *partStore
	writer *queuedWriter
	sent   []byte
}

func resumeUpload(t *testing.T, storedBytes int64) *resumedUpload {
	store := &partStore{partSizes: []int64{storedBytes}}
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)
	s3, err := s3driver.FromParameters(t.Context(), map[string]any{"region": "test", "bucket": "bucket",
		"regionendpoint": server.URL, "accesskey": "key", "secretkey": "secret", "forcepathstyle": true})
	if err != nil {
		t.Fatal(err)
	}
	u := &upload{queue: &uploadQueue{partBytes: defaultPartBytes}, length: unknownLength}
	writer, err := openQueuedWriter(t.Context(), u, s3, "/data", true)
	if err != nil {
		t.Fatal(err)
	}
	return &resumedUpload{T: t, store: store, writer: writer.(*queuedWriter)}
}

func (u *resumedUpload) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

func (u *resumedUpload) send(count int) {
	u.Helper()
	data := make([]byte, count)
	rand.Read(data)
	u.sent = append(u.sent, data...)
	_, err := u.writer.Write(data)
	u.must(err)
}

func (u *resumedUpload) stall() {
	u.Helper()
	u.writer.upload.place.progress.waitingSince = time.Now().Add(-2 * stallTimeout)
	u.writer.suspend()
	if len(u.writer.upload.queue.running[largeLane]) != 0 {
		u.Fatal("the stalled upload keeps its place")
	}
}

func (u *resumedUpload) expectStored(storedBytes int64) {
	u.Helper()
	if !bytes.Equal(u.store.received, u.sent) || u.writer.Size() != storedBytes+int64(len(u.sent)) {
		u.Errorf("the store has %d of %d new bytes, and the size is %d", len(u.store.received), len(u.sent), u.writer.Size())
	}
}

func TestSuspendedUploadResumesWithinTheLimitsOfAPart(t *testing.T) {
	for name, row := range map[string]struct {
		storedBytes                   int64
		bufferedBytes, expectedCopies int
	}{
		"at the limit":           {5<<30 - batchBytes, batchBytes, 1},
		"above the limit":        {5<<30 - batchBytes + 1, batchBytes, 0},
		"with nearly a part":     {5 << 30, 5<<20 - 1, 0},
		"with enough for a part": {5 << 30, 5 << 20, 0},
		"with an empty buffer":   {5 << 30, defaultPartBytes, 0},
	} {
		t.Run(name, func(t *testing.T) {
			u := resumeUpload(t, row.storedBytes)
			u.send(row.bufferedBytes)
			for range 2 {
				u.stall()
				u.send(batchBytes)
			}
			u.must(u.writer.Commit(t.Context()))
			u.must(u.writer.Close())
			u.expectStored(row.storedBytes)
			if u.store.objectBytes != u.writer.Size() || u.store.copyCount != row.expectedCopies {
				t.Errorf("the object has %d bytes after %d copies", u.store.objectBytes, u.store.copyCount)
			}
		})
	}
}

func TestRequestThatEndsDuringASuspensionStoresAllData(t *testing.T) {
	for _, commits := range []bool{false, true} {
		u := resumeUpload(t, 5<<30)
		u.send(batchBytes)
		u.stall()
		if commits {
			u.must(u.writer.Commit(t.Context()))
		}
		u.must(u.writer.Close())
		u.expectStored(5 << 30)
	}
}

func TestUploadThatIsCancelledDuringASuspensionStoresNothingMore(t *testing.T) {
	u := resumeUpload(t, 5<<30)
	u.send(batchBytes)
	u.stall()
	u.must(u.writer.Cancel(t.Context()))
	u.must(u.writer.Close())
	if len(u.store.received) != 0 {
		t.Errorf("the store has received %d bytes", len(u.store.received))
	}
}
