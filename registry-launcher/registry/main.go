// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// The program of the package regha-distribution: the unmodified Distribution module with regha's middleware.
// etc/distribution-package compiles this directory inside that module, so it has no go.mod and no pins of its own.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	_ "net/http/pprof"
	"os"

	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/internal/dcontext"
	"github.com/distribution/distribution/v3/registry"
	_ "github.com/distribution/distribution/v3/registry/auth/htpasswd"
	_ "github.com/distribution/distribution/v3/registry/auth/silly"
	_ "github.com/distribution/distribution/v3/registry/auth/token"
	_ "github.com/distribution/distribution/v3/registry/proxy"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/azure"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/filesystem"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/gcs"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/inmemory"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/middleware/cloudfront"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/middleware/redirect"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/middleware/rewrite"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/s3-aws"
	"github.com/distribution/distribution/v3/version"
	"github.com/docker/go-metrics"
	"github.com/sirupsen/logrus"
	"github.com/spf13/cobra"
)

func readConfiguration(args []string) (*configuration.Configuration, error) {
	path := os.Getenv("REGISTRY_CONFIGURATION_PATH")
	if len(args) > 0 {
		path = args[0]
	}
	if path == "" {
		return nil, errors.New("configuration path unspecified")
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	config, err := configuration.Parse(file)
	if err != nil {
		return nil, fmt.Errorf("error parsing %s: %w", path, err)
	}
	return config, nil
}

func serveDebug(debug configuration.Debug) {
	if debug.Prometheus.Enabled {
		path := cmp.Or(debug.Prometheus.Path, "/metrics")
		logrus.Info("providing prometheus metrics on ", path)
		http.Handle(path, metrics.Handler())
	}
	logrus.Infof("debug server listening %v", debug.Addr)
	logrus.Fatalf("error listening on debug interface: %v", http.ListenAndServe(debug.Addr, nil))
}

// serve replaces upstream's command, which has no hook between parsing the configuration and using it.
// Its messages and exit codes are upstream's.
func serve(command *cobra.Command, args []string) {
	config, err := readConfiguration(args)
	if err != nil {
		fmt.Fprintf(os.Stderr, "configuration error: %v\n", err)
		_ = command.Usage()
		os.Exit(1)
	}
	flush := extend(config)
	server, err := registry.NewRegistry(dcontext.WithVersion(dcontext.Background(), version.Version()), config)
	if err != nil {
		logrus.Fatalln(err)
	}
	if config.HTTP.Debug.Addr != "" {
		go serveDebug(config.HTTP.Debug)
	}
	err = server.ListenAndServe()
	flush()
	if err != nil {
		logrus.Fatalln(err)
	}
}

func main() {
	registry.ServeCmd.Run = serve
	_ = registry.RootCmd.Execute() // Like upstream's program, this one exits with 0 after a usage error.
}
