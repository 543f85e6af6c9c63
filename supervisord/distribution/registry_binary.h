/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * registry_binary - determines the version of a registry binary without running it.
 *
 * Go programs store the path of their main package in a dedicated ELF section. Source: Go,
 * debug/buildinfo.
 */
#ifndef SUPERVISORD_DISTRIBUTION_REGISTRY_BINARY_H
#define SUPERVISORD_DISTRIBUTION_REGISTRY_BINARY_H

/*
 * Returns 2 for docker-registry 2.x, 3 for Distribution 3, or 0 for any other or unreadable
 * program.
 */
int registry_binary_detect_major_version(const char *path);

/* Whether the program has regha's main package, which makes uploads wait for memory. */
bool registry_binary_queues_uploads(const char *path);

/*
 * Checks whether a registry binary includes a storage driver, because packagers omit some. Returns
 * true if that cannot be determined.
 */
bool registry_binary_has_storage_driver(const char *path, const char *driver);

#endif
