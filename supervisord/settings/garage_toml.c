/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/garage_toml.h"

#include <errno.h>

#include "base/macro.h"
#include "base/net/url.h"
#include "base/strbuf.h"

struct reader {
    struct garage_toml *garage;
    struct strbuf error;
};

static bool reject(struct reader *reader, const struct toml_value *value, const char *expected)
{
    strbuf_format(&reader->error, "needs %s for %s", expected, value->key);
    return false;
}

/* Returns the value of a TOML integer from 1 to `max`, or 0. */
static uint32_t parse_integer(const char *text, uint32_t max)
{
    static const char digits[] = "0123456789abcdef", base_letters[] = "box";
    static const unsigned bases[] = {2, 8, 16};
    const char *letter = text[0] == '0' ? memchr(base_letters, text[1], ARRAY_SIZE(bases)) : NULL;
    const unsigned base = letter ? bases[letter - base_letters] : 10;
    uint64_t count = 0;

    for (text += letter ? 2 : text[0] == '+'; *text != '\0'; text++) {
        const char *digit = memchr(digits, *text | 0x20, base);

        if (digit)
            count = count * base + (unsigned)(digit - digits);
        if ((!digit && *text != '_') || count > max)
            return 0;
    }
    return (uint32_t)count;
}

static uint8_t parse_count(const char *text)
{
    return (uint8_t)parse_integer(text, UINT8_MAX);
}

static bool read_flag(struct reader *reader, const struct toml_value *value, bool *ret_flag)
{
    *ret_flag = strcmp(value->text, "true") == 0;
    return (value->type == TOML_BARE && (*ret_flag || strcmp(value->text, "false") == 0)) ||
           reject(reader, value, "true or false, without quotes,");
}

static bool read_string(struct reader *reader, const struct toml_value *value, char *ret_text)
{
    memcpy(ret_text, value->text, strlen(value->text) + 1);
    return (value->type == TOML_STRING && !value->is_truncated) ||
           reject(reader, value, "a string of at most 255 bytes");
}

/* data_dir is a path, or an array of tables that have one each. */
static bool read_data_dir(struct reader *reader, const struct toml_value *value)
{
    struct garage_toml *garage = reader->garage;
    const char *member = value->key + strlen("data_dir");

    if (*member == '\0' && garage->data_dir_count == GARAGE_TOML_DATA_DIRS_MAX)
        return reject(reader, value, "at most 64 directories");
    if (*member == '\0')
        garage->data_dir_count++;
    if (garage->data_dir_count == 0)
        return reject(reader, value, "an array of tables");
    struct garage_toml_data_dir *dir = &garage->data_dirs[garage->data_dir_count - 1];
    if (strcmp(member, ".read_only") == 0)
        return read_flag(reader, value, &dir->is_read_only);
    if (strcmp(member, ".path") == 0 || (*member == '\0' && value->type != TOML_TABLE))
        return read_string(reader, value, dir->path);
    return true;
}

static bool read_value(void *owner, const struct toml_value *value)
{
    struct reader *reader = owner;
    struct garage_toml *garage = reader->garage;
    const char *key = value->key, *text = value->text;
    const struct {
        const char *key;
        char *text;
        bool *flag;
    } fields[] = {
        {"data_fsync", NULL, &garage->has_data_fsync},
        {"metadata_fsync", NULL, &garage->has_metadata_fsync},
        {"metadata_dir", garage->metadata_dir, NULL},
        {"rpc_bind_addr", garage->rpc_address, NULL},
        {"rpc_public_addr", garage->rpc_public_address, NULL},
        {"s3_api.api_bind_addr", garage->s3_address, NULL},
        {"admin.api_bind_addr", garage->admin_address, NULL},
    };

    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (strcmp(key, fields[i].key) == 0)
            return fields[i].flag ? read_flag(reader, value, fields[i].flag)
                                  : read_string(reader, value, fields[i].text);
    if (strcmp(key, "data_dir") == 0 || string_has_prefix(key, "data_dir."))
        return read_data_dir(reader, value);
    if (strcmp(key, "replication_factor") == 0) {
        garage->replication_factor = value->type == TOML_BARE ? parse_count(text) : 0;
        return garage->replication_factor > 0 || reject(reader, value, "a number from 1 to 255");
    }
    if (strcmp(key, "replication_mode") == 0) { /* Before Garage 1.0: "none", "3", "3-degraded". */
        garage->replication_factor = parse_count((char[]){text[0] == 'n' ? '1' : text[0], '\0'});
        garage->is_consistent &= !strchr(text, '-');
    }
    if (strcmp(key, "consistency_mode") == 0)
        garage->is_consistent &= strcmp(text, "consistent") == 0;
    if (strcmp(key, "rpc_timeout_msec") == 0)
        garage->rpc_timeout_ms = parse_integer(text, UINT32_MAX);
    if (strcmp(key, "db_engine") == 0)
        garage->is_lmdb = strcmp(text, "lmdb") == 0 || strcmp(text, "heed") == 0;
    garage->has_snapshots |= strcmp(key, "metadata_auto_snapshot_interval") == 0;
    garage->has_peer_discovery |= strcmp(key, "bootstrap_peers") == 0 ||
                                  string_has_prefix(key, "consul_discovery.") ||
                                  string_has_prefix(key, "kubernetes_discovery.");
    return true;
}

int garage_toml_parse(const char *text, size_t length, struct garage_toml *ret_garage,
                      struct err *err)
{
    struct reader reader = {ret_garage, strbuf_from_buffer(err->text, sizeof(err->text))};

    *ret_garage = (struct garage_toml){.is_consistent = true, .is_lmdb = true}; /* The defaults. */
    const unsigned line = toml_scan(text, length, read_value, &reader);
    if (line > 0)
        strbuf_format(&reader.error, "%s in line %u",
                      reader.error.length > 0 ? "" : "is not valid TOML", line);
    else if (ret_garage->replication_factor == 0)
        strbuf_add(&reader.error, "is not a Garage configuration: it has no replication_factor");
    return reader.error.length > 0 ? -EINVAL : 0;
}

uint16_t garage_toml_get_port(const char *address)
{
    const char *colon = address[0] == '/' ? NULL : strrchr(address, ':');

    return colon ? url_parse_port(colon + 1, strlen(colon + 1)) : 0;
}
