/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/users.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/users/roles.h"
#include "supervisord/tools/setup/system/terminal/prompt.h"

size_t setup_adopt_users_count_kept(const struct admin_import_users *users)
{
    size_t count = 0;

    for (size_t i = 0; i < users->count; i++) {
        const struct admin_import_user *user = &users->items[i];

        count += user->kind == ADMIN_IMPORT_BCRYPT ||
                 (user->kind == ADMIN_IMPORT_APR1 && user->is_confirmed);
    }
    return count;
}

/* Leaves the path empty for an open registry. A proxy that adopt cannot see may have had a login. */
static int prompt_for_users(const struct setup_source *source, const struct setup_options *options,
                            char ret_path[PATH_MAX], struct err *err)
{
    if (options->adopt.allows_open_access)
        return 0;
    if (setup_prompt_is_interactive(options)) {
        puts("Adopt has found no login. If a proxy checks passwords, the cluster needs its file.");
        const int r =
            setup_prompt_text("Users file (htpasswd; empty for none)", ret_path, PATH_MAX, err);
        if (r < 0 || ret_path[0] != '\0')
            return r;
        if (setup_prompt_confirm("Let anyone who reaches a node or the VIP pull and push?", false))
            return 0;
    }
    return err_set(
        err, EPERM,
        "%s has no login of its own; name its proxy's htpasswd file with --users, or choose open access with --open",
        source->description);
}

static int read_users(struct setup_adopt_users *users, enum admin_import_server server,
                      struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    int r = file_read(users->path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, err);

    if (r < 0)
        return err_set(err, -r, "the users file %s %s", users->path, err->text);
    digest_compute(file.bytes, file.length_bytes, users->digest);
    r = admin_import_parse_users(file.bytes, file.length_bytes, server, &users->list, err);
    return r < 0 ? err_set(err, -r, "%s: %s", users->path, err->text) : 0;
}

/* Prints `heading` and the users of this kind. Returns false if there is none. */
static bool list_users(const struct admin_import_users *users, enum admin_import_kind kind,
                       const char *heading)
{
    bool has_user = false;

    for (size_t i = 0; i < users->count; i++) {
        const struct admin_import_user *user = &users->items[i];

        if (user->kind != kind)
            continue;
        if (!has_user)
            printf("\n%s\n", heading);
        has_user = true;
        printf("  %s%s%s\n", user->name, user->reason ? ": " : "",
               user->reason ? user->reason : "");
    }
    return has_user;
}

static int confirm_unsupported_users(const struct setup_options *options,
                                     const struct setup_adopt_users *users,
                                     enum admin_import_server server, struct err *err)
{
    if (!list_users(&users->list, ADMIN_IMPORT_UNSUPPORTED,
                    "These users cannot keep their passwords:"))
        return 0;
    /* Distribution has not admitted them either. */
    if (server == ADMIN_IMPORT_SERVER_DISTRIBUTION ||
        setup_prompt_confirm_if_interactive(options, "Continue without them?", false))
        return 0;
    return err_set(
        err, ENOTSUP,
        "give the listed users new passwords with `htpasswd -B`, or name a file without them with --users");
}

static int confirm_apr1_users(const struct setup_options *options, struct setup_adopt_users *users,
                              struct err *err)
{
    if (!list_users(&users->list, ADMIN_IMPORT_APR1,
                    "These users have apr1 (MD5) hashes, which are faster to crack than bcrypt:"))
        return 0;
    printf(
        "The cluster accepts apr1 only with roles, for which clients must also reach TCP port %d.\n",
        ADMIN_ROLES_DEFAULT_PORT);
    users->uses_roles = options->adopt.keeps_apr1 ||
                        setup_prompt_confirm_if_interactive(options, "Keep their passwords?", true);
    if (!users->uses_roles &&
        !setup_prompt_confirm_if_interactive(options, "Continue without them?", false))
        return err_set(
            err, EPERM,
            "keep the listed users' passwords with --keep-apr1, or give them new ones with `htpasswd -B`");
    for (size_t i = 0; i < users->list.count; i++)
        users->list.items[i].is_confirmed = users->uses_roles;
    return 0;
}

static int select_users(const struct setup_options *options, struct setup_adopt_users *users,
                        enum admin_import_server server, struct err *err)
{
    int r = read_users(users, server, err);

    if (r == 0)
        r = confirm_unsupported_users(options, users, server, err);
    if (r == 0)
        r = confirm_apr1_users(options, users, err);
    if (r == 0 && setup_adopt_users_count_kept(&users->list) == 0)
        return err_set(err, EINVAL, "no user of %s could log in to the cluster", users->path);
    return r;
}

int setup_adopt_users_complete(const struct setup_source *source,
                               const struct setup_options *options, struct setup_adopt_users *users,
                               struct err *err)
{
    const char *path = options->adopt.users_path ? options->adopt.users_path : source->users_path;
    const bool has_htpasswd = strcmp(source->config.info.auth_backend, "htpasswd") == 0;

    users->has_token_server = strcmp(source->config.info.auth_backend, "token") == 0;
    if (options->adopt.allows_open_access && (path || has_htpasswd || users->has_token_server))
        return err_set(err, EPERM,
                       "the registry has a login, so it must not become open; omit --open");
    if (users->has_token_server)
        return path
                   ? err_set(err, EINVAL, "the registry's token server has the users; omit --users")
                   : 0;
    if (!path && has_htpasswd)
        return err_set(err, EINVAL,
                       "the path of the registry's users is unusable; name the file with --users");
    if (path && strbuf_format_exact(users->path, PATH_MAX, "%s", path) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", path);
    const int r = path ? 0 : prompt_for_users(source, options, users->path, err);
    if (r < 0 || users->path[0] == '\0')
        return r;
    return select_users(options, users,
                        has_htpasswd ? ADMIN_IMPORT_SERVER_DISTRIBUTION : ADMIN_IMPORT_SERVER_NGINX,
                        err);
}
