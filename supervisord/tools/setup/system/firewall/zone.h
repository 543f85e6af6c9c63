/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * zone - reads the output of `firewall-cmd --list-all-zones`.
 *
 * Pure: no I/O, clock or global state. A zone's name begins a line, and each setting follows on an
 * indented line, such as "  ports: 22/tcp 53/udp".
 */
#ifndef SUPERVISORD_SETUP_SYSTEM_FIREWALL_ZONE_H
#define SUPERVISORD_SETUP_SYSTEM_FIREWALL_ZONE_H

#define SETUP_ZONE_WORD_BYTES 128

struct setup_zone {
    char name[SETUP_ZONE_WORD_BYTES];
    const char *settings; /* Points into the listing. */
};

/* Reads the next zone and advances `*listing`. Returns false at the end. */
bool setup_zone_next(const char **listing, struct setup_zone *ret_zone);

/* Returns the values of `key` for setup_zone_next_word(); "" if there is no such setting. */
const char *setup_zone_get_values(const struct setup_zone *zone, const char *key);

/* Reads the next word and advances `*line`. Returns false at the end of the line. */
bool setup_zone_next_word(const char **line, char ret_word[SETUP_ZONE_WORD_BYTES]);

/* A listed value that ends in "+" or "*" matches any suffix, as an interface's name does. */
bool setup_zone_has_value(const struct setup_zone *zone, const char *key, const char *value);

/* Returns true if any zone of the listing has the interface. */
bool setup_zone_is_interface_bound(const char *listing, const char *interface);

#endif
