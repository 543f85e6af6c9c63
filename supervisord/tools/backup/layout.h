/* SPDX-License-Identifier: GPL-2.0-or-later */
/* layout - builds the keys that store/key.h parses, from validated names and digests. */
#ifndef SUPERVISORD_BACKUP_LAYOUT_H
#define SUPERVISORD_BACKUP_LAYOUT_H

#include "supervisord/tools/backup/inventory.h"

#define BACKUP_LAYOUT_BACKUP_MARKER "regha/backup"
#define BACKUP_LAYOUT_MIRROR_MARKER "regha/mirror"
/* Exists in a registry's storage until a restore of a whole snapshot has finished. */
#define BACKUP_LAYOUT_RESTORE_MARKER "regha/restoring"
/* Setup pushes the image of the health probe to each new cluster. */
#define BACKUP_LAYOUT_PROBE_REPOSITORY "regha/any"

struct backup_key {
    char text[STORE_KEY_BYTES];
};

/* `file` is "data", or "" for the blob's directory. */
struct backup_key backup_layout_blob(const struct backup_blob *blob, const char *file);

/* The revision link of a manifest, or the layer link of another blob. */
struct backup_key backup_layout_link(const char *repository, const struct backup_blob *blob,
                                     bool is_manifest);

struct backup_key backup_layout_tag(const struct backup_name *tag);
struct backup_key backup_layout_tag_history(const struct backup_name *tag);

/* Copies the names out of the key of a link. The tag may be "". */
void backup_layout_split_link(const char *key, const struct store_parsed_key *parsed,
                              char ret_repository[STORE_KEY_BYTES], char ret_tag[STORE_KEY_BYTES]);

#endif
