/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/user.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <json.h>

#include "base/cleanup.h"
#include "base/net/issuer_names.h"
#include "base/net/url.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/keys/signing_key.h"
#include "supervisord/tools/admin/users/form_check.h"
#include "supervisord/tools/admin/users/login.h"
#include "supervisord/tools/admin/users/rights.h"
#include "supervisord/tools/admin/users/roles.h"

struct user_arguments {
    const char *name;
    struct admin_htpasswd_password password; /* From standard input, or "". */
    bool resets_password;                    /* Generates a password for an existing user too. */
    bool needs_role;                         /* Otherwise a new user is an admin. */
    struct admin_rights rights;
};

/*
 * Adds the user with `user->password`, which is generated if it is "". An existing user keeps its
 * password in that case, unless `user->resets_password`.
 */
static int add_user(struct admin_target *target, struct user_arguments *user, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    struct admin_htpasswd_password *password = &user->password;
    int r = admin_htpasswd_validate_name(user->name, err);

    if (r == 0)
        r = admin_login_load(&login, err);
    if (r < 0)
        return r;
    if (user->rights.is_given && !target->info.has_roles &&
        !htpasswd_is_unlimited(&user->rights.value))
        return err_set(err, EPERM,
                       "this registry has no roles, so every user is an admin; "
                       "`reghactl user enable-roles` turns them on");
    const bool is_new = !admin_htpasswd_has_user(login.htpasswd, user->name);
    if (is_new && user->needs_role && target->info.has_roles && !user->rights.is_given)
        return err_set(err, ADMIN_CALL_EUSAGE,
                       "there is no user %s; to add that user, give --role pull, push or admin",
                       user->name);
    if (password->text[0] == '\0' && (user->resets_password || is_new))
        admin_htpasswd_generate_password(password);
    if (password->text[0] != '\0' || !user->rights.is_given)
        r = admin_login_refuse_probe_user(&login, user->name, err);
    if (r == 0 && password->text[0] != '\0')
        r = admin_htpasswd_set_user(&login.htpasswd, user->name, password, err);
    if (r >= 0 && user->rights.is_given)
        r = admin_htpasswd_set_rights(&login.htpasswd, user->name, &user->rights.value, err);
    return r < 0 ? r : admin_login_store(&login, err);
}

int admin_user_enable_login(struct admin_change *change, const char *name,
                            struct admin_htpasswd_password *ret_password, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    struct user_arguments user = {.name = name};
    int r = admin_target_open(change, NULL, &target, err);

    if (r == 0)
        r = add_user(&target, &user, err);
    *ret_password = user.password;
    return r;
}

