/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/import.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "base/text/htpasswd_fault.h"
#include "supervisord/tools/admin/users/htpasswd.h"
#include "supervisord/tools/admin/users/login.h"

/* The name and the hash of a line, as the other server reads them. */
struct fields {
    const char *name, *hash;
    size_t name_length, hash_length;
};

/* Roles mean nothing to another server, and nginx does not ignore white space. */
static struct fields split_line(const struct htpasswd_entry *entry, enum admin_import_server server)
{
    const char *colon = entry->name + entry->name_length, *hash = colon + 1;

    if (server == ADMIN_IMPORT_SERVER_NGINX)
        return (struct fields){entry->line, hash, (size_t)(colon - entry->line),
                               strcspn(hash, ":\r\n")};
    const size_t hash_length = (size_t)(entry->hash + entry->hash_length - hash);
    return (struct fields){entry->name, hash, entry->name_length,
                           MIN(hash_length, HTPASSWD_HASH_LENGTH)};
}

static bool is_complete_bcrypt(const struct fields *fields)
{
    const char *hash = fields->hash;

    if (fields->hash_length != HTPASSWD_HASH_LENGTH || !string_has_prefix(hash, "$2") ||
        !strchr("aby", hash[2]) || hash[3] != '$' || !ascii_is_digit(hash[4]) ||
        !ascii_is_digit(hash[5]) || hash[6] != '$')
        return false;
    for (size_t i = strlen("$2y$05$"); i < HTPASSWD_HASH_LENGTH; i++)
        if (!ascii_is_alnum_or(hash[i], "./"))
            return false;
    return true;
}

static const char *explain_hash(const struct fields *fields)
{
    static const struct {
        const char *prefix, *reason;
    } schemes[] = {
        {"$2", "the bcrypt hash is damaged or of an unknown version"},
        {HTPASSWD_APR1_PREFIX, "the apr1 hash is damaged"},
        {"{SHA}", "the hash is SHA-1"},
        {"{SSHA}", "the hash is SHA-1"},
        {"{PLAIN}", "the password is plain text"},
        {"$", "the hash is neither bcrypt nor apr1"},
    };

    for (size_t i = 0; i < ARRAY_SIZE(schemes); i++)
        if (string_has_prefix(fields->hash, schemes[i].prefix))
            return schemes[i].reason;
    return "the password is plain text, a DES hash or disabled";
}

/* Returns NULL if the user can be imported. */
static const char *find_reason(const struct fields *fields, const char *name,
                               enum admin_import_server server)
{
    struct err ignored_err;

    if (strcmp(name, HTPASSWD_PROBE_USER) == 0)
        return "the name is reserved for regha's probes";
    if (string_bom_bytes(name) > 0)
        return "the line begins with a byte order mark, so the old server refused this user too";
    if (strlen(name) != fields->name_length || memcmp(name, fields->name, strlen(name)) != 0 ||
        admin_htpasswd_validate_name(name, &ignored_err) < 0)
        return "the name is empty or too long, or has a space or a control character";
    if (htpasswd_is_apr1(fields->hash, fields->hash_length))
        return server == ADMIN_IMPORT_SERVER_NGINX
                   ? NULL
                   : "the hash is apr1, which the old registry has rejected too";
    return is_complete_bcrypt(fields) ? NULL : explain_hash(fields);
}

static struct admin_import_user read_user(const struct htpasswd_entry *entry,
                                          enum admin_import_server server)
{
    const struct fields fields = split_line(entry, server);
    struct admin_import_user user = {.kind = ADMIN_IMPORT_UNSUPPORTED};

    for (size_t i = 0; i < MIN(fields.name_length, HTPASSWD_NAME_LENGTH_MAX); i++)
        user.name[i] = (char)(ascii_is_control(fields.name[i]) ? '?' : fields.name[i]);
    user.reason = find_reason(&fields, user.name, server);
    if (!user.reason) {
        user.kind = is_complete_bcrypt(&fields) ? ADMIN_IMPORT_BCRYPT : ADMIN_IMPORT_APR1;
        memcpy(user.hash, fields.hash, fields.hash_length);
    }
    return user;
}

