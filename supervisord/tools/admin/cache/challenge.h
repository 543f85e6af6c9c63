/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cache/challenge - reads the token server from an upstream's WWW-Authenticate header.
 *
 * Pure: no I/O, clock or global state. Source: RFC 9110 section 11.6.1.
 */
#ifndef SUPERVISORD_ADMIN_CACHE_CHALLENGE_H
#define SUPERVISORD_ADMIN_CACHE_CHALLENGE_H

#include <stdbool.h>
#include <stddef.h>

struct admin_cache_challenge {
    char realm[512], service[256]; /* Printable ASCII; "" if absent, malformed or too long. */
};

/* `line` is a whole header line. Returns false, and stores nothing, unless it is a Bearer challenge. */
bool admin_cache_challenge_parse(const char *line, size_t length,
                                 struct admin_cache_challenge *ret_challenge);

#endif