static int read_password(struct admin_htpasswd_password *ret_password, struct err *err)
{
    char bytes[2 * HTPASSWD_PASSWORD_BYTES];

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

static bool find_user(const struct admin_target *target, const char *name,
                      struct htpasswd_entry *ret_entry)
{
    const struct admin_file *file =
        target->info.has_roles ? admin_change_get(target->change, target->info.htpasswd_path)
                               : NULL;

    return file && htpasswd_find(file->data, name, ret_entry);
}

static void print_remaining_access(const struct admin_target *target, const char *name)
{
    const struct admin_call *call = target->change->call;
    const int seconds =
        target->info.has_roles
            ? (int)(target->registry->token_lifetime_ns / NS_PER_S) + ISSUER_TOKEN_LEEWAY_S
            : 0;

    if (call->json)
        json_object_object_add(call->json, "remaining_access_seconds",
                               json_object_new_int(seconds));
    if (call->is_partial && seconds > 0)
        fprintf(call->out,
                "%s may keep the previous access until %d s after every node has the change.", name,
                seconds);
    else if (call->is_partial)
        fprintf(call->out, "%s may keep the previous access until every node has the change.",
                name);
    else if (seconds > 0)
        fprintf(call->out, "Tokens that %s already has stay valid for up to %d s.", name, seconds);
    else
        fprintf(call->out, "New requests of %s are refused from now on.", name);
    fputs(" Transfers in progress finish.\n", call->out);
}

static int run_add(struct admin_target *target, const void *argument, struct err *err)
{
    struct user_arguments user = *(const struct user_arguments *)argument;
    const struct admin_call *call = target->change->call;
    const bool was_open = target->info.auth_backend[0] == '\0';
    struct htpasswd_entry entry;
    const bool had_tokens = find_user(target, user.name, &entry);
    int r = add_user(target, &user, err);

    if (r < 0)
        return r;
    admin_rights_warn_of_hosts(&user.rights.value, call->out);
    r = admin_change_commit(target->change, err);
    /* After a timeout the change may still take effect, and the password cannot be shown later. */
    if (user.password.is_generated && !call->is_dry_run && (r == 0 || r == -ETIMEDOUT))
        print_password(call, user.name, user.password.text);
    if (r < 0)
        return r;
    if (user.password.text[0] == '\0' && !user.rights.is_given)
        fprintf(call->out, "The user %s exists. `reghactl user passwd` changes its password.\n",
                user.name);
    if (user.password.text[0] != '\0' && admin_htpasswd_is_weak(user.name, &user.password))
        fprintf(
            call->out,
            "Warning: this password is easy to guess. `reghactl user passwd %s` generates one.\n",
            user.name);
    if (!call->is_dry_run && find_user(target, user.name, &entry)) {
        fprintf(call->out, "Role of %s: ", user.name);
        admin_rights_print(&entry.rights, call->out);
        fputc('\n', call->out);
    }
    if (had_tokens && call->is_changed && !call->is_dry_run)
        print_remaining_access(target, user.name);
    if (was_open && !call->is_dry_run)
        fputs("The registry now requires a login.\n", call->out);
    if (!target->info.uses_tls && call->is_changed)
        fputs("Warning: without TLS, passwords cross the network unencrypted. Run `reghactl setup "
              "--tls`.\n",
              call->out);
    return 0;
}

static int run_passwd(struct admin_target *target, const void *argument, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    const char *name = ((const struct user_arguments *)argument)->name;
    const int r = admin_login_load(&login, err);

    if (r < 0)
        return r;
    if (!admin_login_is_on(&login) || !admin_htpasswd_has_user(login.htpasswd, name))
        return err_set(err, ENOENT, "there is no user %s; `reghactl user add` adds one", name);
    return run_add(target, argument, err);
}

static size_t count_users(const struct admin_login *login)
{
    struct htpasswd_entry entry;
    size_t count = 0;

    for (const char *cursor = login->htpasswd; htpasswd_next(&cursor, &entry);)
        count += !admin_login_is_probe_user(login, entry.name, entry.name_length);
    return count;
}

static int run_remove(struct admin_target *target, const void *argument, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    const char *name = ((const struct user_arguments *)argument)->name;
    FILE *out = target->change->call->out;
    int r = admin_login_load(&login, err);

    if (r == 0)
        r = admin_login_refuse_probe_user(&login, name, err);
    if (r < 0)
        return r;
    if (!admin_login_is_on(&login))
        return err_set(err, EPERM,
                       "the registry requires no login, so anyone can use it; "
                       "`reghactl user add NAME` turns the login on");
    r = admin_htpasswd_remove_user(&login.htpasswd, name, err);
    if (r == 0)
        fprintf(out, "There is no user %s.\n", name);
    if (r <= 0)
        return r;
    r = admin_login_store(&login, err);
    if (r >= 0)
        r = admin_change_commit(target->change, err);
    if (r == 0 && !target->change->call->is_dry_run)
        print_remaining_access(target, name);
    if (r == 0 && count_users(&login) == 0)
        fputs("No user is left. The registry refuses all clients until `reghactl user add NAME`.\n",
              out);
    return r;
}

static const char *describe_hash(const struct htpasswd_entry *entry)
{
    if (htpasswd_is_adopted_apr1(entry))
        return "  (adopted apr1 hash, which is weak: `reghactl user passwd` replaces it)";
    return htpasswd_is_bcrypt(entry) ? "" : "  (cannot log in: the hash is not bcrypt)";
}

static void print_user(const struct admin_login *login, struct htpasswd_entry *entry,
                       struct json_object *users)
{
    const bool has_roles = login->target->info.has_roles;
    const bool is_probe = admin_login_is_probe_user(login, entry->name, entry->name_length);
    const bool is_apr1 = htpasswd_is_adopted_apr1(entry);
    FILE *out = login->target->change->call->out;

    if (has_roles && htpasswd_has_name(entry, HTPASSWD_PROBE_USER))
        entry->rights = (struct htpasswd_rights){HTPASSWD_ROLE_PULL, "", 0};
    if (!users) {
        fprintf(out, "%.*s%s", (int)entry->name_length, entry->name, has_roles ? "  " : "");
        if (has_roles)
            admin_rights_print(&entry->rights, out);
        fprintf(out, "%s%s%s\n", is_probe ? "  (regha's probes)" : "", describe_hash(entry),
                has_roles || (htpasswd_is_unlimited(&entry->rights) && !is_apr1)
                    ? ""
                    : "  (cannot log in while roles are off)");
        return;
    }
    struct json_object *user = json_object_new_object();
    json_object_object_add(user, "name",
                           json_object_new_string_len(entry->name, (int)entry->name_length));
    json_object_object_add(user, "probe", json_object_new_boolean(is_probe));
    json_object_object_add(user, "bcrypt", json_object_new_boolean(htpasswd_is_bcrypt(entry)));
    json_object_object_add(user, "adopted_apr1", json_object_new_boolean(is_apr1));
    admin_rights_add_to_json(&entry->rights, user);
    json_object_array_add(users, user);
}

static bool has_line_of_user(const char *text, const struct htpasswd_entry *user)
{
    struct htpasswd_entry entry;

    while (htpasswd_next(&text, &entry))
        if (entry.name_length == user->name_length &&
            memcmp(entry.name, user->name, user->name_length) == 0)
            return true;
    return false;
}

static int run_list(struct admin_target *target, const void *unused, struct err *err)
{
    CLEANUP(admin_login_free) struct admin_login login = {.target = target};
    const struct admin_call *call = target->change->call;
    const int r = admin_login_load(&login, err);
    struct htpasswd_entry entry;

    (void)unused;
    if (r < 0)
        return r;
    struct json_object *users = call->json ? json_object_new_array() : NULL;
    if (call->json) {
        json_object_object_add(call->json, "login",
                               json_object_new_boolean(admin_login_is_on(&login)));
        json_object_object_add(call->json, "roles",
                               json_object_new_boolean(target->info.has_roles));
        json_object_object_add(call->json, "users", users);
    }
    if (!admin_login_is_on(&login)) {
        fputs("The registry requires no login. `reghactl user add NAME` turns it on.\n", stderr);
        return 0;
    }
    admin_form_check_warn(&target->change->files, target->registry, stderr);
    for (const char *cursor = login.htpasswd; htpasswd_next(&cursor, &entry);) {
        if (has_line_of_user(cursor, &entry))
            fprintf(stderr,
                    "Warning: %s has several lines for %.*s, and only the last one counts.\n",
                    target->info.htpasswd_path, (int)entry.name_length, entry.name);
        else
            print_user(&login, &entry, users);
    }
    return 0;
}

static int run_enable_roles(struct admin_target *target, const void *realm, struct err *err)
{
    const struct admin_call *call = target->change->call;
    const struct registry_config_info *info = &target->info;
    const bool replaces_login = !info->has_roles && info->auth_backend[0] != '\0';
    const int r = admin_roles_set(target, realm, err);

    if (r < 0)
        return r;
    fprintf(call->out,
            info->is_behind_proxy && !info->has_node_proxy
                ? "The proxy must reach TCP port %u, because clients log in at %s\n"
                : "Clients must reach TCP port %u, because they log in at %s\n",
            info->has_node_proxy ? NODE_PROXY_PORT : info->issuer_port, info->token_realm);
    if (replaces_login)
        fputs("Note: " ADMIN_ROLES_INTERRUPTION_TEXT "\n", call->out);
    if (call->json)
        json_object_object_add(call->json, "realm", json_object_new_string(info->token_realm));
    target->change->client_trial_mode = ADMIN_CHECK_TRIAL_WARN;
    return admin_change_commit(target->change, err);
}

int admin_user_rotate_key(struct admin_call *call, struct err *err)
{
    const int r = admin_signing_key_rotate(call, err);

    if (r == 0 && !call->is_changed)
        return err_set(err, EPERM, "no registry has roles, so there is no signing key");
    return r;
}

int admin_user_enable_roles(struct admin_call *call, struct err *err)
{
    const char *port = cli_line_get(call->line, "--port");
    const struct admin_roles_realm realm = {
        .host = cli_line_get(call->line, "--host"),
        .port = port ? url_parse_port(port, strlen(port)) : 0,
        .proxy_url = cli_line_get(call->line, "--proxy"),
        .uses_node_proxy = cli_line_has(call->line, "--node-proxy"),
    };

    if (realm.proxy_url && (realm.uses_node_proxy || realm.host))
        return err_set(err, EINVAL, "%s cannot be combined with --proxy",
                       realm.uses_node_proxy ? "--node-proxy" : "--host");
    if (port && realm.port < IPPORT_RESERVED)
        return err_set(err, EINVAL,
                       "--port must be from 1024 to 65535; for a reverse proxy, use --proxy URL");
    return admin_target_run_selected(call, run_enable_roles, &realm, err);
}

static int change_user(struct admin_call *call, admin_target_handler *handler, struct err *err)
{
    struct user_arguments user = {.name = call->line->arguments[0],
                                  .resets_password = call->is_forced || handler == run_passwd,
                                  .needs_role = true};
    int r = admin_rights_read_options(call->line, &user.rights, err);

    if (r == 0 && cli_line_has(call->line, "--password-stdin"))
        r = read_password(&user.password, err);
    return r < 0 ? r : admin_target_run_selected(call, handler, &user, err);
}

int admin_user_add(struct admin_call *call, struct err *err)
{
    return change_user(call, run_add, err);
}

int admin_user_passwd(struct admin_call *call, struct err *err)
{
    return change_user(call, run_passwd, err);
}

int admin_user_remove(struct admin_call *call, struct err *err)
{
    return change_user(call, run_remove, err);
}

int admin_user_list(struct admin_call *call, struct err *err)
{
    return admin_target_run_selected(call, run_list, NULL, err);
}
