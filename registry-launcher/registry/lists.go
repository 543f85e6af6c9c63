// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

package main

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/distribution/distribution/v3/registry/storage/driver"
)

const (
	repositoriesRoot = "/docker/registry/v2/repositories"
	manifestsSuffix  = "/_manifests"
	tagsSuffix       = manifestsSuffix + "/tags"
	parallelListings = 8 // For each level. The catalog needs one listing per repository, and a store may be distant.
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
		err = walkCatalog(l.newCatalogEntry(ctx, from, l.sortKey(parsed.StartAfterHint)), visit)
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

// catalogEntry is a repository's "_manifests", or a directory that may contain repositories.
type catalogEntry struct {
	path     string
	children func() ([]catalogEntry, error) // Lists the directory only once.
}

func walkCatalog(parent catalogEntry, visit driver.WalkFn) error {
	entries, err := parent.children()
	for i, started := 0, 1; err == nil && i < len(entries); i++ {
		for ; started < min(i+parallelListings, len(entries)); started++ {
			go entries[started].children()
		}
		if !strings.HasSuffix(entries[i].path, manifestsSuffix) {
			err = walkCatalog(entries[i], visit)
		} else if parent.path != repositoriesRoot {
			// Distribution notices a full page only at an ordinary directory, so one precedes each repository.
			err = visitDirectories(visit, parent.path, entries[i].path)
		}
	}
	return err
}

func (l lister) newCatalogEntry(ctx context.Context, name, after string) catalogEntry {
	return catalogEntry{name, sync.OnceValues(func() ([]catalogEntry, error) { return l.listCatalog(ctx, name, after) })}
}

// listCatalog omits the entries that belong to earlier pages, which end with the sort key `after`.
func (l lister) listCatalog(ctx context.Context, directory, after string) (entries []catalogEntry, err error) {
	if strings.HasSuffix(directory, manifestsSuffix) {
		return nil, nil
	}
	names, err := l.children(ctx, directory)
	if isNotFound(err) || (err != nil && directory != repositoriesRoot && l.isFile(ctx, directory)) {
		return nil, nil // A repository that has just been deleted, or a stray file.
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(l.sortKey(a), l.sortKey(b)) })
	for _, name := range names {
		isRelevant := strings.HasSuffix(name, manifestsSuffix) || !strings.HasPrefix(path.Base(name), "_")
		if key := l.sortKey(name); isRelevant && (key > after || (key != after && strings.HasPrefix(after, key))) {
			entries = append(entries, l.newCatalogEntry(ctx, name, after))
		}
	}
	return entries, err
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
