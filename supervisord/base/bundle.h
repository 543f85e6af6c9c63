/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle - a registry's complete configuration, encoded as one byte sequence.
 *
 * Pure. Files, arguments and environment have one canonical encoding, so the same content gives the
 * same bytes on every node and their hash identifies the bundle. Input that is not in canonical
 * order is rejected. The decoder copies nothing and never reads past its input. A bundle contains
 * secrets and must never be logged.
 */
#ifndef BASE_BUNDLE_H
#define BASE_BUNDLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Limited because reghad hashes it in its event loop: 1 MiB takes 3 ms on a slow CPU, and 4 MiB
 * would take 27 ms.
 */
#define BUNDLE_BYTES_MAX  (1024 * 1024)
#define BUNDLE_ITEMS_MAX  400
#define BUNDLE_NAME_BYTES 1024 /* Including the NUL. */

/* In encoding order. */
enum bundle_kind {
    BUNDLE_CONFIG = 1, /* The configuration file; exactly one, unnamed. */
    /* A referenced file. This and the next two kinds are sorted together by unique name. */
    BUNDLE_FILE,
    BUNDLE_ABSENT,      /* A referenced file that does not exist, which also affects behaviour. */
    BUNDLE_DIR,         /* A referenced directory; its contents are not stored. */
    BUNDLE_ARGUMENT,    /* An unnamed string; at least one, in their original order. */
    BUNDLE_ENVIRONMENT, /* A variable and its value, sorted by unique name. */
};

struct bundle_item {
    enum bundle_kind kind;
    const char *name; /* NUL-terminated; "" for unnamed kinds. */
    const char *data; /* Followed by a NUL that `data_bytes` does not count. */
    size_t data_bytes;
};

struct bundle {
    size_t count;
    struct bundle_item items[BUNDLE_ITEMS_MAX];
};

/* Appends an item; returns false if the bundle is full. The caller must sort; see bundle_sort(). */
bool bundle_add(struct bundle *bundle, const struct bundle_item *item);

/* Sorts files and environment into canonical order; arguments keep their order. */
void bundle_sort(struct bundle *bundle);

/* Whether the bundle is complete and in canonical order. */
bool bundle_is_canonical(const struct bundle *bundle);

/* The length that bundle_encode() will return. */
size_t bundle_encoded_bytes(const struct bundle *bundle);

/*
 * Returns the length, -EINVAL if the bundle is not canonical, or -EMSGSIZE if it needs more than
 * `size_bytes`.
 */
int64_t bundle_encode(const struct bundle *bundle, uint8_t *bytes, size_t size_bytes);

/* The decoded items point into `bytes`. Returns 0, or -EPROTO with `ret_bundle` empty. */
int bundle_decode(const uint8_t *bytes, size_t length_bytes, struct bundle *ret_bundle);

/* Returns the configuration file, which is the first item of a canonical bundle. */
const struct bundle_item *bundle_config(const struct bundle *bundle);

/* True for BUNDLE_FILE, BUNDLE_ABSENT and BUNDLE_DIR. */
bool bundle_is_file(enum bundle_kind kind);

#endif
