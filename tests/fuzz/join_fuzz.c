/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes joining. The input is used as the stream of a connection to the join server, as the
 * server's reply, as a token, and as a join file.
 */
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "supervisord/cluster/join_server.h"
#include "supervisord/tools/admin/nodes/join_file.h"
#include "supervisord/tools/admin/nodes/join_token.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_header(const uint8_t *bytes, size_t size)
{
    const struct address source = {AF_INET, 32, {10, 0, 0, 1}};
    uint8_t encoded[JOIN_FRAME_HEADER_BYTES_MAX];
    struct join_frame_header header, decoded;
    const int length = join_frame_parse_header(bytes, size, &header);

    if (length < 0)
        return;
    assert((size_t)length <= size && header.ciphertext_bytes <= JOIN_FRAME_CIPHERTEXT_BYTES_MAX);
    assert(join_frame_parse_header(encoded, join_frame_encode_header(&header, encoded), &decoded) >
           0);
    assert(join_frame_authorize(&header, &source, 1) == join_frame_authorize(&decoded, &source, 1));
}

static void check_token(const uint8_t *bytes, size_t size)
{
    char *text = strndup((const char *)bytes, size), formatted[ADMIN_JOIN_TOKEN_TEXT_BYTES];
    struct admin_join_token token;
    struct err err;

    if (text && admin_join_token_parse(text, &token, &err) == 0) {
        admin_join_token_format(&token, formatted);
        assert(admin_join_token_parse(formatted, &token, &err) == 0);
    }
    free(text);
}

static void check_join_file(const uint8_t *bytes, size_t size)
{
    struct admin_snapshot files = {.count = 0};
    struct arena *arena = arena_new();
    char *text = calloc(1, size + 1);

    if (arena && text)
        (void)admin_join_file_parse(memcpy(text, bytes, size), size, arena, &files);
    for (size_t i = 0; i < files.count; i++)
        assert(files.files[i].mode <= 0777 && files.files[i].length < size);
    free(text);
    arena_free(arena);
}

static void count_rejection(void *owner, const struct address *source)
{
    (void)source;
    ++*(int *)owner;
}

/* Without a ticket, the server either rejects the connection or replies with a refusal. */
static void check_server(struct loop *loop, const uint8_t *bytes, size_t size)
{
    const struct address source = {AF_INET, 32, {10, 0, 0, 1}};
    uint8_t reply[JOIN_FRAME_HEADER_BYTES_MAX];
    struct join_frame_header header;
    struct join_server server = {.loop = NULL};
    struct loop_io *io = &server.connections[0].io;
    int fds[2], rejection_count = 0;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) < 0)
        return;
    join_server_init(&server, loop, count_rejection, &rejection_count);
    server.dirs.tickets = "/dev/null"; /* Exists, but can hold no ticket. */
    join_server_accept(&server, fds[0], &source, NULL, monotime_now());
    (void)send(fds[1], bytes, size, MSG_NOSIGNAL);
    (void)shutdown(fds[1], SHUT_WR);
    for (int step = 0; step < 2 && io->fd >= 0; step++)
        io->handler(io, LOOP_READ, monotime_now());
    assert(io->fd < 0);
    const ssize_t length = recv(fds[1], reply, sizeof(reply), 0);
    assert(rejection_count == (length <= 0));
    assert(length <= 0 || (join_frame_parse_header(reply, (size_t)length, &header) == length &&
                           header.status == JOIN_FRAME_UNKNOWN_TICKET));
    join_server_fini(&server);
    close(fds[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static struct loop *loop;
    struct err err;

    if (!loop && (request_crypto_init() < 0 || loop_new(NS_PER_S, &loop, &err) < 0))
        abort();
    check_header(bytes, size);
    check_token(bytes, size);
    check_join_file(bytes, size);
    check_server(loop, bytes, size);
    return 0;
}
