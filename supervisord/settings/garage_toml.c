/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/garage_toml.h"

#include <stdio.h>
#include <string.h>

#include "base/net/url.h"

#define BLANKS      " \t"
#define NAME_BYTES  64
#define LINE_BYTES  512
#define VALUE_BYTES GARAGE_TOML_ADDRESS_BYTES

/* Copies the string or bare word at the start of `text`. A value that does not fit yields "". */
static void copy_value(const char *text, char value[VALUE_BYTES])
{
    const bool is_quoted = *text == '"' || *text == '\'';
    const size_t length =
        is_quoted ? strcspn(text + 1, (char[]){*text, '\0'}) : strcspn(text, BLANKS);

    snprintf(value, VALUE_BYTES, "%.*s", length < VALUE_BYTES ? (int)length : 0, text + is_quoted);
}

/* Returns the value of a single digit, which suffices for a number of copies, or 0. */
static unsigned parse_digit(const char *value)
{
    return value[0] >= '1' && value[0] <= '9' && value[1] == '\0' ? (unsigned)(value[0] - '0') : 0;
}

/* Returns true if the setting selects the consistent mode. */
static bool apply_setting(struct garage_toml *garage, const char *name, const char *value)
{
    if (strcmp(name, "consistency_mode") == 0)
        return strcmp(value, "consistent") == 0;
    if (strcmp(name, "replication_mode") == 0) { /* Before Garage 1.0: "3", or "3-degraded". */
        garage->replication_factor = strcmp(value, "none") == 0 ? 1 : parse_digit(value);
        return garage->replication_factor > 0;
    }
    if (strcmp(name, "replication_factor") == 0)
        garage->replication_factor = parse_digit(value);
    else if (strcmp(name, "metadata_fsync") == 0)
        garage->has_metadata_fsync = strcmp(value, "true") == 0;
    else if (strcmp(name, "db_engine") == 0)
        garage->is_lmdb = strcmp(value, "lmdb") == 0;
    else if (strcmp(name, "rpc_bind_addr") == 0)
        memcpy(garage->rpc_address, value, VALUE_BYTES);
    else if (strcmp(name, "rpc_public_addr") == 0)
        memcpy(garage->rpc_public_address, value, VALUE_BYTES);
    else if (strcmp(name, "s3_api.api_bind_addr") == 0)
        memcpy(garage->s3_address, value, VALUE_BYTES);
    else if (strcmp(name, "admin.api_bind_addr") == 0)
        memcpy(garage->admin_address, value, VALUE_BYTES);
    return false;
}

/* Parses a line without its comment. Returns true if the line selects the consistent mode. */
static bool parse_line(struct garage_toml *garage, const char *line, char section[NAME_BYTES])
{
    const size_t key_length = strcspn(line, BLANKS "=");
    const char *equals = line + key_length + strspn(line + key_length, BLANKS);
    char name[2 * NAME_BYTES], value[VALUE_BYTES] = "";

    if (line[0] == '[') {
        const char *start = line + strspn(line, BLANKS "[");

        snprintf(section, NAME_BYTES, "%.*s.", (int)strcspn(start, BLANKS "]"), start);
        return false;
    }
    if (*equals != '=' || key_length >= NAME_BYTES)
        return false;
    snprintf(name, sizeof(name), "%s%.*s", section, (int)key_length, line);
    copy_value(equals + 1 + strspn(equals + 1, BLANKS), value);
    return apply_setting(garage, name, value);
}

struct garage_toml garage_toml_parse(const char *text)
{
    struct garage_toml garage = {.is_consistent = true, .is_lmdb = true}; /* The defaults. */
    char section[NAME_BYTES] = "", line[LINE_BYTES];

    for (; *text != '\0'; text += strcspn(text, "\n"), text += *text == '\n') {
        text += strspn(text, BLANKS);
        snprintf(line, sizeof(line), "%.*s", (int)strcspn(text, "#\r\n"), text);
        if (!parse_line(&garage, line, section) &&
            (strstr(line, "consistency_mode") || strstr(line, "replication_mode")))
            garage.is_consistent = false;
    }
    return garage;
}

uint16_t garage_toml_get_port(const char *address)
{
    const char *colon = strrchr(address, ':');

    return colon ? url_parse_port(colon + 1, strlen(colon + 1)) : 0;
}

/* A write needs a majority of the copies. */
int garage_toml_count_spare_nodes(const struct garage_toml *garage)
{
    return garage->replication_factor > 0 ? (int)(garage->replication_factor - 1) / 2 : 0;
}
