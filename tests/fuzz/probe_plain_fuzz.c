/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parsers of Redis and ICMP replies. They must stay within bounds, give the same result
 * for any fragmentation, and terminate the stored string.
 *
 * Input: a byte of flags (login, IPv6), a byte for the fragment size, then the reply.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "probes/prober/echo.h"
#include "probes/prober/redis_reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static enum probe_redis_parse_status
feed_in_chunks(struct probe_redis_reply *reply, const char *input, size_t size, size_t chunk_bytes)
{
    enum probe_redis_parse_status progress = PROBE_REDIS_PARSE_INCOMPLETE;

    for (size_t from = 0; from < size && progress == PROBE_REDIS_PARSE_INCOMPLETE;
         from += chunk_bytes)
        progress = probe_redis_reply_feed(reply, input + from, MIN(size - from, chunk_bytes));
    return progress;
}

static void check_redis(bool with_login, const char *input, size_t size, size_t chunk_bytes)
{
    struct probe_redis_reply whole, chunked;

    probe_redis_reply_clear(&whole, with_login);
    probe_redis_reply_clear(&chunked, with_login);
    assert(feed_in_chunks(&whole, input, size, size + 1) ==
           feed_in_chunks(&chunked, input, size, chunk_bytes));
    assert(strcmp(whole.text, chunked.text) == 0);
    assert(strlen(whole.text) == whole.text_bytes && whole.text_bytes < sizeof(whole.text));
}

/* An input that is accepted as an echo reply must contain the request's token. */
static void check_echo(bool is_ipv6, const uint8_t *input, size_t size)
{
    const struct probe_echo_request echo = {is_ipv6, 7, UINT64_C(0x4142434445464748)};

    if (probe_echo_is_reply(&echo, input, size))
        assert(size >= 16 && memcmp(input + 8, "ABCDEFGH", 8) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    if (size < 2)
        return 0;
    char *const copy = malloc(size > 2 ? size - 2 : 1);

    assert(copy != NULL);
    memcpy(copy, bytes + 2, size - 2);
    check_redis(bytes[0] & 1, copy, size - 2, bytes[1] % 16 + 1u);
    check_echo((bytes[0] & 2) != 0, (const uint8_t *)copy, size - 2);
    free(copy);
    return 0;
}
