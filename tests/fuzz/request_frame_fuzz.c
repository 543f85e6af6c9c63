/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes unauthenticated input on the request port, and the decrypted content of a frame header.
 *
 * The input is used as the whole stream of a connection, for both client and server, and as a
 * header.
 */
#include <assert.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "supervisord/cluster/request_link.h"

#define MAX_BODY_BYTES 1000

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void check_header_round_trip(const uint8_t *bytes, size_t size)
{
    uint8_t encoded[REQUEST_FRAME_HEADER_BYTES], reencoded[REQUEST_FRAME_HEADER_BYTES];
    struct request_frame_header head;

    if (request_frame_parse_header(bytes, size, MAX_BODY_BYTES, &head) != REQUEST_FRAME_ACCEPTED)
        return;
    assert(head.body_bytes <= MAX_BODY_BYTES);
    request_frame_encode_header(&head, encoded);
    assert(request_frame_parse_header(encoded, sizeof(encoded), MAX_BODY_BYTES, &head) ==
           REQUEST_FRAME_ACCEPTED);
    request_frame_encode_header(&head, reencoded);
    assert(memcmp(encoded, reencoded, sizeof(encoded)) == 0);
}

/* Unauthenticated data must not get past the authentication check. */
static void check_stream_rejected(const uint8_t *bytes, size_t size, bool is_client)
{
    static const struct request_link_keys keys = {1, {{{1, 2, 3}}}};
    static const struct request_crypto_handshake endpoints = {
        .client = {AF_INET, 32, {10, 0, 0, 1}}, .server = {AF_INET, 32, {10, 0, 0, 2}}};
    static struct request_link link;
    enum request_link_event event = REQUEST_LINK_WOULD_BLOCK;
    int fds[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) < 0)
        return;
    request_link_init(&link, fds[0], is_client, &keys, &endpoints);
    link.max_body_bytes = MAX_BODY_BYTES;
    (void)send(fds[1], bytes, size, MSG_NOSIGNAL);
    for (int step = 0; step < 8 && event == REQUEST_LINK_WOULD_BLOCK; step++)
        event = request_link_process_io(&link);
    assert(event == REQUEST_LINK_WOULD_BLOCK || event == REQUEST_LINK_FAILED);
    assert(!link.input.has_header && !link.input.body);
    request_link_fini(&link);
    close(fds[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (request_crypto_init() < 0)
        return 0;
    check_header_round_trip(bytes, size);
    check_stream_rejected(bytes, size, false);
    check_stream_rejected(bytes, size, true);
    return 0;
}
