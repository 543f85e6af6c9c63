/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * span - splits a listing of firewall rules without copying it.
 *
 * Pure: no I/O, clock or global state.
 */
#ifndef SUPERVISORD_SETUP_ADOPT_NETFILTER_SPAN_H
#define SUPERVISORD_SETUP_ADOPT_NETFILTER_SPAN_H

#include <stddef.h>

struct setup_span {
    const char *start;
    size_t length;
};

struct setup_span setup_span_from_string(const char *string);
bool setup_span_equals(struct setup_span a, struct setup_span b);
bool setup_span_contains(struct setup_span span, const char *text);
/* Spaces separate the `words`. */
bool setup_span_is_one_of(struct setup_span span, const char *words);

/* Removes the quotes or braces around `span`. */
struct setup_span setup_span_unwrap(struct setup_span span);

/* Returns false if `span` does not fit. */
bool setup_span_copy(struct setup_span span, char *ret_string, size_t size);

/* These remove the start of `*rest`. Their results have no surrounding blanks. */

struct setup_span setup_span_take_until(struct setup_span *rest, char separator);
/* A quoted string or a block in braces is one word. */
struct setup_span setup_span_take_word(struct setup_span *rest);
/* Returns false, and removes nothing, unless `*rest` begins with these words. */
bool setup_span_skip(struct setup_span *rest, const char *phrase);

/* Returns the contents of nftables' block "`keyword` `name` { ... }"; `start` is NULL without one. */
struct setup_span setup_span_find_block(struct setup_span text, const char *keyword,
                                        struct setup_span name);

#endif
