// SPDX-License-Identifier: GPL-2.0-or-later

// Pulls an image into a folder with podman's library, once: podman_pull HOST/NAME:TAG FOLDER.
package main

import (
	"context"
	"log"
	"os"

	"go.podman.io/image/v5/copy"
	"go.podman.io/image/v5/directory"
	"go.podman.io/image/v5/docker"
	"go.podman.io/image/v5/signature"
	"go.podman.io/image/v5/types"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	anything := signature.PolicyRequirements{signature.NewPRInsecureAcceptAnything()}
	policy := must(signature.NewPolicyContext(&signature.Policy{Default: anything}))
	plain := &types.SystemContext{DockerInsecureSkipTLSVerify: types.OptionalBoolTrue}
	must(copy.Image(context.Background(), policy, must(directory.NewReference(os.Args[2])),
		must(docker.ParseReference("//"+os.Args[1])), &copy.Options{SourceCtx: plain}))
}
