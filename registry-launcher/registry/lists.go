// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/distribution/distribution/v3/registry/storage/driver"
)

const (
	repositoriesRoot = "/docker/registry/v2/repositories"
	manifestsSuffix  = "/_manifests"
	tagsSuffix       = manifestsSuffix + "/tags"
)

// lister replaces the walks behind the catalog and the tag lists with directory listings. The S3 driver's walk reads
// every key below its start, and yields "main-1/" before "main/", although Distribution pages tags by name.
// The upload purger walks from the same root and needs the files, but it gets the driver without middleware.
type lister struct {
	driver.StorageDriver
	isFlat bool // The driver's own walk follows the order of object keys, and knows no missing directory.
}

func newLister(inner driver.StorageDriver) driver.StorageDriver {
	return lister{inner, inner.Name() == "s3aws"}
}

func (l lister) Walk(ctx context.Context, from string, visit driver.WalkFn, options ...func(*driver.WalkOptions)) error {
	var parsed driver.WalkOptions
	for _, option := range options {
		option(&parsed)
	}
	var err error
	switch {
	case from == repositoriesRoot:
		err = l.walkRepositories(ctx, from, l.sortKey(parsed.StartAfterHint), visit)
	case strings.HasSuffix(from, tagsSuffix):
		err = l.walkTags(ctx, from, visit)
	default:
		return l.StorageDriver.Walk(ctx, from, visit, options...)
	}
	if err == driver.ErrFilledBuffer {
		return nil
	}
	return err
}

// walkTags visits all tags. Distribution skips those of earlier pages.
func (l lister) walkTags(ctx context.Context, directory string, visit driver.WalkFn) error {
	tags, err := l.children(ctx, directory)
	if isNotFound(err) && l.isFlat {
		// The directory vanishes with the last tag. A repository that the catalog lists then has an empty list.
		_, err = l.List(ctx, path.Dir(directory))
	}
	if err != nil {
		return err
	}
	return visitDirectories(visit, tags...)
}

// walkRepositories visits the repositories below a directory whose "_manifests" sorts after the key `after`.
func (l lister) walkRepositories(ctx context.Context, directory, after string, visit driver.WalkFn) error {
	children, err := l.children(ctx, directory)
	if isNotFound(err) || (err != nil && directory != repositoriesRoot && l.isFile(ctx, directory)) {
		return nil // A repository that has just been deleted, or a stray file.
	}
	if err != nil {
		return err
	}
	slices.SortFunc(children, func(a, b string) int { return strings.Compare(l.sortKey(a), l.sortKey(b)) })
	for _, child := range children {
		key := l.sortKey(child)
		isReserved := strings.HasPrefix(path.Base(child), "_")
		if strings.HasSuffix(child, manifestsSuffix) && key > after && directory != repositoriesRoot {
			// Distribution notices a full page only at an ordinary directory, so one precedes each entry.
			err = visitDirectories(visit, directory, child)
		} else if !isReserved && (key > after || strings.HasPrefix(after, key)) {
			err = l.walkRepositories(ctx, child, after, visit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sortKey gives the order of the driver's own walk, so that a node with the stock program can serve the next page.
func (l lister) sortKey(directory string) string {
	if l.isFlat {
		return directory + "/"
	}
	return strings.ReplaceAll(directory+"/", "/", "\x00")
}

// children is sorted by name. It omits directory markers, names that no driver accepts, and duplicates.
func (l lister) children(ctx context.Context, directory string) ([]string, error) {
	entries, err := l.List(ctx, directory)
	entries = slices.DeleteFunc(entries, func(entry string) bool {
		return entry == directory || !driver.PathRegexp.MatchString(entry)
	})
	slices.Sort(entries)
	return slices.Compact(entries), err
}

func (l lister) isFile(ctx context.Context, name string) bool {
	if l.isFlat {
		return false // Listing an object is no error.
	}
	info, err := l.Stat(ctx, name)
	return err == nil && !info.IsDir()
}

func isNotFound(err error) bool {
	return errors.As(err, &driver.PathNotFoundError{})
}

func visitDirectories(visit driver.WalkFn, directories ...string) error {
	for _, directory := range directories {
		err := visit(driver.FileInfoInternal{FileInfoFields: driver.FileInfoFields{Path: directory, IsDir: true}})
		if err != nil && err != driver.ErrSkipDir {
			return err
		}
	}
	return nil
}
