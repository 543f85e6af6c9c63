/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * yaml_value - resolves the type and value of a YAML scalar as the registry's parser does.
 *
 * Pure: no I/O, clock or global state. The rules are those of YAML 1.1: "yes", "on" and "y" are
 * booleans, 010 is eight, and anything in quotes is a string. Sources: https://yaml.org/type/, and
 * gopkg.in/yaml.v2, which registries are built with.
 */
#ifndef SUPERVISORD_DISTRIBUTION_YAML_VALUE_H
#define SUPERVISORD_DISTRIBUTION_YAML_VALUE_H

#include <stdint.h>

enum yaml_value_kind {
    YAML_VALUE_NULL, /* null, ~, or an empty scalar. */
    YAML_VALUE_BOOL,
    YAML_VALUE_INTEGER,
    YAML_VALUE_FLOAT,
    YAML_VALUE_STRING,
};

struct yaml_value {
    enum yaml_value_kind kind;
    bool boolean;
    int64_t integer; /* A float is truncated to its integer part. */
};

/* Determines the type and value of a YAML scalar. A quoted scalar is always a string. */
struct yaml_value yaml_value_parse_scalar(const char *text, bool is_unquoted);

/*
 * Parses "30s", "1h2m", "1.5h", "-3us" or "0" like Go's time.ParseDuration(). Returns false if it
 * is invalid.
 */
bool yaml_value_parse_duration(const char *text, int64_t *ret_ns);

/*
 * Parses "true", "T", "1", "false", "f", "0" and so on like Go's strconv.ParseBool(). Returns false
 * if it is invalid.
 */
bool yaml_value_parse_bool(const char *text, bool *ret_value);

/* Whether `text` is one of the space-separated `choices`. */
bool yaml_value_is_choice(const char *choices, const char *text, bool is_case_sensitive);

#endif
