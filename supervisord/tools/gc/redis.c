/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/redis.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "supervisord/distribution/registry_endpoint.h"

#define SOCKET_TIMEOUT_S     1
#define REPLY_LINE_BYTES     256
#define BLOBS_PER_CONNECTION 64 /* The lease is renewed between two connections. */

/*
 * Reads a Redis reply. For the commands used here it is one line: a status, a number or an error.
 */
static int read_reply(int fd, const char *redis_command, struct err *err)
{
    char line[REPLY_LINE_BYTES] = "";

    for (size_t used_bytes = 0; !strchr(line, '\n');) {
        const ssize_t length = used_bytes + 1 < sizeof(line)
                                   ? recv(fd, line + used_bytes, sizeof(line) - 1 - used_bytes, 0)
                                   : 0;

        if (length <= 0)
            return err_set(err, EIO, "Redis did not respond to %s", redis_command);
        used_bytes += (size_t)length;
    }
    if (line[0] == '+' || line[0] == ':')
        return 0;
    /* Report only the error code, because the error message may contain the password. */
    return err_set(err, EIO, "Redis rejected %s: %.*s", redis_command,
                   (int)strspn(line + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"), line + 1);
}

/* Sends a Redis command with one or two arguments and reads the reply. `second_arg` may be NULL. */
static int run_redis_command(int fd, const char *redis_command, const char *first_arg,
                             const char *second_arg, struct err *err)
{
    const char *const arguments[] = {redis_command, first_arg, second_arg};
    const int count = second_arg ? 3 : 2;
    char *request = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&request, &length);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    fprintf(out, "*%d\r\n", count);
    for (int i = 0; i < count; i++)
        fprintf(out, "$%zu\r\n%s\r\n", strlen(arguments[i]), arguments[i]);
    const bool is_sent =
        fclose(out) == 0 && send(fd, request, length, MSG_NOSIGNAL) == (ssize_t)length;
    free(request);
    return is_sent ? read_reply(fd, redis_command, err)
                   : err_set(err, EIO, "cannot send %s to Redis", redis_command);
}

/* Returns the connected socket, or a negative errno. */
static int connect_to_address(const struct addrinfo *address, const struct gc_job *job,
                              struct err *err)
{
    const struct timeval timeout = {.tv_sec = SOCKET_TIMEOUT_S};
    char host[NI_MAXHOST] = "";
    CLEANUP(cleanup_close)
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)getnameinfo(address->ai_addr, address->ai_addrlen, host, sizeof(host), NULL, 0,
                      NI_NUMERICHOST);
    if (job->has_other_nodes && registry_endpoint_is_loopback(host))
        return err_set(
            err, ENOTSUP,
            "each node has its own Redis, and gc cannot clear the caches on the other nodes");
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
        connect(fd, address->ai_addr, address->ai_addrlen) < 0)
        return err_set_from_errno(err, "cannot connect to Redis at %s", host);
    return cleanup_take_fd(&fd);
}

static int connect_to_redis(const char *address, const struct gc_job *job, struct err *err)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct registry_endpoint endpoint = {.port = 0};
    const bool is_valid_endpoint = registry_endpoint_parse(address, &endpoint);
    struct addrinfo *addresses = NULL;
    char port[8];
    int fd = -ENOENT;

    snprintf(port, sizeof(port), "%u", endpoint.port);
    if (!is_valid_endpoint || getaddrinfo(endpoint.host, port, &hints, &addresses) != 0)
        return err_set(err, ENOENT, "cannot resolve the host name of the Redis server");
    for (const struct addrinfo *entry = addresses; entry && fd < 0; entry = entry->ai_next)
        fd = connect_to_address(entry, job, err);
    freeaddrinfo(addresses);
    return fd;
}

static int evict_digest(int fd, const char *digest, struct err *err)
{
    char key[STORE_KEY_DIGEST_BYTES + 8];

    snprintf(key, sizeof(key), "blobs::%s", digest);
    return run_redis_command(fd, "DEL", key, NULL, err);
}

static int evict_from_repository(int fd, const struct gc_repository *repository, const char *digest,
                                 struct err *err)
{
    const char *name = repository->prefix + strlen(STORE_KEY_REPOSITORIES_DIR);
    char blob_set_key[STORE_KEY_BYTES + 32], key[sizeof(blob_set_key) + STORE_KEY_DIGEST_BYTES + 2];

    snprintf(blob_set_key, sizeof(blob_set_key), "repository::%.*s::blobs", (int)strlen(name) - 1,
             name);
    snprintf(key, sizeof(key), "%s::%s", blob_set_key, digest);
    const int r = run_redis_command(fd, "SREM", blob_set_key, digest, err);
    return r < 0 ? r : run_redis_command(fd, "DEL", key, NULL, err);
}

/*
 * Removes a blob from the cache. It is cached under its own digest and under the digest in the path
 * of each of its links.
 */
static int evict_blob(int fd, const struct gc_blob *blob, struct err *err)
{
    int r = evict_digest(fd, blob->digest, err);

    for (const struct gc_link_file *link = blob->links; link && r == 0; link = link->next) {
        const struct store_parsed_key key = store_key_parse(link->key);

        r = evict_from_repository(fd, link->repository, blob->digest, err);
        if (r < 0 || strcmp(key.digest, blob->digest) == 0)
            continue;
        r = evict_digest(fd, key.digest, err);
        if (r == 0)
            r = evict_from_repository(fd, link->repository, key.digest, err);
    }
    return r;
}

int gc_redis_evict_blobs(const struct gc_run *gc_run, struct gc_blob *const *blobs, size_t count)
{
    const struct registry_storage_redis *redis = &gc_run->config->redis;
    struct err *err = gc_run->err;

    if (!redis->address[0])
        return 0;
    CLEANUP(cleanup_close)
    int fd = connect_to_redis(redis->address, gc_run->job, err);
    int r = fd < 0 ? fd : 0;
    if (r == 0 && redis->password[0])
        r = redis->user[0] ? run_redis_command(fd, "AUTH", redis->user, redis->password, err)
                           : run_redis_command(fd, "AUTH", redis->password, NULL, err);
    if (r == 0)
        r = run_redis_command(fd, "SELECT", redis->database, NULL, err);
    for (size_t i = 0; i < count && r == 0; i++)
        r = evict_blob(fd, blobs[i], err);
    return r;
}

int gc_redis_evict_entries(struct gc_run *gc_run, const struct gc_entry *entries)
{
    int r = 0;

    while (entries && gc_run->config->redis.address[0] != '\0' && r == 0) {
        struct gc_blob *blobs[BLOBS_PER_CONNECTION];
        size_t count = 0;

        for (; entries && count < BLOBS_PER_CONNECTION; entries = entries->next)
            if (entries->state == GC_ENTRY_DELETED)
                blobs[count++] = entries->blob;
        r = gc_redis_evict_blobs(gc_run, blobs, count);
        r = r < 0 ? r : gc_run->store->on_progress(gc_run->store->owner);
    }
    return r;
}
