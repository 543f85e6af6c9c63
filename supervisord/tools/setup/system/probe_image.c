/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/probe_image.h"

#include <limits.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "supervisord/issuer/token.h"
#include "supervisord/tools/admin/config/snapshot.h"
#include "supervisord/tools/setup/system/http.h"

#define LOGIN_BYTES 1024

/* With roles, the probes' login cannot push, and a node that joins knows no other password. */
static char *sign_push_token(const char *key_path)
{
    CLEANUP(file_free) struct file key = {.bytes = NULL};
    struct err ignored_err;

    if (file_read(key_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &key, &ignored_err) < 0)
        return NULL;
    return issuer_token_sign_once(key.bytes, "regha-setup", "regha/any",
                                  ISSUER_ACTION_PULL | ISSUER_ACTION_PUSH);
}

void setup_probe_image_push(const struct settings *settings,
                            const struct registry_config_info *registry)
{
    if (registry->readonly)
        return;
    CLEANUP(cleanup_free_string)
    char *token = registry->has_roles ? sign_push_token(registry->signing_key_path) : NULL;
    char url[SETUP_HTTP_URL_BYTES], path[PATH_MAX], login[LOGIN_BYTES] = "";

    snprintf(path, sizeof(path), ADMIN_CREDENTIALS_DIR "/" SETTINGS_PROBE_CREDENTIAL_FORMAT,
             settings->registries[0].params.name);
    if (!token && file_read_start(path, login, sizeof(login)) > 0)
        login[strcspn(login, "\r\n")] = '\0';
    const bool exists = setup_http_push_probe_image(
        setup_http_format_url(registry, "127.0.0.1", url), token, login[0] != '\0' ? login : NULL);
    explicit_bzero(login, sizeof(login));
    if (!exists)
        puts("Setup could not push regha/any:latest, the empty image that the health probe reads.\n"
             "Push any small image with that name, or the registry logs an error for each probe.");
}
