/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs one operation of regha-gc's store for store_driver.py, and prints the errno, the number of
 * calls to on_progress() and the message. on_progress() fails at its call number FAIL_AT.
 *
 *   store_driver CONFIG.YML FAIL_AT write KEY CONTENT... | copy SOURCE TARGET BYTES | purge PREFIX
 *   store_driver CONFIG.YML FAIL_AT list|level|versions DIRECTORY
 *
 * A listing first prints the key of each entry, and then the number of requests.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/file.h"
#include "supervisord/distribution/registry_yaml.h"
#include "supervisord/tools/store/bucket.h"
#include "supervisord/tools/store/directory.h"

struct progress {
    long count, fail_at;
};

static int count_progress(void *owner)
{
    struct progress *progress = owner;

    return ++progress->count == progress->fail_at ? -ECANCELED : 0;
}

static int open_store(const char *path, struct registry_storage *config, struct store **ret_store,
                      struct err *err)
{
    struct file file;
    int r = file_read(path, REGISTRY_YAML_BYTES_MAX, &file, err);

    if (r < 0)
        return r;
    const struct registry_config_source source = {file.bytes, file.length_bytes,
                                                  (const char *const[]){NULL}, 2};
    r = registry_yaml_parse_with_environment(&source, NULL, config, err);
    file_free(&file);
    if (r < 0)
        return r;
    return config->driver == REGISTRY_STORAGE_FILESYSTEM
               ? store_directory_open(config->directory, ret_store, err)
               : store_bucket_open(&config->s3, ret_store, err);
}

static int print_entry(void *owner, const struct store_request *request,
                       const struct store_listing_entry *entry)
{
    (void)owner, (void)request;
    puts(entry->key);
    return 0;
}

static int list(struct store *store, enum store_operation verb, const char *directory)
{
    store->request_count = 0;
    const int r = store_run_request(store, verb, directory,
                                    &(struct store_handlers){.on_entry = print_entry});

    printf("%" PRIu64 "\n", store->request_count);
    return r;
}

static int run_operation(struct store *store, char **words)
{
    int r = store->driver->detect_properties(store);

    if (r == 0 && strcmp(words[0], "copy") == 0)
        return store_copy(store, words[1], words[2], strtoull(words[3], NULL, 10));
    if (r == 0 && strcmp(words[0], "purge") == 0)
        return store_purge_versions(store, words[1]);
    if (r == 0 && strcmp(words[0], "list") == 0)
        return list(store, STORE_LIST_RECURSIVE, words[1]);
    if (r == 0 && strcmp(words[0], "level") == 0)
        return list(store, STORE_LIST_ONE_LEVEL, words[1]);
    if (r == 0 && strcmp(words[0], "versions") == 0)
        return list(store, STORE_LIST_VERSIONS, words[1]);
    for (words++; r == 0 && *words; words += 2)
        r = store_enqueue_write(store, words[0], words[1]);
    return r < 0 ? r : store_run_requests(store, NULL);
}

int main(int argc, char **argv)
{
    struct registry_storage config;
    struct store *store = NULL;
    struct err err = {""};

    if (argc < 5 || sodium_init() < 0)
        return EXIT_FAILURE;
    struct progress progress = {.fail_at = strtol(argv[2], NULL, 10)};
    int r = open_store(argv[1], &config, &store, &err);
    if (r == 0) {
        store->on_progress = count_progress;
        store->owner = &progress;
        r = run_operation(store, argv + 3);
    }
    printf("%d %ld %s\n", -r, progress.count, r < 0 ? err.text : "");
    store_close(store);
    return EXIT_SUCCESS;
}
