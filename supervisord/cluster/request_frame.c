/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/request_frame.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "base/integer.h"
#include "base/ipc/wire.h"

static const uint8_t magic[4] = {'R', 'G', 'R', 'Q'};

/* Where things are in a hello. */
enum place {
    HELLO_MAJOR = sizeof(magic),
    HELLO_MINOR,
    HELLO_PUBLIC = REQUEST_FRAME_HELLO_BYTES - REQUEST_FRAME_PUBLIC_BYTES,
};

static const struct wire_field head_fields[] = {
    WIRE_UPTO(request_frame_head, kind, REQUEST_FRAME_ANSWER),
    WIRE_INT(request_frame_head, type),
    WIRE_BYTES(request_frame_head, id),
    WIRE_INT(request_frame_head, uid),
    WIRE_INT(request_frame_head, result),
    WIRE_INT(request_frame_head, body_bytes),
    WIRE_INT(request_frame_head, patience_ms),
    WIRE_GROWS,
};

static const struct wire_layout head_layout = {52, 1, sizeof(struct request_frame_head),
                                               head_fields, "head of a request"};

void request_frame_put_hello(const struct request_frame_hello *hello,
                             uint8_t bytes[REQUEST_FRAME_HELLO_BYTES])
{
    memset(bytes, 0, REQUEST_FRAME_HELLO_BYTES);
    memcpy(bytes, magic, sizeof(magic));
    bytes[HELLO_MAJOR] = REQUEST_FRAME_MAJOR;
    bytes[HELLO_MINOR] = hello->minor;
    memcpy(bytes + HELLO_PUBLIC, hello->public, sizeof(hello->public));
}

enum request_frame_drop request_frame_take_hello(const uint8_t bytes[REQUEST_FRAME_HELLO_BYTES],
                                                 struct request_frame_hello *ret_hello)
{
    if (memcmp(bytes, magic, sizeof(magic)) != 0)
        return REQUEST_FRAME_GREETING;
    if (bytes[HELLO_MAJOR] != REQUEST_FRAME_MAJOR)
        return REQUEST_FRAME_VERSION;
    ret_hello->minor = bytes[HELLO_MINOR];
    memcpy(ret_hello->public, bytes + HELLO_PUBLIC, sizeof(ret_hello->public));
    return REQUEST_FRAME_ACCEPTED;
}

void request_frame_put_head(const struct request_frame_head *head,
                            uint8_t bytes[REQUEST_FRAME_HEAD_BYTES])
{
    const int length = wire_encode(&head_layout, head, bytes, REQUEST_FRAME_HEAD_BYTES);

    assert(length == REQUEST_FRAME_HEAD_BYTES);
}

enum request_frame_drop request_frame_take_head(const uint8_t *bytes, size_t length_bytes,
                                                size_t body_most,
                                                struct request_frame_head *ret_head)
{
    struct request_frame_head head;
    const int failed = wire_decode(&head_layout, bytes, length_bytes, &head, sizeof(head));

    if (failed == -EPROTONOSUPPORT)
        return REQUEST_FRAME_VERSION;
    /* INT32_MIN is no errno, and has no opposite. */
    if (failed < 0 || length_bytes > REQUEST_FRAME_HEAD_MOST || head.kind == 0 ||
        head.result == INT32_MIN)
        return REQUEST_FRAME_MALFORMED;
    if (head.body_bytes > body_most)
        return REQUEST_FRAME_LENGTH;
    *ret_head = head;
    return REQUEST_FRAME_ACCEPTED;
}

void request_frame_put_length(size_t plain_bytes, uint8_t bytes[REQUEST_FRAME_LENGTH_BYTES])
{
    integer_put_le(bytes, REQUEST_FRAME_LENGTH_BYTES, plain_bytes);
}

size_t request_frame_take_length(const uint8_t bytes[REQUEST_FRAME_LENGTH_BYTES], size_t most)
{
    const uint64_t length = integer_get_le(bytes, REQUEST_FRAME_LENGTH_BYTES);

    return length <= most && length <= REQUEST_FRAME_RECORD_BYTES ? (size_t)length : 0;
}

const char *request_frame_drop_name(enum request_frame_drop drop)
{
    static const char *const names[REQUEST_FRAME_DROPS] = {
        "accepted", "stranger", "busy",      "greeting",  "version",
        "seal",     "length",   "malformed", "truncated", "slow",
    };

    return names[drop];
}
