/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/prober/redis_reply.h"

#include <string.h>

static void begin_line(struct probe_redis_reply *reply, bool is_auth_reply)
{
    reply->is_auth_reply = is_auth_reply;
    reply->is_error = reply->has_type_byte = reply->seen_cr = false;
    reply->line_bytes = reply->text_bytes = 0;
    reply->text[0] = '\0';
}

void probe_redis_reply_clear(struct probe_redis_reply *reply, bool with_auth)
{
    reply->lines_left = with_auth ? 2 : 1;
    begin_line(reply, with_auth);
}

static bool parse_type_byte(struct probe_redis_reply *reply, char type_byte)
{
    reply->has_type_byte = true;
    reply->is_error = type_byte == '-';
    return type_byte == '+' || type_byte == '-';
}

/* Returns false if the byte is not valid at this point of a line. */
static bool append_byte(struct probe_redis_reply *reply, char byte)
{
    if (reply->seen_cr || ++reply->line_bytes > PROBE_REDIS_LINE_BYTES)
        return false;
    if (byte == '\r') {
        reply->seen_cr = true;
        return true;
    }
    if ((unsigned char)byte < ' ')
        return false;
    if (reply->text_bytes + 1 < sizeof(reply->text)) {
        reply->text[reply->text_bytes++] = byte;
        reply->text[reply->text_bytes] = '\0';
    }
    return true;
}

bool probe_redis_reply_starts_with_word(const struct probe_redis_reply *reply, const char *word)
{
    const size_t bytes = strlen(word);

    return reply->text_bytes >= bytes && memcmp(reply->text, word, bytes) == 0 &&
           (reply->text[bytes] == '\0' || reply->text[bytes] == ' ');
}

static enum probe_redis_parse_status end_line(struct probe_redis_reply *reply)
{
    reply->lines_left--;
    if (reply->lines_left == 0 || reply->is_error ||
        !probe_redis_reply_starts_with_word(reply, "OK"))
        return PROBE_REDIS_PARSE_DONE;
    begin_line(reply, false);
    return PROBE_REDIS_PARSE_INCOMPLETE;
}

enum probe_redis_parse_status probe_redis_reply_feed(struct probe_redis_reply *reply,
                                                     const char *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!reply->has_type_byte) {
            if (!parse_type_byte(reply, bytes[i]))
                return PROBE_REDIS_BAD_PROTOCOL;
        } else if (reply->seen_cr && bytes[i] == '\n') {
            if (end_line(reply) == PROBE_REDIS_PARSE_DONE)
                return PROBE_REDIS_PARSE_DONE;
        } else if (!append_byte(reply, bytes[i])) {
            return PROBE_REDIS_BAD_PROTOCOL;
        }
    }
    return PROBE_REDIS_PARSE_INCOMPLETE;
}
