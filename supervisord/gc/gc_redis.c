/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_redis.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/cleanup.h"
#include "supervisord/settings/registry_place.h"

#define PATIENCE_S 1
#define LINE_BYTES 256

/* Each command that is used here is answered by one line: a status, a number or an error. */
static int read_answer(int fd, const char *command, struct err *err)
{
    char line[LINE_BYTES] = "";

    for (size_t used = 0; !strchr(line, '\n');) {
        const ssize_t length =
            used + 1 < sizeof(line) ? recv(fd, line + used, sizeof(line) - 1 - used, 0) : 0;

        if (length <= 0)
            return err_set(err, EIO, "Redis does not answer %s", command);
        used += (size_t)length;
    }
    if (line[0] == '+' || line[0] == ':')
        return 0;
    /* Only the kind of error: its text may repeat the password. */
    return err_set(err, EIO, "Redis refuses %s: %.*s", command,
                   (int)strspn(line + 1, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"), line + 1);
}

/* `second` may be NULL. */
static int ask(int fd, const char *command, const char *first, const char *second, struct err *err)
{
    const char *const words[] = {command, first, second};
    const int count = second ? 3 : 2;
    char *text = NULL;
    size_t length = 0;
    FILE *out = open_memstream(&text, &length);

    if (!out)
        return err_set(err, ENOMEM, "out of memory");
    fprintf(out, "*%d\r\n", count);
    for (int at = 0; at < count; at++)
        fprintf(out, "$%zu\r\n%s\r\n", strlen(words[at]), words[at]);
    const bool is_sent =
        fclose(out) == 0 && send(fd, text, length, MSG_NOSIGNAL) == (ssize_t)length;
    free(text);
    return is_sent ? read_answer(fd, command, err)
                   : err_set(err, EIO, "Redis does not take %s", command);
}

/* Returns a descriptor or a negative errno. */
static int connect_to(const struct addrinfo *address, const struct gc_job *job, struct err *err)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    char host[NI_MAXHOST] = "";
    CLEANUP(cleanup_close)
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)getnameinfo(address->ai_addr, address->ai_addrlen, host, sizeof(host), NULL, 0,
                      NI_NUMERICHOST);
    if (job->has_peers && registry_place_is_loopback(host))
        return err_set(
            err, ENOTSUP,
            "each node has a Redis of its own, and those of the others cannot be cleared");
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) < 0 ||
        connect(fd, address->ai_addr, address->ai_addrlen) < 0)
        return err_errno(err, "Redis at %.64s cannot be reached", host);
    return cleanup_take_fd(&fd);
}

static int open_redis(const char *address, const struct gc_job *job, struct err *err)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct registry_place place = {.port = 0};
    const bool is_place = registry_place_parse(address, &place);
    struct addrinfo *found = NULL;
    char port[8];
    int fd = -ENOENT;

    snprintf(port, sizeof(port), "%u", place.port);
    if (!is_place || getaddrinfo(place.host, port, &hints, &found) != 0)
        return err_set(err, ENOENT, "the address of Redis cannot be found");
    for (const struct addrinfo *at = found; at && fd < 0; at = at->ai_next)
        fd = connect_to(at, job, err);
    freeaddrinfo(found);
    return fd;
}

static int forget(int fd, const struct gc_blob *blob, struct err *err)
{
    const int skipped = (int)strlen(GC_KEY_REPOSITORIES);
    char digest[DIGEST_TEXT_BYTES + 8], set[GC_KEY_BYTES + 32],
        key[sizeof(set) + sizeof(digest) + 2];

    snprintf(digest, sizeof(digest), "sha256:%s", blob->digest);
    snprintf(key, sizeof(key), "blobs::%s", digest);
    int failed = ask(fd, "DEL", key, NULL, err);
    for (const struct gc_link *link = blob->links; link && failed == 0; link = link->next) {
        snprintf(set, sizeof(set), "repository::%.*s::blobs",
                 (int)gc_key_parse(link->key).repository_bytes - skipped - 1, link->key + skipped);
        snprintf(key, sizeof(key), "%s::%s", set, digest);
        failed = ask(fd, "SREM", set, digest, err);
        if (failed == 0)
            failed = ask(fd, "DEL", key, NULL, err);
    }
    return failed;
}

int gc_redis_forget(const struct registry_storage_redis *redis, const struct gc_job *job,
                    struct gc_blob *const *blobs, size_t count, struct err *err)
{
    if (!redis->address[0])
        return 0;
    if (job->readonly)
        return err_set(
            err, ENOTSUP,
            "read-only registries would fill their cache in Redis again; collect without --readonly");
    CLEANUP(cleanup_close)
    int fd = open_redis(redis->address, job, err);
    int failed = fd < 0 ? fd : 0;
    if (failed == 0 && redis->password[0])
        failed = redis->user[0] ? ask(fd, "AUTH", redis->user, redis->password, err)
                                : ask(fd, "AUTH", redis->password, NULL, err);
    if (failed == 0)
        failed = ask(fd, "SELECT", redis->database, NULL, err);
    for (size_t at = 0; at < count && failed == 0; at++)
        failed = forget(fd, blobs[at], err);
    return failed;
}
