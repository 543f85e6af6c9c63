/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The list of a backup's snapshot, and a key of a foreign storage. Their names stay in their tree, and
 * the list can be written again. Also the record of the checks.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/backup/check_record.h"
#include "supervisord/tools/backup/layout.h"
#include "supervisord/tools/backup/snapshot.h"

#define TRAILER_BYTES 70

static const uint8_t list_key[BACKUP_SNAPSHOT_KEY_BYTES] = {1};

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static int check_keys(void *owner, struct backup_blob *blob, bool is_manifest)
{
    const struct backup_name *name = owner;
    const struct backup_key data = backup_layout_blob(backup_inventory_resolve(blob), "data");
    const struct backup_key link = backup_layout_link(name->repository, blob, is_manifest);

    assert(store_key_parse(data.text).kind == STORE_KEY_BLOB_DATA);
    assert(store_key_parse(link.text).kind ==
           (is_manifest ? STORE_KEY_REVISION_LINK : STORE_KEY_LAYER_LINK));
    return 0;
}

static void check_inventory(struct backup_inventory *inventory)
{
    struct backup_inventory copy = {.arena = NULL};
    char *text = NULL;
    size_t length = 0;

    for (struct backup_name *name = inventory->names.first; name; name = name->next) {
        assert(!name->is_tag ||
               store_key_parse(backup_layout_tag(name).text).kind == STORE_KEY_TAG_CURRENT_LINK);
        (void)backup_inventory_walk(inventory, name->manifest, check_keys, name);
        name->state = BACKUP_NAME_COMPLETE;
    }
    assert(backup_snapshot_format(inventory, "name", list_key, &text, &length) == 0);
    assert(backup_snapshot_authenticate(text, length, "name", list_key) ==
           BACKUP_SNAPSHOT_AUTHENTIC);
    assert(backup_snapshot_parse(text, length, &copy) == 0);
    for (const struct backup_name *name = inventory->names.first; name; name = name->next) {
        const struct backup_name *same =
            backup_inventory_find_name(&copy.names, name->repository, name->reference);

        assert(same && same->pushed_ns == name->pushed_ns &&
               strcmp(same->manifest->digest, name->manifest->digest) == 0);
    }
    backup_inventory_fini(&copy);
    free(text);
}

static void parse(const uint8_t *bytes, size_t size, const char *trailer)
{
    struct backup_inventory inventory = {.arena = NULL};
    const size_t length = size + strlen(trailer);
    char *text = malloc(length + !length);

    assert(text);
    memcpy(text, bytes, size);
    memcpy(text + size, trailer, length - size);
    assert(backup_snapshot_authenticate(text, length, "other", list_key) !=
           BACKUP_SNAPSHOT_AUTHENTIC);
    if (backup_snapshot_parse(text, length, &inventory) == 0)
        check_inventory(&inventory);
    backup_inventory_fini(&inventory);
    free(text);
}

static void check_record(const uint8_t *bytes, size_t size)
{
    struct backup_check_record record = {.healed_s = 0};

    assert(backup_check_record_parse(&record, (const char *)bytes, size) == 0);
    const struct backup_pass_slice slice =
        backup_pass_advance(&record.pass, 31536000, 60, 1800000000);
    assert(slice.length > 0 && slice.length <= BACKUP_PASS_LENGTH);
    backup_check_record_fini(&record);
}

/* As in scan.c. The key that a restore builds from the names is the one that was listed. */
static void check_foreign_key(const uint8_t *bytes, size_t size)
{
    char key[STORE_KEY_BYTES] = "", repository[STORE_KEY_BYTES], tag[STORE_KEY_BYTES];

    memcpy(key, bytes, MIN(size, sizeof(key) - 1));
    const struct store_parsed_key parsed = store_key_parse(key);
    if (parsed.kind != STORE_KEY_TAG_CURRENT_LINK)
        return;
    backup_layout_split_link(key, &parsed, repository, tag);
    if (!store_key_is_valid_name(repository, tag))
        return;
    const struct backup_name name = {.repository = repository, .reference = tag};
    assert(strcmp(backup_layout_tag(&name).text, key) == 0);
    assert(!strstr(key, "/.") && !strpbrk(key, " \n")); /* Those two separate a list's fields. */
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char hex[DIGEST_TEXT_BYTES], trailer[TRAILER_BYTES];

    digest_compute(bytes, size, hex);
    snprintf(trailer, sizeof(trailer), "end %s\n", hex);
    check_foreign_key(bytes, size);
    check_record(bytes, size);
    parse(bytes, size, "");
    parse(bytes, size, trailer); /* A fuzzer cannot find the checksum. */
    return 0;
}
