/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/key.h"

#include <errno.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/tools/admin/change.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/shared.h"
#include "supervisord/tools/admin/shared/generation.h"

#define KEY_BYTES      ADMIN_GENERATION_KEY_BYTES
#define KEY_TEXT_BYTES (2 * KEY_BYTES + 2) /* Hexadecimal digits, a newline and a NUL. */
#define PASS_COUNT     3

struct key_set {
    char cluster_key[KEY_TEXT_BYTES];
    char admin_key[KEY_BYTES];
};

static void generate_keys(struct key_set *keys)
{
    uint8_t key[KEY_BYTES];
    char hex[2 * KEY_BYTES + 1];

    randombytes_buf(keys->admin_key, KEY_BYTES);
    randombytes_buf(key, sizeof(key));
    snprintf(keys->cluster_key, KEY_TEXT_BYTES, "%s\n",
             sodium_bin2hex(hex, sizeof(hex), key, sizeof(key)));
}

/* Reads the keys that the nodes send with. */
static int read_keys(struct admin_change *change, struct key_set *keys, struct err *err)
{
    const char *path = change->settings->cluster.key_file;
    const struct admin_file *cluster_key = admin_change_get(change, path);
    const struct admin_file *admin_key = admin_change_get(change, ADMIN_GENERATION_KEYS_ENTRY);

    if (!cluster_key || !admin_key || admin_key->length < KEY_BYTES)
        return err_set(err, EPERM, "%s is not part of the shared configuration", path);
    snprintf(keys->cluster_key, KEY_TEXT_BYTES, "%s", cluster_key->data);
    memcpy(keys->admin_key, admin_key->data, KEY_BYTES);
    return 0;
}

/* Keeps the http.secret that is derived from the old key, because uploads in progress need it. */
static int pin_http_secret(struct admin_change *change, struct err *err)
{
    static const char prefix[] = "REGISTRY_HTTP_SECRET=";
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    const int r = admin_stage_validate(&change->files, change->call->out, &settings, err);

    for (size_t i = 0; r == 0 && i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        const char *variable =
            memmem(params->environment, params->environment_bytes, prefix, strlen(prefix));

        if (settings->registries[i].has_generated_secret && variable)
            return admin_change_put(change, PROCESS_HTTP_SECRET_PATH, variable + strlen(prefix),
                                    ADMIN_ACCESS_DAEMON, err);
    }
    return r;
}

/* The nodes send with `first`, and also accept `second` unless that is NULL. */
static int put_keys(struct admin_change *change, const struct key_set *first,
                    const struct key_set *second, struct err *err)
{
    const struct settings_cluster *cluster = &change->settings->cluster;
    const bool has_second_file = cluster->old_key_file[0] != '\0';
    char admin_keys[2 * KEY_BYTES];
    const struct admin_file entry = {.path = ADMIN_GENERATION_KEYS_ENTRY,
                                     .data = admin_keys,
                                     .length = second ? 2 * KEY_BYTES : KEY_BYTES};

    memcpy(admin_keys, first->admin_key, KEY_BYTES);
    memcpy(admin_keys + KEY_BYTES, (second ? second : first)->admin_key, KEY_BYTES);
    admin_change_remove(change, PROCESS_ROTATION_KEY_PATH);
    int r = admin_snapshot_put(&change->files, change->arena, &entry, err);
    if (r == 0)
        r = admin_change_put(change, cluster->key_file, first->cluster_key, ADMIN_ACCESS_DAEMON,
                             err);
    if (r == 0 && (second || has_second_file))
        r = admin_change_put(change,
                             has_second_file ? cluster->old_key_file : PROCESS_ROTATION_KEY_PATH,
                             (second ? second : first)->cluster_key, ADMIN_ACCESS_DAEMON, err);
    return r;
}

/* Each pass relies on the one before it, so another rotation must not have come between them. */
static int check_previous_pass(struct admin_change *change, const struct key_set *new_keys,
                               struct err *err)
{
    const struct admin_file *keys = admin_change_get(change, ADMIN_GENERATION_KEYS_ENTRY);

    return memmem(keys->data, keys->length, new_keys->admin_key, KEY_BYTES)
               ? 0
               : err_set(err, EAGAIN, "another node is rotating the keys");
}

static int edit_keys(struct admin_change *change, int pass, const struct key_set *new_keys,
                     struct err *err)
{
    struct key_set current;
    int r = read_keys(change, &current, err);

    if (r == 0)
        r = pass == 1 ? pin_http_secret(change, err) : check_previous_pass(change, new_keys, err);
    if (r < 0)
        return r;
    if (pass == 1)
        return put_keys(change, &current, new_keys, err);
    return put_keys(change, new_keys, pass == 2 ? &current : NULL, err);
}

int admin_key_rotate(struct admin_call *call, struct err *err)
{
    static const char *const descriptions[PASS_COUNT] = {
        "accept the new keys", "send with the new keys", "drop the old keys"};
    struct key_set new_keys;
    int r = 0;

    if (!admin_shared_is_enabled())
        return err_set(err, EPERM,
                       "this needs a shared configuration (reghactl setup --shared-config); "
                       "without one, see key_files in regha.conf(5)");
    generate_keys(&new_keys);
    for (int pass = 1; r == 0 && pass <= (call->is_dry_run ? 1 : PASS_COUNT); pass++) {
        struct admin_change *change = NULL;

        fprintf(call->out, "Pass %d of %d: %s\n", pass, PASS_COUNT, descriptions[pass - 1]);
        r = admin_change_begin(call, &change, err);
        if (r == 0)
            r = edit_keys(change, pass, &new_keys, err);
        if (r == 0)
            r = admin_change_commit(change, err);
        admin_change_free(change);
    }
    return r;
}

int admin_key_run(struct admin_call *call, int argc, char **argv, struct err *err)
{
    return argc == 1 && strcmp(argv[0], "rotate") == 0 ? admin_key_rotate(call, err)
                                                       : ADMIN_CALL_USAGE_ERROR;
}
