/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/snapshot.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>
#include <sodium.h>

#include "base/macro.h"
#include "base/strbuf.h"

#define FORMAT_NAME         "regha-snapshot "
#define HEADER              FORMAT_NAME "1"
#define TRAILER_LENGTH      (sizeof("end \n") - 1 + 2 * SHA256_DIGEST_LENGTH)
#define FIELDS_MAX          5
#define MAC_PREFIX          " mac:"
#define KEY_ID_LENGTH       16
#define MAC_KEY_PART_LENGTH (sizeof(MAC_PREFIX) - 1 + KEY_ID_LENGTH)
#define MAC_FIELD_LENGTH    (MAC_KEY_PART_LENGTH + 1 + 2 * crypto_generichash_BYTES)

static void format_trailer(const char *text, size_t length, char ret_line[TRAILER_LENGTH + 1])
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char hex[DIGEST_TEXT_BYTES];

    SHA256((const uint8_t *)text, length, hash);
    sodium_bin2hex(hex, sizeof(hex), hash, sizeof(hash));
    snprintf(ret_line, TRAILER_LENGTH + 1, "end %s\n", hex);
}

/* The MAC covers the name, so that a copy of an old list cannot pass for the newest one. */
static void format_mac(const char *text, size_t length, const char *name, const uint8_t *key,
                       char ret_field[MAC_FIELD_LENGTH + 1])
{
    crypto_generichash_state state;
    uint8_t mac[crypto_generichash_BYTES];
    char fingerprint[DIGEST_TEXT_BYTES], hex[2 * sizeof(mac) + 1];

    crypto_generichash_init(&state, key, BACKUP_SNAPSHOT_KEY_BYTES, sizeof(mac));
    crypto_generichash_update(&state, (const uint8_t *)name, strlen(name) + 1);
    crypto_generichash_update(&state, (const uint8_t *)text, length);
    crypto_generichash_final(&state, mac, sizeof(mac));
    sodium_bin2hex(hex, sizeof(hex), mac, sizeof(mac));
    digest_compute(key, BACKUP_SNAPSHOT_KEY_BYTES, fingerprint);
    snprintf(ret_field, MAC_FIELD_LENGTH + 1, MAC_PREFIX "%.*s:%s", KEY_ID_LENGTH, fingerprint,
             hex);
}

enum backup_snapshot_trust backup_snapshot_authenticate(const char *text, size_t length,
                                                        const char *name, const uint8_t *key)
{
    const size_t tail_length = MAC_FIELD_LENGTH + strlen("\n") + TRAILER_LENGTH;
    char expected[MAC_FIELD_LENGTH + 1];

    if (length < tail_length)
        return BACKUP_SNAPSHOT_UNAUTHENTICATED;
    const char *field = text + length - tail_length;
    if (memcmp(field, MAC_PREFIX, strlen(MAC_PREFIX)) != 0)
        return BACKUP_SNAPSHOT_UNAUTHENTICATED;
    if (!key)
        return BACKUP_SNAPSHOT_UNKNOWN_KEY;
    format_mac(text, length - tail_length, name, key, expected);
    if (memcmp(field, expected, MAC_KEY_PART_LENGTH) != 0)
        return BACKUP_SNAPSHOT_UNKNOWN_KEY;
    return sodium_memcmp(field, expected, MAC_FIELD_LENGTH) == 0 ? BACKUP_SNAPSHOT_AUTHENTIC
                                                                 : BACKUP_SNAPSHOT_ALTERED;
}