static int add_user(struct admin_import_users *users, const struct admin_import_user *user,
                    enum admin_import_server server, struct err *err)
{
    for (size_t i = 0; i < users->count; i++) {
        if (strcmp(users->items[i].name, user->name) != 0)
            continue;
        if (server == ADMIN_IMPORT_SERVER_DISTRIBUTION)
            users->items[i] = *user;
        return 0;
    }
    if (users->count == ADMIN_IMPORT_USERS_MAX)
        return err_set(err, E2BIG, "the file has more than %d users", ADMIN_IMPORT_USERS_MAX);
    struct admin_import_user *items = reallocarray(users->items, users->count + 1, sizeof(*items));
    if (!items)
        return err_set(err, ENOMEM, "out of memory");
    users->items = items;
    users->items[users->count++] = *user;
    return 0;
}

int admin_import_parse_users(const char *bytes, size_t length, enum admin_import_server server,
                             struct admin_import_users *ret_users, struct err *err)
{
    struct htpasswd_entry entry;
    int r = 0;

    *ret_users = (struct admin_import_users){.count = 0};
    if (length > ADMIN_SNAPSHOT_FILE_BYTES_MAX)
        return err_set(err, EFBIG, "the file is larger than %d bytes",
                       ADMIN_SNAPSHOT_FILE_BYTES_MAX);
    if (memchr(bytes, '\0', length))
        return err_set(err, EINVAL, "the file contains NUL bytes, so it is no htpasswd file");
    CLEANUP(cleanup_free_string) char *text = strndup(bytes, length);
    if (!text)
        return err_set(err, ENOMEM, "out of memory");
    /* Importing the later lines would admit users whom the old server has refused. */
    if (htpasswd_fault_has_bare_carriage_return(text, length))
        return err_set(err, EINVAL,
                       "a line ends with a bare carriage return, which hides the next users from "
                       "nginx and the registry; convert the line ends to LF");
    for (const char *cursor = text; r == 0 && htpasswd_next(&cursor, &entry);) {
        const struct admin_import_user user = read_user(&entry, server);

        r = add_user(ret_users, &user, server, err);
    }
    return r;
}

void admin_import_free_users(struct admin_import_users *users)
{
    free(users->items);
    *users = (struct admin_import_users){.count = 0};
}

static int stage_user(struct admin_login *login, const struct admin_import_user *user,
                      struct err *err)
{
    const bool is_apr1 = user->kind == ADMIN_IMPORT_APR1;
    char hash[sizeof(HTPASSWD_ADOPTED_MARK) + HTPASSWD_HASH_LENGTH];

    if (user->kind == ADMIN_IMPORT_UNSUPPORTED || (is_apr1 && !user->is_confirmed))
        return 0;
    int r = admin_htpasswd_validate_name(user->name, err);
    if (r == 0)
        r = admin_login_refuse_probe_user(login, user->name, err);
    if (r < 0)
        return r;
    snprintf(hash, sizeof(hash), "%s%s", is_apr1 ? HTPASSWD_ADOPTED_MARK : "", user->hash);
    return admin_htpasswd_set_hash(&login->htpasswd, user->name, hash, err);
}

int admin_import_stage_users(struct admin_change *change, const char *registry,
                             const struct admin_import_users *users, struct err *err)
{
    CLEANUP(admin_target_close) struct admin_target target = {.change = NULL};
    CLEANUP(admin_login_free) struct admin_login login = {.target = &target};
    int r = admin_target_open(change, registry, &target, err);

    if (r == 0)
        r = admin_login_load(&login, err);
    for (size_t i = 0; r >= 0 && i < users->count; i++)
        r = stage_user(&login, &users->items[i], err);
    return r < 0 ? r : admin_login_store(&login, err);
}
