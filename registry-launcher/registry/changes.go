// SPDX-License-Identifier: GPL-2.0-or-later OR Apache-2.0

// This file finds the tags and manifests that a request writes or deletes. changes_log.go logs them.

package main

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/internal/dcontext"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	"github.com/opencontainers/go-digest"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

func logChanges(config *configuration.Configuration, registryName string) *changeLog {
	log := newChangeLog(registryName)
	wrapRepositories(config, "changes", log.observe)
	go log.run()
	return log
}

func (l *changeLog) observe(inner distribution.Repository) distribution.Repository {
	return observedRepository{inner, l}
}

type observedRepository struct {
	distribution.Repository
	log *changeLog
}

func isWrite(ctx context.Context) bool {
	a := findAccess(ctx)
	return a != nil && (a.request.Method == http.MethodPut || a.request.Method == http.MethodDelete)
}

// isRejection reports whether the registry has returned err before it changed anything.
func isRejection(err error) bool {
	return errors.Is(err, distribution.ErrUnsupported) || errors.Is(err, distribution.ErrBlobUnknown) ||
		errors.As(err, new(distribution.ErrTagUnknown)) || errors.As(err, new(driver.PathNotFoundError))
}

// record also logs a change that has failed, because the storage may have made it, as when the client hangs up.
func (r observedRepository) record(ctx context.Context, c change, err error) {
	if isRejection(err) {
		return
	}
	a := findAccess(ctx)
	c.repository, c.user, c.isUnconfirmed = r.Named().Name(), a.user, err != nil
	c.address, c.forwardedFor = a.findAddress()
	r.log.add(c)
}

func (r observedRepository) Manifests(ctx context.Context, options ...distribution.ManifestServiceOption) (distribution.ManifestService, error) {
	inner, err := r.Repository.Manifests(ctx, options...)
	if err != nil || !isWrite(ctx) {
		return inner, err
	}
	return observedManifests{inner, r}, nil
}

func (r observedRepository) Tags(ctx context.Context) distribution.TagService {
	if !isWrite(ctx) {
		return r.Repository.Tags(ctx)
	}
	return observedTags{r.Repository.Tags(ctx), r}
}

type observedManifests struct {
	distribution.ManifestService
	repository observedRepository
}

func isTagOption(option distribution.ManifestServiceOption) bool {
	_, isTag := option.(distribution.WithTagOption)
	return isTag
}

// Put leaves a manifest with a tag to Tag, so that a push has one entry.
func (m observedManifests) Put(ctx context.Context, manifest distribution.Manifest, options ...distribution.ManifestServiceOption) (digest.Digest, error) {
	name, err := m.ManifestService.Put(ctx, manifest, options...)
	if err == nil && !slices.ContainsFunc(options, isTagOption) {
		m.repository.record(ctx, change{action: actionWrite, digest: name}, nil)
	}
	return name, err
}

func (m observedManifests) Delete(ctx context.Context, name digest.Digest) error {
	err := m.ManifestService.Delete(ctx, name)
	m.repository.record(ctx, change{action: actionDelete, digest: name}, err)
	return err
}

type observedTags struct {
	distribution.TagService
	repository observedRepository
}

func (t observedTags) Tag(ctx context.Context, tag string, manifest oci.Descriptor) error {
	err := t.TagService.Tag(ctx, tag, manifest)
	t.repository.record(ctx, change{action: actionWrite, tag: tag, digest: manifest.Digest}, err)
	return err
}

// Untag also runs for each tag of a deleted manifest, whose digest is in the request's URL.
func (t observedTags) Untag(ctx context.Context, tag string) error {
	name, err := digest.Parse(dcontext.GetStringValue(ctx, "vars.reference"))
	if err != nil {
		manifest, _ := t.Get(ctx, tag) // If the tag is unreadable, the entry has no digest.
		name = manifest.Digest
	}
	err = t.TagService.Untag(ctx, tag)
	t.repository.record(ctx, change{action: actionDelete, tag: tag, digest: name}, err)
	return err
}
