/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/user.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "supervisord/tools/admin/config/disk.h"
#include "supervisord/tools/admin/target.h"

/* A registry's login files. The strings are allocated, or NULL for a file that does not exist. */
struct login {
    struct admin_target *target;
    char *htpasswd, *credential;
    char credential_path[PATH_MAX];
};

static void free_login(struct login *login)
{
    free(login->htpasswd);
    free(login->credential);
}

static bool is_login_on(const struct login *login)
{
    return login->target->info.auth_backend[0] != '\0';
}

static bool is_regular_file(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static int load_login(struct login *login, struct err *err)
{
    const struct admin_target *target = login->target;
    const struct settings_registry *registry = target->registry;
    const char *path = target->info.htpasswd_path;
    char default_path[PATH_MAX];

    if (is_login_on(login) && strcmp(target->info.auth_backend, "htpasswd") != 0)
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
    if (!is_login_on(login))
        path = admin_target_format_path(target, "htpasswd", default_path);
    if (admin_target_copy_file(target, path, &login->htpasswd, err) < 0 ||
        admin_target_copy_file(target, login->credential_path, &login->credential, err) < 0)
        return -ENOMEM;
    const struct admin_file *file = login->htpasswd ? admin_change_get(target->change, path) : NULL;
    if (file && file->length != strlen(file->data))
        return err_set(err, EINVAL, "%s contains NUL bytes: save it as UTF-8, not UTF-16", path);
    if (!login->htpasswd && is_login_on(login) && is_regular_file(path))
        return err_set(
            err, EPERM,
            "%.120s is not part of the cluster's configuration: set its path in config.yml, not "
            "in the environment, and remove it from local_files",
            path);
    return 0;
}

static bool is_probe_user(const struct login *login, const char *name, size_t length)
{
    const char *credential = login->credential ? login->credential : "";

    return strcspn(credential, ":") == length && strncmp(credential, name, length) == 0;
}

static int refuse_probe_user(const struct login *login, const char *name, struct err *err)
{
    if (!is_probe_user(login, name, strlen(name)))
        return 0;
    return err_set(err, EPERM, "regha's probes log in as %.64s; see %.120s", name,
                   login->credential_path);
}

/* Points config.yml to the file. Returns 1 if that changed it. */
static int configure_login(const struct login *login, const char *path, struct err *err)
{
    struct admin_target *target = login->target;
    const struct admin_target_key keys[] = {{.path = "auth.htpasswd.realm", .value = "registry"},
                                            {.path = "auth.htpasswd.path", .value = path},
                                            {.path = NULL}};

    if (strcmp(target->info.htpasswd_path, path) == 0)
        return 0;
    const int r = admin_target_set_keys(target, is_login_on(login) ? keys + 1 : keys, err);
    if (r >= 0 && strcmp(target->info.htpasswd_path, path) != 0)
        return err_set(err, EPERM,
                       "the registry's environment overrides auth in config.yml: move the "
                       "REGISTRY_AUTH variables into that file");
    return r;
}

/*
 * Puts the files into the change and turns the login on. An htpasswd file in a directory that regha
 * may not write is copied next to config.yml. Returns 1 if anything changed.
 */
static int store_login(struct login *login, struct err *err)
{
    struct admin_target *target = login->target;
    const char *current_path = target->info.htpasswd_path;
    char path[PATH_MAX];

    if (admin_disk_is_writable_path(target->settings, current_path))
        snprintf(path, sizeof(path), "%s", current_path);
    else if (admin_change_get(target->change, admin_target_format_path(target, "htpasswd", path)) &&
             is_login_on(login) && login->htpasswd && is_regular_file(current_path))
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
    const int config = configure_login(login, path, err);
    return config < 0 ? config : users || probe || config;
}

/*
 * Adds the user with `password`, which is generated if it is "". An existing user keeps its
 * password in that case, unless `should_reset`.
 */
static int add_user(struct admin_target *target, const char *name,
                    struct admin_htpasswd_password *password, bool should_reset, struct err *err)
{
    CLEANUP(free_login) struct login login = {.target = target};
    int r = admin_htpasswd_validate_name(name, err);

    if (r == 0)
        r = load_login(&login, err);
    if (r == 0)
        r = refuse_probe_user(&login, name, err);
    if (r < 0)
        return r;
    if (password->text[0] == '\0' &&
        (should_reset || !admin_htpasswd_has_user(login.htpasswd, name)))
        admin_htpasswd_generate_password(password);
    if (password->text[0] != '\0')
        r = admin_htpasswd_set_user(&login.htpasswd, name, password, err);
    return r < 0 ? r : store_login(&login, err);
}

int admin_user_enable_login(struct admin_change *change, const char *name,
                            struct admin_htpasswd_password *ret_password, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    const int r = admin_target_open(change, NULL, &target, err);

    *ret_password = (struct admin_htpasswd_password){.is_generated = false};
    return r < 0 ? r : add_user(&target, name, ret_password, false, err);
}

static int read_password(struct admin_htpasswd_password *ret_password, struct err *err)
{
    char bytes[2 * ADMIN_HTPASSWD_PASSWORD_BYTES];

    if (isatty(STDIN_FILENO))
        return err_set(err, EINVAL,
                       "--password-stdin reads a pipe or a file, because a terminal would show the "
                       "password");
    const size_t length = fread(bytes, 1, sizeof(bytes), stdin);
    const int r = ferror(stdin) ? err_set_from_errno(err, "cannot read the password")
                                : admin_htpasswd_parse_password(bytes, length, ret_password, err);
    explicit_bzero(bytes, sizeof(bytes));
    return r;
}

static void print_password(const struct admin_call *call, const char *name, const char *password)
{
    if (call->json)
        json_object_object_add(call->json, "password", json_object_new_string(password));
    else
        fprintf(call->out, "Password of %s (shown only once): %s\n", name, password);
}

struct user_arguments {
    const char *name;
    struct admin_htpasswd_password password; /* From standard input, or "". */
};

static int run_add(struct admin_target *target, const void *argument, struct err *err)
{
    const struct user_arguments *arguments = argument;
    const char *name = arguments->name;
    struct admin_htpasswd_password password = arguments->password;
    const struct admin_call *call = target->change->call;
    const bool was_open = target->info.auth_backend[0] == '\0';
    int r = add_user(target, name, &password, call->is_forced, err);

    if (r < 0)
        return r;
    r = admin_change_commit(target->change, err);
    /* After a timeout the change may still take effect, and the password cannot be shown later. */
    if (password.is_generated && !call->is_dry_run && (r == 0 || r == -ETIMEDOUT))
        print_password(call, name, password.text);
    if (r < 0)
        return r;
    if (password.text[0] == '\0')
        fprintf(call->out,
                "The user %s exists. To change its password, add --force or "
                "--password-stdin.\n",
                name);
    if (was_open && !call->is_dry_run)
        fputs("The registry now requires a login.\n", call->out);
    if (!target->info.uses_tls && call->is_changed)
        fputs("Warning: without TLS, passwords cross the network unencrypted. Run `reghactl setup "
              "--tls`.\n",
              call->out);
    return 0;
}

static size_t count_users(const struct login *login)
{
    struct admin_htpasswd_entry entry;
    size_t count = 0;

    for (const char *cursor = login->htpasswd; admin_htpasswd_next(&cursor, &entry);)
        count += !is_probe_user(login, entry.name, entry.name_length);
    return count;
}

static int run_remove(struct admin_target *target, const void *argument, struct err *err)
{
    CLEANUP(free_login) struct login login = {.target = target};
    const char *name = ((const struct user_arguments *)argument)->name;
    FILE *out = target->change->call->out;
    int r = load_login(&login, err);

    if (r == 0)
        r = refuse_probe_user(&login, name, err);
    if (r < 0)
        return r;
    if (!is_login_on(&login))
        return err_set(err, EPERM,
                       "the registry requires no login, so anyone can use it; "
                       "`reghactl user add NAME` turns the login on");
    r = admin_htpasswd_remove_user(&login.htpasswd, name, err);
    if (r == 0)
        fprintf(out, "There is no user %s.\n", name);
    if (r <= 0)
        return r;
    r = store_login(&login, err);
    if (r >= 0)
        r = admin_change_commit(target->change, err);
    if (r == 0 && count_users(&login) == 0)
        fputs("No user is left. The registry refuses all clients until `reghactl user add NAME`.\n",
              out);
    return r;
}

static void print_user(const struct login *login, const struct admin_htpasswd_entry *entry,
                       struct json_object *users)
{
    const bool is_probe = is_probe_user(login, entry->name, entry->name_length);
    const bool is_bcrypt = admin_htpasswd_is_bcrypt(entry);

    if (!users) {
        fprintf(login->target->change->call->out, "%.*s%s%s\n", (int)entry->name_length,
                entry->name, is_probe ? "  (regha's probes)" : "",
                is_bcrypt ? "" : "  (cannot log in: the hash is not bcrypt)");
        return;
    }
    struct json_object *user = json_object_new_object();
    json_object_object_add(user, "name",
                           json_object_new_string_len(entry->name, (int)entry->name_length));
    json_object_object_add(user, "probe", json_object_new_boolean(is_probe));
    json_object_object_add(user, "bcrypt", json_object_new_boolean(is_bcrypt));
    json_object_array_add(users, user);
}

static int run_list(struct admin_target *target, const void *unused, struct err *err)
{
    CLEANUP(free_login) struct login login = {.target = target};
    const struct admin_call *call = target->change->call;
    const int r = load_login(&login, err);
    struct admin_htpasswd_entry entry;

    (void)unused;
    if (r < 0)
        return r;
    struct json_object *users = call->json ? json_object_new_array() : NULL;
    if (call->json) {
        json_object_object_add(call->json, "login", json_object_new_boolean(is_login_on(&login)));
        json_object_object_add(call->json, "users", users);
    }
    if (!is_login_on(&login)) {
        fputs("The registry requires no login. `reghactl user add NAME` turns it on.\n", stderr);
        return 0;
    }
    for (const char *cursor = login.htpasswd; admin_htpasswd_next(&cursor, &entry);)
        print_user(&login, &entry, users);
    return 0;
}

int admin_user_run(struct admin_call *call, int argc, char **argv, struct err *err)
{
    const char *registry = admin_target_take_option(&argc, argv);
    const bool reads_password = admin_target_take_flag(&argc, argv, "--password-stdin");
    struct user_arguments arguments = {.name = argc == 2 && argv[1][0] != '-' ? argv[1] : NULL};
    admin_target_handler *handler = NULL;

    if (arguments.name && strcmp(argv[0], "add") == 0)
        handler = run_add;
    else if (arguments.name && strcmp(argv[0], "remove") == 0)
        handler = run_remove;
    else if (argc == 1 && strcmp(argv[0], "list") == 0)
        handler = run_list;
    if (!handler || (reads_password && handler != run_add))
        return ADMIN_CALL_USAGE_ERROR;
    const int r = reads_password ? read_password(&arguments.password, err) : 0;
    return r < 0 ? r : admin_target_run(call, registry, handler, &arguments, err);
}
