// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// Garage keeps a row for an aborted multipart upload until the upload's key is deleted. No listing shows that key, so
// Distribution omits it when it removes the directory of a cancelled or expired upload.

package main

import (
	"strings"

	"github.com/aws/aws-sdk-go/aws"
	"github.com/aws/aws-sdk-go/aws/request"
	"github.com/aws/aws-sdk-go/service/s3"
	"github.com/distribution/distribution/v3/registry/storage/driver"
)

func deleteAbortedUploads(bare driver.StorageDriver) driver.StorageDriver {
	if client := findS3Client(bare); client != nil {
		client.Handlers.Validate.PushBack(func(call *request.Request) { deleteUploadData(client, call) })
	}
	return bare
}

// deleteUploadData recognizes the removal of an upload's directory by the file "startedat".
func deleteUploadData(client *s3.S3, call *request.Request) {
	input, isDeletion := call.Params.(*s3.DeleteObjectsInput)
	if !isDeletion {
		return
	}
	if u := findUpload(call.Context()); u != nil && u.isCommitted { // The key was an object, which listings show.
		return
	}
	for _, object := range input.Delete.Objects {
		if directory, ok := strings.CutSuffix(*object.Key, "/startedat"); ok {
			// A failure leaves only a small row, so the directory is removed in any case.
			data := &s3.DeleteObjectInput{Bucket: input.Bucket, Key: aws.String(directory + "/data")}
			_, _ = client.DeleteObjectWithContext(call.Context(), data)
		}
	}
}
