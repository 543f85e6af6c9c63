/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * prober/redis_reply - incremental parser for the Redis replies to AUTH and PING.
 *
 * Pure: no I/O, clock or global state. Each reply is a single line, a simple string or an error.
 * Any other reply type, or an overlong line, means that the server is not Redis. Source: the Redis
 * serialization protocol, "RESP protocol description".
 */
#ifndef PROBES_PROBER_REDIS_REPLY_H
#define PROBES_PROBER_REDIS_REPLY_H

#include <stddef.h>

#define PROBE_REDIS_LINE_BYTES       512 /* Maximum length of a reply. A longer one is not from Redis. */
#define PROBE_REDIS_REPLY_TEXT_BYTES 96

enum probe_redis_parse_status {
    PROBE_REDIS_PARSE_INCOMPLETE, /* The reply is incomplete. */
    /* All replies are complete, or AUTH has failed, so the reply to PING is not needed. */
    PROBE_REDIS_PARSE_DONE,
    PROBE_REDIS_BAD_PROTOCOL, /* The server does not speak the Redis protocol. */
};

struct probe_redis_reply {
    unsigned lines_left; /* Reply lines still expected. */
    bool is_auth_reply;  /* The current line is the reply to AUTH. */
    bool is_error;       /* The current line starts with '-'. */
    bool has_type_byte;  /* The first byte of the current line has been received. */
    bool seen_cr;        /* CR was received, so LF must follow. */
    size_t line_bytes;   /* Length of the current line so far. */
    size_t text_bytes;
    /* Start of the last line, without its type byte. NUL-terminated. */
    char text[PROBE_REDIS_REPLY_TEXT_BYTES];
};

/* Resets the parser before a request: PING, preceded by AUTH if `with_auth` is set. */
void probe_redis_reply_clear(struct probe_redis_reply *reply, bool with_auth);

enum probe_redis_parse_status probe_redis_reply_feed(struct probe_redis_reply *reply,
                                                     const char *bytes, size_t size);

/* Returns true if the line equals `word` or has it as its first word. */
bool probe_redis_reply_starts_with_word(const struct probe_redis_reply *reply, const char *word);

#endif
