/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yaml_value - what a text stands for, as the registry's parser takes it.
 *
 * Pure. That is YAML 1.1: "yes", "on" and "y" are truth values, 010 is eight, and what is in quotes
 * is a text. Source: https://yaml.org/type/, and gopkg.in/yaml.v2, which registries are built with.
 */
#ifndef SUPERVISORD_DISTRIBUTION_YAML_VALUE_H
#define SUPERVISORD_DISTRIBUTION_YAML_VALUE_H

#include <stdbool.h>
#include <stdint.h>

enum yaml_value_kind {
    YAML_VALUE_NULL, /* null, ~, or no text at all */
    YAML_VALUE_BOOL,
    YAML_VALUE_INTEGER,
    YAML_VALUE_FLOAT,
    YAML_VALUE_STRING,
};

struct yaml_value {
    enum yaml_value_kind kind;
    bool boolean;
    int64_t integer; /* of a fraction without what is behind the point */
};

/* `is_plain`: it is not in quotes. */
struct yaml_value yaml_value_read(const char *text, bool is_plain);

/* "30s", "1h2m", "1.5h", "-3us", "0", as Go's time.ParseDuration(); false: it is none. */
bool yaml_value_parse_duration(const char *text, int64_t *ret_ns);

/* "true", "T", "1", "false", "f", "0" and so on, as Go's strconv.ParseBool(); false: it is none. */
bool yaml_value_parse_bool(const char *text, bool *ret_value);

#endif
