/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle - a registry's complete configuration, encoded as one byte sequence.
 *
 * Pure: no I/O, clock or global state. Files, arguments and environment have one canonical
 * encoding, so the same content gives the same bytes on every node and their hash identifies the
 * bundle. Input that is not in canonical order is rejected. The decoder copies nothing and never
 * reads past its input. A bundle contains secrets and must never be logged.
 */
#ifndef BASE_BUNDLE_H
#define BASE_BUNDLE_H

#include <stddef.h>
#include <stdint.h>

/*
 * Maximum size of an encoded configuration bundle. It is small because reghad hashes the bundle in
 * its event loop: on a slow CPU, 1 MiB takes 3 ms and 4 MiB would take 27 ms.
 */
#define BUNDLE_BYTES_MAX       (1024 * 1024)
#define BUNDLE_ITEMS_MAX       400
#define BUNDLE_ITEM_NAME_BYTES 1024 /* Maximum size of an item's name, including the NUL. */

/* The kinds of item in a configuration bundle, in the order in which they are encoded. */
enum bundle_item_kind {
    BUNDLE_ITEM_CONFIG_FILE = 1, /* The configuration file; exactly one, unnamed. */
    /*
     * A file that the configuration refers to. BUNDLE_ITEM_FILE, BUNDLE_ITEM_MISSING_FILE and
     * BUNDLE_ITEM_DIRECTORY items are sorted together by path, and each path occurs once.
     */
    BUNDLE_ITEM_FILE,
    /*
     * A file that the configuration refers to but that does not exist. It is recorded because its
     * absence also affects the registry's behavior.
     */
    BUNDLE_ITEM_MISSING_FILE,
    BUNDLE_ITEM_DIRECTORY, /* A referenced directory; its contents are not stored. */
    /*
     * A command-line argument, without a name. There is at least one, and their order is preserved.
     */
    BUNDLE_ITEM_ARGUMENT,
    /*
     * An environment variable and its value. Variables are sorted by name, and each name occurs
     * once.
     */
    BUNDLE_ITEM_ENV_VARIABLE,
};

struct bundle_item {
    enum bundle_item_kind kind;
    /*
     * Path of the file or name of the environment variable; "" for the configuration file and for
     * arguments.
     */
    const char *name;
    const char *data; /* Content of the item, followed by a NUL that `data_bytes` does not count. */
    size_t data_bytes;
};

struct bundle {
    size_t count;
    struct bundle_item items[BUNDLE_ITEMS_MAX];
};

/* Appends an item; returns false if the bundle is full. Call bundle_sort() after the last item. */
bool bundle_add(struct bundle *bundle, const struct bundle_item *item);

/* Sorts files and environment into canonical order; arguments keep their order. */
void bundle_sort(struct bundle *bundle);

/* Whether the bundle is complete and in canonical order. */
bool bundle_is_canonical(const struct bundle *bundle);

/* The length that bundle_encode() will return. */
size_t bundle_get_encoded_size(const struct bundle *bundle);

/*
 * Encodes the bundle into `bytes`. Returns the length, -EINVAL if its items are invalid or
 * unsorted, or -EMSGSIZE if it needs more than `size_bytes`.
 */
int64_t bundle_encode(const struct bundle *bundle, uint8_t *bytes, size_t size_bytes);

/* The decoded items point into `bytes`. Returns 0, or -EPROTO with `ret_bundle` empty. */
int bundle_decode(const uint8_t *bytes, size_t length_bytes, struct bundle *ret_bundle);

/*
 * Returns the item that holds the registry's configuration file. It is always the first item of a
 * sorted bundle.
 */
const struct bundle_item *bundle_get_config_file(const struct bundle *bundle);

/* Returns the index of the BUNDLE_ITEM_FILE with this path, or 0 if there is none. */
size_t bundle_find_file(const struct bundle *bundle, const char *path);

/* True for BUNDLE_ITEM_FILE, BUNDLE_ITEM_MISSING_FILE and BUNDLE_ITEM_DIRECTORY. */
bool bundle_is_file_kind(enum bundle_item_kind kind);

#endif