static void print_blobs(const struct backup_inventory *inventory, FILE *out)
{
    for (const struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        if (blob->alias_target && blob->alias_target->is_wanted)
            fprintf(out, "alias %s %s\n", blob->digest, blob->alias_target->digest);
    for (const struct backup_blob *blob = inventory->blobs; blob; blob = blob->next) {
        if (!blob->is_wanted || !blob->is_parsed)
            continue;
        fprintf(out, "manifest %s %" PRIu64 " %s %s\n", blob->digest, blob->size_bytes,
                blob->is_partial ? "partial" : "whole", blob->subject ? blob->subject : "-");
        for (const struct backup_part *part = blob->parts; part; part = part->next)
            fprintf(out, "%s %s %" PRIu64 "\n", part->is_manifest ? "child" : "layer",
                    part->blob->digest, backup_inventory_resolve(part->blob)->size_bytes);
    }
}

static void print_names(const struct backup_inventory *inventory, FILE *out)
{
    for (const struct backup_name *name = inventory->names.first; name; name = name->next) {
        if (name->state != BACKUP_NAME_COMPLETE)
            continue;
        if (name->is_tag)
            fprintf(out, "tag %s %s %s %" PRId64 " %" PRIu64 "\n", name->repository,
                    name->reference, name->manifest->digest, name->pushed_ns, name->stamp);
        else
            fprintf(out, "revision %s %s\n", name->repository, name->reference);
    }
}

int backup_snapshot_format(struct backup_inventory *inventory, const char *name, const uint8_t *key,
                           char **ret_text, size_t *ret_length)
{
    FILE *out = open_memstream(ret_text, ret_length);
    char mac[MAC_FIELD_LENGTH + 1] = "", trailer[TRAILER_LENGTH + 1];

    if (!out)
        return -ENOMEM;
    fputs(HEADER "\n", out);
    if (inventory->configuration)
        fprintf(out, "configuration %s\n", inventory->configuration);
    backup_inventory_want_images(inventory, BACKUP_NAME_COMPLETE);
    print_blobs(inventory, out);
    print_names(inventory, out);
    /* Older releases ignore further fields, but would reject a line of its own for the MAC. */
    fprintf(out, "damaged %" PRIu64 " %" PRId64, inventory->damaged_count, inventory->written_ns);
    if (key && fflush(out) == 0)
        format_mac(*ret_text, *ret_length, name, key, mac);
    fprintf(out, "%s\n", mac);
    if (fflush(out) == 0) {
        format_trailer(*ret_text, *ret_length, trailer);
        fputs(trailer, out);
    }
    const bool has_failed = ferror(out);
    return fclose(out) != 0 || has_failed ? -ENOMEM : 0;
}

struct parser {
    struct backup_inventory *inventory;
    struct backup_blob *manifest;   /* The one whose parts follow. */
    const char *fields[FIELDS_MAX]; /* An optional field that is absent is NULL. */
};

static int parse_number(const char *text, uint64_t *ret_number)
{
    errno = 0;
    *ret_number = strtoull(text, NULL, 10);
    return errno == 0 && text[strspn(text, "0123456789")] == '\0' ? 0 : -EBADMSG;
}

static int parse_time(const char *text, int64_t *ret_ns)
{
    uint64_t time_ns;

    if (parse_number(text, &time_ns) < 0 || time_ns > INT64_MAX)
        return -EBADMSG;
    *ret_ns = (int64_t)time_ns;
    return 0;
}

static int parse_digest(const struct parser *parser, const char *text,
                        struct backup_blob **ret_blob)
{
    char digest[STORE_KEY_DIGEST_BYTES];

    if (!store_key_parse_digest(text, strlen(text), digest))
        return -EBADMSG;
    *ret_blob = backup_inventory_add_blob(parser->inventory, digest);
    return *ret_blob ? 0 : -ENOMEM;
}

static int parse_digest_and_size(const struct parser *parser, struct backup_blob **ret_blob)
{
    const int r = parse_digest(parser, parser->fields[0], ret_blob);

    return r < 0
               ? r
               : parse_number(parser->fields[1], &backup_inventory_resolve(*ret_blob)->size_bytes);
}

static int parse_damaged(struct parser *parser)
{
    if (parser->fields[1] && parse_time(parser->fields[1], &parser->inventory->written_ns) < 0)
        return -EBADMSG;
    return parse_number(parser->fields[0], &parser->inventory->damaged_count);
}

static int parse_configuration(struct parser *parser)
{
    parser->inventory->configuration =
        backup_inventory_copy_string(parser->inventory, parser->fields[0]);
    return parser->inventory->configuration ? 0 : -ENOMEM;
}

static int parse_alias(struct parser *parser)
{
    struct backup_blob *alias;

    if (store_key_is_sha256(parser->fields[0]) || !store_key_is_sha256(parser->fields[1]))
        return -EBADMSG;
    const int r = parse_digest(parser, parser->fields[0], &alias);
    return r < 0 ? r : parse_digest(parser, parser->fields[1], &alias->alias_target);
}

static int parse_subject(const struct parser *parser, const char *text)
{
    char digest[STORE_KEY_DIGEST_BYTES];

    if (!text || !store_key_parse_digest(text, strlen(text), digest))
        return 0;
    parser->manifest->subject = backup_inventory_copy_string(parser->inventory, digest);
    return parser->manifest->subject ? 0 : -ENOMEM;
}

static int parse_manifest(struct parser *parser)
{
    const int r = parse_digest_and_size(parser, &parser->manifest);

    if (r < 0)
        return r;
    if (parser->manifest->is_parsed || !store_key_is_sha256(parser->manifest->digest))
        return -EBADMSG;
    parser->manifest->is_parsed = true;
    parser->manifest->is_partial = !parser->fields[2] || strcmp(parser->fields[2], "whole") != 0;
    return parse_subject(parser, parser->fields[3]);
}

static int parse_part(struct parser *parser, bool is_manifest)
{
    struct backup_blob *blob;
    const int r = parser->manifest ? parse_digest_and_size(parser, &blob) : -EBADMSG;

    if (r < 0)
        return r;
    return backup_inventory_add_part(parser->inventory, parser->manifest, blob, is_manifest)
               ? 0
               : -ENOMEM;
}

static int parse_layer(struct parser *parser)
{
    return parse_part(parser, false);
}

static int parse_child(struct parser *parser)
{
    return parse_part(parser, true);
}

static int parse_revision(struct parser *parser)
{
    if (!store_key_is_valid_repository(parser->fields[0]))
        return -EBADMSG;
    struct backup_name *name =
        backup_inventory_add_name(parser->inventory, parser->fields[0], parser->fields[1]);
    return name ? parse_digest(parser, parser->fields[1], &name->manifest) : -ENOMEM;
}

static int parse_tag(struct parser *parser)
{
    int64_t pushed_ns;

    if (!store_key_is_valid_name(parser->fields[0], parser->fields[1]) ||
        parse_time(parser->fields[3], &pushed_ns) < 0)
        return -EBADMSG;
    struct backup_name *name =
        backup_inventory_add_name(parser->inventory, parser->fields[0], parser->fields[1]);
    if (!name)
        return -ENOMEM;
    name->pushed_ns = pushed_ns;
    const int r = parse_number(parser->fields[4], &name->stamp);
    return r < 0 ? r : parse_digest(parser, parser->fields[2], &name->manifest);
}

static const struct line_kind {
    const char *keyword;
    size_t required_field_count;
    int (*parse)(struct parser *parser);
} line_kinds[] = {
    {"layer", 2, parse_layer},       {"child", 2, parse_child},
    {"manifest", 2, parse_manifest}, {"revision", 2, parse_revision},
    {"tag", 5, parse_tag},           {"alias", 2, parse_alias},
    {"damaged", 1, parse_damaged},   {"configuration", 1, parse_configuration},
};

/* An unknown keyword is an error, because pruning would delete the blobs that its line names. */
static int parse_line(struct parser *parser, char *line)
{
    const char *keyword = strsep(&line, " ");

    for (size_t i = 0; i < ARRAY_SIZE(line_kinds); i++) {
        if (strcmp(keyword, line_kinds[i].keyword) != 0)
            continue;
        for (size_t j = 0; j < FIELDS_MAX; j++) {
            parser->fields[j] = strsep(&line, " ");
            if (j < line_kinds[i].required_field_count &&
                (!parser->fields[j] || parser->fields[j][0] == '\0'))
                return -EBADMSG;
        }
        return line_kinds[i].parse(parser);
    }
    return -EBADMSG;
}

static int check_images_are_described(struct backup_inventory *inventory)
{
    backup_inventory_want_images(inventory, BACKUP_NAME_PENDING);
    for (const struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        if (blob->is_wanted &&
            (!store_key_is_sha256(blob->digest) || (blob->is_manifest && !blob->is_parsed)))
            return -EBADMSG;
    return 0;
}

int backup_snapshot_parse(char *text, size_t length, struct backup_inventory *inventory)
{
    struct parser parser = {.inventory = inventory};
    char trailer[TRAILER_LENGTH + 1];
    int r = 0;

    if (length <= TRAILER_LENGTH || memchr(text, '\0', length))
        return -EBADMSG;
    length -= TRAILER_LENGTH;
    format_trailer(text, length, trailer);
    if (memcmp(text + length, trailer, TRAILER_LENGTH) != 0 || text[length - 1] != '\n')
        return -EBADMSG;
    text[length - 1] = '\0';
    const char *header = strsep(&text, "\n");
    if (strcmp(header, HEADER) != 0)
        return string_has_prefix(header, FORMAT_NAME) ? -EPROTONOSUPPORT : -EBADMSG;
    while (text && r == 0)
        r = parse_line(&parser, strsep(&text, "\n"));
    return r < 0 ? r : check_images_are_described(inventory);
}
