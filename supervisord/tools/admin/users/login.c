/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/login.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/users/htpasswd.h"

void admin_login_free(struct admin_login *login)
{
    free(login->htpasswd);
    free(login->credential);
}

bool admin_login_is_on(const struct admin_login *login)
{
    return login->target->info.auth_backend[0] != '\0';
}

bool admin_login_is_probe_user(const struct admin_login *login, const char *name, size_t length)
{
    const char *credential = login->credential ? login->credential : "";

    return strcspn(credential, ":") == length && strncmp(credential, name, length) == 0;
}

int admin_login_refuse_probe_user(const struct admin_login *login, const char *name,
                                  struct err *err)
{
    if (!admin_login_is_probe_user(login, name, strlen(name)))
        return 0;
    return err_set(err, EPERM, "regha's probes log in as %s; see %s", name, login->credential_path);
}

static bool is_regular_file(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

int admin_login_load(struct admin_login *login, struct err *err)
{
    const struct admin_target *target = login->target;
    const struct settings_registry *registry = target->registry;
    const char *path = target->info.htpasswd_path;
    char default_path[PATH_MAX];

    if (admin_login_is_on(login) && strcmp(target->info.auth_backend, "htpasswd") != 0 &&
        !target->info.has_roles)
        return err_set(err, EPERM,
                       "registry %s uses %s authentication, not htpasswd: manage its users on that "
                       "server",
                       registry->params.name, target->info.auth_backend);
    if (registry->credential_name[0] != '\0')
        snprintf(login->credential_path, PATH_MAX, ADMIN_CREDENTIALS_DIR "/%s",
                 registry->credential_name);
    else
        snprintf(login->credential_path, PATH_MAX,
                 ADMIN_CREDENTIALS_DIR "/" SETTINGS_PROBE_CREDENTIAL_FORMAT, registry->params.name);
    if (!admin_login_is_on(login))
        path = admin_target_format_path(target, "htpasswd", default_path);
    if (admin_target_copy_file(target, path, &login->htpasswd, err) < 0 ||
        admin_target_copy_file(target, login->credential_path, &login->credential, err) < 0)
        return -ENOMEM;
    const struct admin_file *file = login->htpasswd ? admin_change_get(target->change, path) : NULL;
    if (file && file->length != strlen(file->data))
        return err_set(err, EINVAL, "%s contains NUL bytes: save it as UTF-8, not UTF-16", path);
    if (!login->htpasswd && admin_login_is_on(login) && is_regular_file(path))
        return err_set(
            err, EPERM,
            "%.120s is not part of the cluster's configuration: set its path in config.yml, not "
            "in the environment, and remove it from local_files",
            path);
    return 0;
}

/* Points config.yml to the file. Returns 1 if that changed it. */
static int configure_login(const struct admin_login *login, const char *path, struct err *err)
{
    struct admin_target *target = login->target;
    const char *key = target->info.has_roles ? "auth.token.htpasswd" : "auth.htpasswd.path";
    const struct admin_target_key keys[] = {{.path = "auth.htpasswd.realm", .value = "registry"},
                                            {.path = key, .value = path},
                                            {.path = NULL}};

    if (strcmp(target->info.htpasswd_path, path) == 0)
        return 0;
    const int r = admin_target_set_keys(target, admin_login_is_on(login) ? keys + 1 : keys, err);
    if (r >= 0 && strcmp(target->info.htpasswd_path, path) != 0)
        return err_set(err, EPERM,
                       "the registry's environment overrides auth in config.yml: move the "
                       "REGISTRY_AUTH variables into that file");
    return r;
}

int admin_login_store(struct admin_login *login, struct err *err)
{
    struct admin_target *target = login->target;
    const char *current_path = target->info.htpasswd_path;
    char path[PATH_MAX];

    if (admin_disk_is_writable_path(target->settings, current_path))
        snprintf(path, sizeof(path), "%s", current_path);
    else if (admin_change_get(target->change, admin_target_format_path(target, "htpasswd", path)) &&
             admin_login_is_on(login) && login->htpasswd && is_regular_file(current_path))
        return err_set(err, EEXIST, "cannot copy %.100s to %.100s, which exists", current_path,
                       path);
    if (admin_htpasswd_set_probe_user(&login->htpasswd, &login->credential, err) < 0)
        return -EINVAL;
    const int users =
        admin_target_put_file(target, path, login->htpasswd, ADMIN_ACCESS_REGISTRY, err);
    if (users < 0)
        return users;
    const int probe = admin_target_put_file(target, login->credential_path, login->credential,
                                            ADMIN_ACCESS_ROOT, err);
    if (probe < 0)
        return probe;
    const bool was_open = target->info.is_open;
    const int config = configure_login(login, path, err);
    /* Without `require_login = false`, no edit can remove the new login by accident. */
    if (config > 0 && was_open && !target->registry->requires_login)
        return admin_target_set_conf(target, "require_login", NULL, err) < 0 ? -EINVAL : 1;
    return config < 0 ? config : users || probe || config;
}

static int replace_probe_password(struct admin_target *target, const void *unused, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};

    (void)unused;
    if (target->info.htpasswd_path[0] == '\0')
        return 0;
    const int r = admin_login_load(&login, err);
    if (r < 0 || !login.credential || !string_has_prefix(login.credential, HTPASSWD_PROBE_USER ":"))
        return r;
    free(login.credential);
    login.credential = NULL;
    return admin_login_store(&login, err);
}

int admin_login_replace_probe_password(struct admin_change *change, struct err *err)
{
    return admin_target_for_each(change, replace_probe_password, NULL, err);
}
