// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"net/http"
	"os"
	"reflect"

	"github.com/aws/aws-sdk-go/aws/request"
	"github.com/aws/aws-sdk-go/service/s3"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	s3driver "github.com/distribution/distribution/v3/registry/storage/driver/s3-aws"
)

// regha-launcher sets this variable to the loopback endpoint of a Garage that regha has created.
const createdStoreVariable = "REGHA_CREATED_STORE"

// tuneForCreatedStore compares the endpoints, because config.yml names another store during a move.
func tuneForCreatedStore(bare driver.StorageDriver) driver.StorageDriver {
	if client := findS3Client(bare); client != nil && client.Endpoint == os.Getenv(createdStoreVariable) {
		client.Handlers.Build.PushBack(omitPartHash)
		enlargePool(client)
	}
	return bare
}

// findS3Client reads an exported field of an unexported type. A test fails if an update of Distribution moves it.
func findS3Client(bare driver.StorageDriver) *s3.S3 {
	if outer, ok := bare.(*s3driver.Driver); ok {
		return reflect.ValueOf(outer.StorageDriver).Elem().FieldByName("S3").Interface().(*s3.S3)
	}
	return nil
}

// omitPartHash saves the registry and Garage one pass of SHA-256 each. Garage still checks the signed Content-MD5.
func omitPartHash(call *request.Request) {
	if call.Operation.Name == "UploadPart" {
		call.HTTPRequest.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	}
}

// enlargePool keeps more than Go's two idle connections. With a remote store, each could hang after a power failure.
func enlargePool(client *s3.S3) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 32
	client.Config.HTTPClient = &http.Client{Transport: transport}
}
