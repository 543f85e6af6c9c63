/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regha-gc - deletes from a registry's storage the blobs that no manifest names.
 *
 * regha-launcher starts it with the user, the environment and the arguments of the registry, and with
 * a socket to reghad as its standard input. It has no loop and waits for each step.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/file.h"
#include "base/options.h"
#include "base/registry_environment.h"
#include "supervisord/gc/gc_bucket.h"
#include "supervisord/gc/gc_collect.h"
#include "supervisord/gc/gc_folder.h"
#include "supervisord/gc/gc_nodes.h"
#include "supervisord/settings/registry_release.h"
#include "supervisord/settings/registry_yaml.h"

#define PROGRAM "regha-gc"

/* A collector in the wrong storage would delete next to running writers, so any doubt is an error. */
static int check_storage(const struct registry_storage *storage, struct err *err)
{
    if (storage->is_pull_through)
        return err_set(err, ENOTSUP,
                       "the registry is a pull-through cache, which removes its blobs itself");
    if (storage->inaccessible[0] != '\0')
        return err_set(err, ENOTSUP, "%s", storage->inaccessible);
    if (storage->ambiguous)
        return err_set(err, ENOTSUP,
                       "%s has different effects in Distribution 2.8 and 3, and the version of the "
                       "registry's program is unknown; see regha-gc(8)",
                       storage->ambiguous);
    if (storage->cache == REGISTRY_STORAGE_CACHE_REDIS && !storage->redis.is_single_plain_server)
        return err_set(err, ENOTSUP,
                       "the registry's cache can be cleared only in one Redis server without TLS");
    return 0;
}

/* Any other command, as that of a container, may give the registry another storage than its file names. */
static int read_config(int argc, char **argv, struct registry_storage *ret_storage, struct err *err)
{
    const char *program = getenv(REGISTRY_ENVIRONMENT_PROGRAM);
    struct file file;
    struct err why;

    if (argc != 3 || strcmp(argv[1], "serve") != 0)
        return err_set(
            err, ENOTSUP,
            "the registry's command is not PROGRAM serve FILE, so its storage is not known for sure");
    int r = file_read(argv[2], REGISTRY_YAML_BYTES_MAX, &file, &why);
    if (r < 0)
        return err_set(err, -r, "%.160s %.80s", argv[2], why.text);
    const struct registry_source source = {file.bytes, file.length_bytes,
                                           (const char *const *)environ,
                                           program ? registry_release_of(program) : 0};
    r = registry_yaml_resolve(&source, NULL, ret_storage, &why);
    file_free(&file);
    if (r < 0)
        return err_set(err, -r, "the registry's configuration is invalid: %.200s", why.text);
    return check_storage(ret_storage, err);
}

static int run(int argc, char **argv)
{
    struct gc_report report = {.phase = GC_PHASE_STARTING};
    struct registry_storage config = {.driver = REGISTRY_STORAGE_OTHER};
    struct gc_store *store = NULL;
    struct gc_job job;
    struct err err;
    int failed = gc_nodes_read_job(STDIN_FILENO, &job, &err);

    if (failed == 0)
        failed = read_config(argc, argv, &config, &err);
    if (failed == 0)
        failed = config.driver == REGISTRY_STORAGE_FILESYSTEM
                     ? gc_folder_open(config.directory, &store, &err)
                     : gc_bucket_open(&config.s3, &store, &err);
    if (failed == 0)
        failed = gc_collect_run(STDIN_FILENO, &job, store, &config.redis, &report);
    report.phase = failed < 0 ? GC_PHASE_FAILED : GC_PHASE_DONE;
    snprintf(report.reason, sizeof(report.reason), "%s", failed < 0 ? err.text : "");
    gc_store_close(store);
    if (gc_nodes_report(STDIN_FILENO, &report, &err) == 0)
        return EXIT_SUCCESS;
    fprintf(stderr, "%s; %llu blobs were deleted\n", err.text,
            (unsigned long long)report.deleted.blobs);
    return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    enum log_level unused;
    struct stat input;

    if (fstat(STDIN_FILENO, &input) < 0 || !S_ISSOCK(input.st_mode)) {
        if (options_parse(argc, argv, PROGRAM,
                          "Collects the garbage in a registry's storage, for reghactl gc.",
                          &unused) == OPTIONS_DONE)
            return EXIT_SUCCESS;
        fputs(PROGRAM ": is started by reghactl gc, see regha-gc(8)\n", stderr);
        return OPTIONS_USAGE;
    }
    (void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); /* it holds the keys of the store */
    return sodium_init() < 0 ? EXIT_FAILURE : run(argc, argv);
}
