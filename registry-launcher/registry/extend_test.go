// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/distribution/distribution/v3/registry/storage/driver/filesystem"
	"github.com/distribution/distribution/v3/registry/storage/driver/inmemory"
	middleware "github.com/distribution/distribution/v3/registry/storage/driver/middleware"
)

func findInSource(t *testing.T, file, pattern string) []string {
	text, err := os.ReadFile(file)
	matches := regexp.MustCompile(pattern).FindAllString(string(text), -1)
	if len(matches) == 0 {
		t.Fatalf("%s has no match for %s (%v)", file, pattern, err)
	}
	return matches
}

func TestHasAllPluginsOfUpstream(t *testing.T) {
	ours, upstream := findInSource(t, "main.go", `_ ".*"`), findInSource(t, "../registry/main.go", `_ ".*"`)
	if !slices.Equal(ours, upstream) {
		t.Errorf("main.go imports %v, but upstream imports %v", ours, upstream)
	}
}

func TestReplacedCommandIsUnchangedUpstream(t *testing.T) {
	const replaced = `(?ms)^(var ServeCmd|func (resolveConfiguration|configureDebugServer|configurePrometheus))\b.*?^}`
	source := strings.Join(findInSource(t, "../../registry/registry.go", replaced), "\n")
	if sum := fmt.Sprintf("%.8x", sha256.Sum256([]byte(source))); sum != "fb6aea3f49a2e44a" {
		t.Errorf("make serve() equivalent to this code, then expect the checksum %s:\n%s", sum, source)
	}
}

func TestOnlyADirectoryStaysSeekable(t *testing.T) {
	name := registerStorage(t.Name(), newLister).Name
	files := filesystem.New(filesystem.DriverParameters{RootDirectory: t.TempDir(), MaxThreads: 1})
	wrappedFiles, _ := middleware.Get(t.Context(), name, nil, files)
	wrappedMemory, _ := middleware.Get(t.Context(), name, nil, inmemory.New())
	if _, ok := wrappedFiles.(seekable); !ok {
		t.Error("the wrapper hides ReadSeeker")
	}
	if _, ok := wrappedMemory.(seekable); ok {
		t.Error("the wrapper invents ReadSeeker")
	}
}
