// SPDX-License-Identifier: GPL-2.0-or-later

// Pushes and pulls with containerd's registry client and its default timeouts, without storing anything.
// The password of the user admin is in $PASSWORD. The result is one line of JSON.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"sync"

	"github.com/containerd/containerd/v2/core/remotes"
	"github.com/containerd/containerd/v2/core/remotes/docker"
)

var (
	caFile     = flag.String("ca", "", "file with the certificate of the CA")
	serverName = flag.String("server-name", "", "name in the registry's certificate")
	layerCount = flag.Int("layers", 1, "push, burst: number of layers")
	layerBytes = flag.Int64("bytes", 0, "push, burst: size of each layer")
	clients    = flag.Int("clients", 1, "pull, burst: number of clients")
	attempts   = flag.Int("attempts", 1, "pull, burst: attempts of each client, with a kubelet's pauses")
	stall      = flag.Duration("stall", 0, "pull: pause in each layer, as on a slow link")
	roots      = x509.NewCertPool()
)

// newResolver has its own connections and tokens, like each pull of a containerd.
func newResolver() remotes.Resolver {
	client := &http.Client{Transport: docker.DefaultHTTPTransport(&tls.Config{RootCAs: roots, ServerName: *serverName})}
	credentials := func(string) (string, string, error) { return "admin", os.Getenv("PASSWORD"), nil }
	authorizer := docker.NewDockerAuthorizer(docker.WithAuthClient(client), docker.WithAuthCreds(credentials))
	hosts := docker.ConfigureDefaultRegistries(docker.WithClient(client), docker.WithAuthorizer(authorizer))
	return docker.NewResolver(docker.ResolverOptions{Hosts: hosts})
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	flag.Parse()
	var result any
	roots.AppendCertsFromPEM(must(os.ReadFile(*caFile)))
	switch flag.Arg(0) {
	case "push":
		result = pushImage(flag.Arg(1))
	case "pull":
		result = rollOut(func(_ int, completed *sync.Map) error { return pullImage(flag.Arg(1), completed) })
	case "burst":
		result = pushAtOnce(flag.Arg(1))
	default:
		log.Fatal("usage: containerd_client OPTION... push|pull|burst IMAGE")
	}
	must(os.Stdout.Write(append(must(json.Marshal(result)), '\n')))
}
