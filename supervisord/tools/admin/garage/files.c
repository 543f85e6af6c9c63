/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/files.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/garage/reader.h"

const char *admin_garage_files_get_directory(const struct settings *settings)
{
    const char *directory = settings && settings->registry_count > 0
                                ? settings->registries[0].store.managed_directory
                                : "";

    return directory[0] != '\0' ? directory : NULL;
}

static int read_secret(const struct admin_snapshot *files, const char *path,
                       char secret[ADMIN_API_SECRET_BYTES], struct err *err)
{
    const struct admin_file *file = admin_snapshot_find(files, path);
    const char *text = file ? file->data + string_bom_bytes(file->data) : "";
    const size_t length = strcspn(text, " \t\r\n");

    snprintf(secret, ADMIN_API_SECRET_BYTES, "%s", text);
    return length == ADMIN_API_SECRET_BYTES - 1 && digest_is_valid(secret)
               ? 0
               : err_set(err, EINVAL, "%s must hold the output of `openssl rand -hex 32`", path);
}

void admin_garage_files_load(struct admin_change *change)
{
    static const char *const paths[] = {MANAGED_STORE_RPC_SECRET, MANAGED_STORE_ADMIN_TOKEN,
                                        MANAGED_STORE_ID, MANAGED_STORE_RECORD,
                                        MANAGED_STORE_METADATA_DIRECTORY};

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        (void)admin_change_get(change, paths[i]);
}

int admin_garage_files_read(const struct admin_snapshot *files,
                            struct admin_garage_files *ret_files, struct err *err)
{
    const struct admin_file *record = admin_snapshot_find(files, MANAGED_STORE_RECORD);
    int r = read_secret(files, MANAGED_STORE_RPC_SECRET, ret_files->rpc_secret, err);

    if (r == 0)
        r = read_secret(files, MANAGED_STORE_ADMIN_TOKEN, ret_files->api.token, err);
    if (r == 0)
        r = read_secret(files, MANAGED_STORE_ID, ret_files->id, err);
    if (r == 0 && !admin_reader_read_record(record ? record->data : NULL, &ret_files->record))
        return err_set(err, EINVAL, MANAGED_STORE_RECORD " is missing or damaged");
    return r;
}

static int put_new_secret(struct admin_change *change, const char *path, struct err *err)
{
    uint8_t secret[ADMIN_API_SECRET_BYTES / 2];
    char text[ADMIN_API_SECRET_BYTES + 1] = "";

    randombytes_buf(secret, sizeof(secret));
    sodium_bin2hex(text, ADMIN_API_SECRET_BYTES, secret, sizeof(secret));
    text[ADMIN_API_SECRET_BYTES - 1] = '\n';
    return admin_change_put(change, path, text, ADMIN_ACCESS_ROOT, err);
}

static int create_secret(struct admin_change *change, const char *path, struct err *err)
{
    return admin_change_get(change, path) ? 0 : put_new_secret(change, path, err);
}

int admin_garage_files_replace_rpc_secret(struct admin_change *change, struct err *err)
{
    return put_new_secret(change, MANAGED_STORE_RPC_SECRET, err);
}

int admin_garage_files_create(struct admin_change *change, struct err *err)
{
    int r = create_secret(change, MANAGED_STORE_RPC_SECRET, err);

    if (r == 0)
        r = create_secret(change, MANAGED_STORE_ADMIN_TOKEN, err);
    if (r == 0)
        r = create_secret(change, MANAGED_STORE_ID, err);
    if (r < 0 || admin_change_get(change, MANAGED_STORE_RECORD))
        return r;
    return admin_garage_files_put_record(change,
                                         &(struct admin_layout_record){.needs_bucket = true}, err);
}

int admin_garage_files_put_record(struct admin_change *change,
                                  const struct admin_layout_record *record, struct err *err)
{
    CLEANUP(cleanup_free_string) char *text = admin_reader_format_record(record);
    char line[MANAGED_STORE_PENDING_BYTES];

    if (!text)
        return err_set(err, ENOMEM, "out of memory");
    const int r = admin_change_put(change, MANAGED_STORE_RECORD, text, ADMIN_ACCESS_PUBLIC, err);
    admin_change_remove(change, MANAGED_STORE_PENDING);
    if (r < 0 || (record->version > 0 && !record->is_pending && !record->is_recovery))
        return r;
    if (record->version == 0)
        snprintf(line, sizeof(line), "starts when all nodes, at least %d, have joined\n",
                 MANAGED_STORE_COPIES);
    else if (!record->is_pending)
        snprintf(line, sizeof(line),
                 "is recovered from %s when all other nodes have joined again\n", record->claimant);
    else
        snprintf(line, sizeof(line),
                 "is being changed by a command on %s, which has not finished\n", record->claimant);
    return admin_change_put(change, MANAGED_STORE_PENDING, line, ADMIN_ACCESS_PUBLIC, err);
}

int admin_garage_files_write_record(struct admin_change *change,
                                    const struct admin_layout_record *record, struct err *err)
{
    static const char *const paths[] = {MANAGED_STORE_PENDING, MANAGED_STORE_RECORD};
    int r = admin_garage_files_put_record(change, record, err);

    for (size_t i = 0; r == 0 && i < ARRAY_SIZE(paths); i++) {
        const struct admin_file *file = admin_change_get(change, paths[i]);

        r = file ? admin_disk_write_file(change->settings, file, err) : 0;
    }
    return r;
}
