/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/layout.h"

#include <stdio.h>
#include <string.h>

#define TAG_FORMAT STORE_KEY_REPOSITORIES_DIR "%s/" STORE_KEY_TAGS_DIR "%s/"

static int get_algorithm_length(const struct backup_blob *blob)
{
    return (int)strcspn(blob->digest, ":");
}

static const char *get_hex(const struct backup_blob *blob)
{
    return blob->digest + get_algorithm_length(blob) + 1;
}

struct backup_key backup_layout_blob(const struct backup_blob *blob, const char *file)
{
    struct backup_key key;

    snprintf(key.text, sizeof(key.text), STORE_KEY_BLOBS_DIR "%.*s/%.2s/%s/%s",
             get_algorithm_length(blob), blob->digest, get_hex(blob), get_hex(blob), file);
    return key;
}

struct backup_key backup_layout_link(const char *repository, const struct backup_blob *blob,
                                     bool is_manifest)
{
    struct backup_key key;

    snprintf(key.text, sizeof(key.text), STORE_KEY_REPOSITORIES_DIR "%s/%s%.*s/%s/link", repository,
             is_manifest ? STORE_KEY_REVISIONS_DIR : STORE_KEY_LAYERS_DIR,
             get_algorithm_length(blob), blob->digest, get_hex(blob));
    return key;
}

struct backup_key backup_layout_tag(const struct backup_name *tag)
{
    struct backup_key key;

    snprintf(key.text, sizeof(key.text), TAG_FORMAT "current/link", tag->repository,
             tag->reference);
    return key;
}

struct backup_key backup_layout_tag_history(const struct backup_name *tag)
{
    struct backup_key key;

    snprintf(key.text, sizeof(key.text), TAG_FORMAT "index/%.*s/%s/link", tag->repository,
             tag->reference, get_algorithm_length(tag->manifest), tag->manifest->digest,
             get_hex(tag->manifest));
    return key;
}

void backup_layout_split_link(const char *key, const struct store_parsed_key *parsed,
                              char ret_repository[STORE_KEY_BYTES], char ret_tag[STORE_KEY_BYTES])
{
    const size_t start = strlen(STORE_KEY_REPOSITORIES_DIR);

    snprintf(ret_repository, STORE_KEY_BYTES, "%.*s", (int)(parsed->repo_prefix_length - start - 1),
             key + start);
    snprintf(ret_tag, STORE_KEY_BYTES, "%.*s", (int)parsed->tag_length, key + parsed->tag_offset);
}
