/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/parser.h"

#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/privileges.h"
#include "base/os/process.h"
#include "base/os/trace.h"

#define PARSER_USER "nobody"

/* A request is a size_t and that many bytes. One of the first two types ends its replies. */
enum reply_type { REPLY_VALID, REPLY_INVALID, REPLY_DESCRIPTOR, REPLY_SUBJECT, REPLY_SCHEMA1 };

struct reply {
    enum reply_type type;
    struct store_descriptor descriptor;
};

struct backup_parser {
    int socket_fd, exit_fd;
};

struct launch {
    char program[PATH_MAX];
    int socket_fd;
};

/* The unprivileged process. */

static int write_reply(struct reply reply)
{
    return fwrite(&reply, sizeof(reply), 1, stdout) == 1 ? 0 : -EPIPE;
}

static int write_descriptor(void *owner, const struct store_descriptor *descriptor)
{
    (void)owner;
    return write_reply((struct reply){REPLY_DESCRIPTOR, *descriptor});
}

static int write_if_subject(void *owner, const char *digest, enum store_reference_kind kind)
{
    struct reply reply = {.type = REPLY_SUBJECT};

    (void)owner;
    snprintf(reply.descriptor.digest, sizeof(reply.descriptor.digest), "%s", digest);
    return kind == STORE_REFERENCE_OCI_SUBJECT ? write_reply(reply) : 0;
}

static int serve_request(void)
{
    size_t length;

    if (fread(&length, sizeof(length), 1, stdin) != 1 || length > BACKUP_PARSER_MANIFEST_BYTES_MAX)
        return -EPIPE;
    CLEANUP(cleanup_free_string) char *bytes = malloc(length + 1);
    if (!bytes || fread(bytes, 1, length, stdin) != length)
        return -EPIPE;
    int r = store_manifest_parse(bytes, length, write_if_subject, NULL);
    if (r == 0)
        r = store_manifest_list_descriptors(bytes, length, write_descriptor, NULL);
    if (r == 0 && store_manifest_is_schema1(bytes, length))
        r = write_reply((struct reply){.type = REPLY_SCHEMA1});
    r = write_reply((struct reply){.type = r == 0 ? REPLY_VALID : REPLY_INVALID});
    return fflush(stdout) == 0 ? r : -EPIPE;
}

/* To switch the user, privileges_drop() would need CAP_SETPCAP, which regha-backup.service lacks. */
static int drop_privileges(struct err *err)
{
    uid_t uid;
    gid_t gid;
    const int r = privileges_lookup_user(PARSER_USER, &uid, &gid, err);

    if (r < 0)
        return r;
    if (chdir("/") < 0 || setgroups(0, NULL) < 0 || setgid(gid) < 0 || setuid(uid) < 0)
        return err_set_from_errno(err, "cannot switch to the user " PARSER_USER);
    return privileges_drop(&(struct privileges_params){.user = NULL}, err);
}

int backup_parser_serve(void)
{
    struct err err;

    if (drop_privileges(&err) < 0) {
        fprintf(stderr, "regha-admin " BACKUP_PARSER_COMMAND ": %s\n", err.text);
        return EXIT_FAILURE;
    }
    close(STDERR_FILENO); /* It may be root's terminal. */
    while (serve_request() == 0)
        continue;
    return EXIT_SUCCESS;
}

/* Root's side. */

static int execute(void *argument)
{
    const struct launch *launch = argument;
    char *const environment[] = {NULL};

    if (setsid() < 0 || dup2(launch->socket_fd, STDIN_FILENO) < 0 ||
        dup2(launch->socket_fd, STDOUT_FILENO) < 0)
        return EXIT_FAILURE;
    execle(launch->program, launch->program, BACKUP_PARSER_COMMAND, (char *)NULL, environment);
    return EXIT_FAILURE;
}

int backup_parser_start(struct backup_parser **ret_parser, struct err *err)
{
    struct launch launch;
    int fds[2];

    if (process_find_program("", "regha-admin", launch.program, err) < 0)
        return -EIO;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
        return err_set_from_errno(err, "cannot create a socket");
    launch.socket_fd = fds[1];
    struct backup_parser *parser = malloc(sizeof(*parser));
    trace_program((const char *[]){launch.program, BACKUP_PARSER_COMMAND, NULL});
    const int exit_fd =
        parser ? process_start_child(execute, &launch, KEPT_FDS(fds[1]), NULL) : -ENOMEM;
    close(fds[1]);
    if (exit_fd < 0) {
        close(fds[0]);
        free(parser);
        return err_set(err, EIO, "cannot start %s: %s", launch.program, strerror(-exit_fd));
    }
    *parser = (struct backup_parser){fds[0], exit_fd};
    *ret_parser = parser;
    return 0;
}

void backup_parser_stop(struct backup_parser *parser)
{
    if (!parser)
        return;
    (void)shutdown(parser->socket_fd, SHUT_RDWR); /* A helper of process.h may have a copy. */
    close(parser->socket_fd);
    (void)process_reap_child(parser->exit_fd);
    free(parser);
}

static bool send_all(int fd, const void *bytes, size_t length)
{
    for (size_t offset = 0; offset < length;) {
        const ssize_t count = send(fd, (const char *)bytes + offset, length - offset, MSG_NOSIGNAL);

        if (count < 0)
            return false;
        offset += (size_t)count;
    }
    return true;
}

static int handle_reply(const struct reply *reply, const struct backup_parser_handlers *handlers)
{
    const char *digest = reply->descriptor.digest;
    const size_t length = strnlen(digest, STORE_KEY_DIGEST_BYTES - 1);
    struct store_descriptor valid = reply->descriptor;

    if (reply->type == REPLY_SCHEMA1) {
        handlers->on_schema1(handlers->owner);
        return 0;
    }
    if (!store_key_parse_digest(digest, length, valid.digest))
        return -EPIPE;
    return reply->type == REPLY_SUBJECT ? handlers->on_subject(handlers->owner, valid.digest)
                                        : handlers->on_descriptor(handlers->owner, &valid);
}

int backup_parser_parse(const struct backup_parser *parser, const char *bytes, size_t length,
                        const struct backup_parser_handlers *handlers)
{
    const int fd = parser->socket_fd;
    struct reply reply;

    if (length > BACKUP_PARSER_MANIFEST_BYTES_MAX)
        return -EBADMSG;
    if (!send_all(fd, &length, sizeof(length)) || !send_all(fd, bytes, length))
        return -EPIPE;
    /* A manifest has fewer parts than bytes. */
    for (size_t count = 0; count <= length; count++) {
        if (recv(fd, &reply, sizeof(reply), MSG_WAITALL) != sizeof(reply))
            return -EPIPE;
        if (reply.type == REPLY_VALID || reply.type == REPLY_INVALID)
            return reply.type == REPLY_VALID ? 0 : -EBADMSG;
        const int r = handle_reply(&reply, handlers);
        if (r < 0)
            return r;
    }
    return -EPIPE;
}
