/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_release - which version of the registry a program is, without running it.
 *
 * Programs of Go carry the path of their main package in a section of their own. Source: Go,
 * debug/buildinfo.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_RELEASE_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_RELEASE_H

#include <stdbool.h>

/* 2: docker-registry 2.x; 3: Distribution 3; 0: something else, or it cannot be read. */
int registry_release_of(const char *path);

/*
 * Whether a program of such a release was built with a storage driver: packagers leave some out.
 * True if nobody can tell.
 */
bool registry_release_has_driver(const char *path, const char *driver);

#endif
