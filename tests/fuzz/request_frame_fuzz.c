/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What anybody may send to the port of requests, and what may be under the seal of a head.
 *
 * Input: taken as all that comes on a connection, by either side, and as a head.
 */
#include <assert.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "supervisord/cluster/request_link.h"

#define BODY_MOST 1000

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static void judge_head(const uint8_t *bytes, size_t size)
{
    uint8_t again[REQUEST_FRAME_HEADER_BYTES], third[REQUEST_FRAME_HEADER_BYTES];
    struct request_frame_header head;

    if (request_frame_parse_header(bytes, size, BODY_MOST, &head) != REQUEST_FRAME_ACCEPTED)
        return;
    assert(head.body_bytes <= BODY_MOST);
    request_frame_put_header(&head, again);
    assert(request_frame_parse_header(again, sizeof(again), BODY_MOST, &head) ==
           REQUEST_FRAME_ACCEPTED);
    request_frame_put_header(&head, third);
    assert(memcmp(again, third, sizeof(again)) == 0);
}

/* Nothing that is not sealed gets further than to the seal. */
static void receive(const uint8_t *bytes, size_t size, bool is_asker)
{
    static const struct request_link_keys keys = {1, {{{1, 2, 3}}}};
    static const struct request_crypto_endpoints ends = {.client = {AF_INET, 32, {10, 0, 0, 1}},
                                                         .server = {AF_INET, 32, {10, 0, 0, 2}}};
    static struct request_link link;
    enum request_link_event event = REQUEST_LINK_WOULD_BLOCK;
    int fds[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) < 0)
        return;
    request_link_init(&link, fds[0], is_asker, &keys, &ends);
    link.body_max = BODY_MOST;
    (void)send(fds[1], bytes, size, MSG_NOSIGNAL);
    for (int step = 0; step < 8 && event == REQUEST_LINK_WOULD_BLOCK; step++)
        event = request_link_run(&link);
    assert(event == REQUEST_LINK_WOULD_BLOCK || event == REQUEST_LINK_FAILED);
    assert(!link.input.has_header && !link.input.body);
    request_link_fini(&link);
    close(fds[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (request_crypto_init() < 0)
        return 0;
    judge_head(bytes, size);
    receive(bytes, size, false);
    receive(bytes, size, true);
    return 0;
}
