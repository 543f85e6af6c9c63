/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/keys/steps.h"

#include <string.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/rotation_files.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/tls/certificate.h"
#include "supervisord/tools/admin/users/htpasswd.h"

enum step {
    UPLOADS,
    OWN_CA,
    CERTIFICATE,
    PASSWORDS,
    S3_SERVER, /* Before S3_KEY, because a storage server receives every new key. */
    OWN_GARAGE,
    S3_KEY,
    DIRECTORY,
    BACKUP,
    CACHES,
    OTHER,
    STEP_COUNT
};

static const char *const texts[STEP_COUNT] = {
    [UPLOADS] = "Upload secret: run `reghactl key rotate --resume`, which waits for a pause in the "
                "pushes.",
    [OWN_CA] = "CA and TLS key: run `reghactl certificate replace-ca`, give all clients the output "
               "of `reghactl certificate ca`, run `reghactl certificate replace-ca --finish`, and "
               "update the clients again. A client that lacks the new CA fails after --finish.",
    [CERTIFICATE] = "TLS key: run `reghactl certificate install CERT KEY` with a new key, and have "
                    "the old certificate revoked. This interrupts nothing. With certbot, "
                    "`reghactl certificate renew` creates the new key, unless reuse-key is set.",
    [PASSWORDS] = "Password hashes: run `reghactl user passwd NAME` for each of your users. A "
                  "user's clients fail until they have the new password.",
    [S3_SERVER] =
        "Storage server, if the machine ran one: take it out of the storage, and change the "
        "servers' own secrets, such as Garage's rpc_secret or MinIO's root password. "
        "Requests fail while all servers restart.",
    [OWN_GARAGE] = "Garage's secrets: replace rpc.secret and admin.token in " MANAGED_STORE_DIR
                   " as in \"Change Garage's secrets\" in regha-operate(7). Requests fail while "
                   "the servers restart. Use `garage key` for the next step.",
    [S3_KEY] = "S3 key: create a new one, run `reghactl setup --yes --access-key KEY --secret-file "
               "FILE`, and delete the old one when `reghactl show registries` lists no draining "
               "process. This interrupts nothing.",
    [DIRECTORY] = "Storage directory: end the machine's access on the file server. This interrupts "
                  "nothing.",
    [BACKUP] =
        "Backup: end the machine's access to its directory, or give its bucket a new key and "
        "repeat `reghactl backup init` with --force. Keep the old recovery key too.",
    [CACHES] =
        "Caches: change their passwords at the upstreams, then run `reghactl cache remove` and `reghactl cache add` for each. They get new S3 keys and users, and start empty.",
    [OTHER] = "Secrets that you added to config.yml or " ADMIN_CREDENTIALS_DIR ": change them and "
              "run `reghactl apply`. A new http.secret fails the uploads in progress.",
};

static void find_steps(struct admin_change *change, bool is_needed[STEP_COUNT])
{
    const struct admin_snapshot *files = &change->files;

    is_needed[UPLOADS] = admin_change_get(change, ROTATION_FILES_HTTP_SECRET_PENDING);
    is_needed[OWN_CA] = admin_change_get(change, ADMIN_CA_KEY_PATH);
    for (const struct admin_file *file = files->files; file < files->files + files->count; file++)
        is_needed[OTHER] |= admin_snapshot_is_below(file->path, ADMIN_CREDENTIALS_DIR) &&
                            !string_has_prefix(file->data, HTPASSWD_PROBE_USER ":");
    for (size_t i = 0; i < change->settings->registry_count; i++) {
        const struct settings_registry *registry = &change->settings->registries[i];
        CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
        CLEANUP(admin_certificate_free)
        struct admin_certificate_files pair = {.is_from_own_ca = false};
        struct registry_config_info info;
        struct registry_storage storage;
        struct err ignored_err;

        is_needed[CACHES] |= settings_cache_is_managed(&registry->cache);
        if (settings_cache_is_managed(&registry->cache) ||
            admin_stage_parse_storage(files, &registry->params, &info, &storage, &ignored_err) < 0)
            continue;
        if (admin_target_open(change, registry->params.name, &target, &ignored_err) == 0)
            (void)admin_certificate_load(&target, &pair, &ignored_err);
        is_needed[CERTIFICATE] |= info.uses_tls && !pair.is_from_own_ca;
        is_needed[PASSWORDS] |= info.htpasswd_path[0] != '\0';
        is_needed[S3_KEY] |= storage.driver == REGISTRY_STORAGE_S3;
        is_needed[registry->store.managed_directory[0] != '\0' ? OWN_GARAGE : S3_SERVER] |=
            storage.driver == REGISTRY_STORAGE_S3 && info.s3_url[0] != '\0';
        is_needed[DIRECTORY] |= storage.driver == REGISTRY_STORAGE_FILESYSTEM;
        is_needed[BACKUP] |= registry->backup.location[0] != '\0';
        is_needed[OTHER] |= info.has_http_secret || info.is_pull_through_cache ||
                            storage.redis.password[0] != '\0' ||
                            storage.driver == REGISTRY_STORAGE_OTHER_DRIVER;
    }
}

void admin_steps_print(struct admin_change *change)
{
    const struct admin_call *call = change->call;
    struct json_object *list = call->json ? json_object_new_array() : NULL;
    bool is_needed[STEP_COUNT] = {false};
    int number = 0;

    find_steps(change, is_needed);
    for (size_t i = 0; i < STEP_COUNT; i++) {
        if (!is_needed[i])
            continue;
        if (number == 0)
            fputs("Unless you erase the former node's disk, also replace these secrets:\n",
                  call->out);
        fprintf(call->out, "%d. %s\n", ++number, texts[i]);
        if (list)
            json_object_array_add(list, json_object_new_string(texts[i]));
    }
    if (list)
        json_object_object_add(call->json, "steps", list);
}
