/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/users/htpasswd.h"

#include <crypt.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/strbuf.h"
#include "base/text/ascii.h"

/*
 * The registry computes the hash for every request, and each step of the cost doubles that time: 1
 * ms at cost 4. A generated password has 143 bits and needs no slow hash.
 */
#define GENERATED_PASSWORD_COST   4
#define CHOSEN_PASSWORD_COST      8
#define GENERATED_PASSWORD_LENGTH 24

#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

#define STRONG_PASSWORD_LENGTH         10
#define STRONG_PASSWORD_DISTINCT_BYTES 5

bool admin_htpasswd_has_user(const char *text, const char *name)
{
    struct htpasswd_entry entry;

    return htpasswd_find(text, name, &entry);
}

int admin_htpasswd_validate_name(const char *name, struct err *err)
{
    if (name[0] == '\0' || name[0] == '#' || strlen(name) > HTPASSWD_NAME_LENGTH_MAX)
        return err_set(err, EINVAL, "a user name must have 1 to %d bytes and not start with #",
                       HTPASSWD_NAME_LENGTH_MAX);
    for (const char *p = name; *p; p++)
        if (*p == ':' || *p == ' ' || ascii_is_control(*p))
            return err_set(err, EINVAL,
                           "a user name cannot contain a colon, a space or a control character");
    if (strcmp(name, HTPASSWD_PROBE_USER) == 0)
        return err_set(err, EINVAL, "the user %s is reserved for regha's probes", name);
    return 0;
}

void admin_htpasswd_generate_password(struct admin_htpasswd_password *ret_password)
{
    *ret_password = (struct admin_htpasswd_password){.is_generated = true};
    for (size_t i = 0; i < GENERATED_PASSWORD_LENGTH; i++)
        ret_password->text[i] = ALPHANUMERIC[randombytes_uniform(sizeof(ALPHANUMERIC) - 1)];
}

int admin_htpasswd_parse_password(const char *bytes, size_t length,
                                  struct admin_htpasswd_password *ret_password, struct err *err)
{
    const size_t bom_bytes = length >= 3 ? string_bom_bytes(bytes) : 0;

    bytes += bom_bytes;
    length -= bom_bytes;
    length = ascii_trim_blank_lines(bytes, length);
    if (length == 0)
        return err_set(err, EINVAL, "the password is empty");
    if (length >= sizeof(ret_password->text))
        return err_set(err, EINVAL, "the password is longer than the %zu bytes that bcrypt checks",
                       sizeof(ret_password->text) - 1);
    for (size_t i = 0; i < length; i++)
        if (ascii_is_control(bytes[i]))
            return err_set(err, EINVAL, "the password must be one line without control characters");
    *ret_password = (struct admin_htpasswd_password){.is_generated = false};
    memcpy(ret_password->text, bytes, length);
    return 0;
}

/* `setting` is a salt or a complete hash. */
static bool compute_hash(const char *password, const char *setting,
                         char hash[HTPASSWD_HASH_LENGTH + 1])
{
    struct crypt_data data = {.initialized = 0};
    const char *result = crypt_rn(password, setting, &data, sizeof(data));
    const bool is_valid = result && strlen(result) == HTPASSWD_HASH_LENGTH;

    if (is_valid)
        memcpy(hash, result, HTPASSWD_HASH_LENGTH + 1);
    explicit_bzero(&data, sizeof(data));
    return is_valid;
}

static bool has_password(const char *text, const char *name, const char *password)
{
    char stored[HTPASSWD_HASH_LENGTH + 1] = "", computed[HTPASSWD_HASH_LENGTH + 1];
    struct htpasswd_entry entry;

    if (!htpasswd_find(text, name, &entry) || !htpasswd_is_bcrypt(&entry))
        return false;
    memcpy(stored, entry.hash, HTPASSWD_HASH_LENGTH);
    return compute_hash(password, stored, computed) && strcmp(stored, computed) == 0;
}

/* Removes all lines of the user, and appends a new one unless `user` is NULL. */
static int replace_lines(char **text, const char *name, const struct htpasswd_entry *user,
                         struct err *err)
{
    const char *cursor = *text ? *text : "", *copied_until = cursor;
    const size_t size = strlen(cursor) + strlen(name) +
                        (user ? user->hash_length + user->rights.patterns_length : 0) +
                        sizeof("\n:admin::\n");
    struct htpasswd_entry entry;
    char *edited = malloc(size);

    if (!edited)
        return err_set(err, ENOMEM, "out of memory");
    struct strbuf buffer = strbuf_from_buffer(edited, size);
    while (htpasswd_next(&cursor, &entry)) {
        if (htpasswd_has_name(&entry, name)) {
            strbuf_add_bytes(&buffer, copied_until, (size_t)(entry.line - copied_until));
            copied_until = cursor;
        }
    }
    strbuf_add(&buffer, copied_until);
    if (user) {
        const struct htpasswd_rights *rights = &user->rights;

        strbuf_format(&buffer,
                      "%s%s:", buffer.length > 0 && edited[buffer.length - 1] != '\n' ? "\n" : "",
                      name);
        if (!htpasswd_is_unlimited(rights))
            strbuf_format(&buffer, "%s:%.*s:", htpasswd_get_role_name(rights->role),
                          (int)rights->patterns_length, rights->patterns);
        strbuf_format(&buffer, "%.*s\n", (int)user->hash_length, user->hash);
    }
    free(*text);
    *text = edited;
    return 1;
}

int admin_htpasswd_set_hash(char **text, const char *name, const char *hash, struct err *err)
{
    struct htpasswd_entry user = {.rights.role = HTPASSWD_ROLE_ADMIN};

    if (htpasswd_find(*text, name, &user) && user.hash_length == strlen(hash) &&
        memcmp(user.hash, hash, user.hash_length) == 0)
        return 0;
    user.hash = hash;
    user.hash_length = strlen(hash);
    return replace_lines(text, name, &user, err);
}

int admin_htpasswd_set_user(char **text, const char *name,
                            const struct admin_htpasswd_password *password, struct err *err)
{
    const unsigned long cost =
        password->is_generated ? GENERATED_PASSWORD_COST : CHOSEN_PASSWORD_COST;
    char salt[CRYPT_GENSALT_OUTPUT_SIZE], hash[HTPASSWD_HASH_LENGTH + 1];

    if (has_password(*text, name, password->text))
        return 0;
    if (!crypt_gensalt_rn("$2y$", cost, NULL, 0, salt, sizeof(salt)) ||
        !compute_hash(password->text, salt, hash))
        return err_set_from_errno(err, "cannot compute a bcrypt hash");
    return admin_htpasswd_set_hash(text, name, hash, err);
}

int admin_htpasswd_set_rights(char **text, const char *name, const struct htpasswd_rights *rights,
                              struct err *err)
{
    struct htpasswd_entry user;

    if (!htpasswd_find(*text, name, &user))
        return err_set(err, ENOENT, "there is no user %s", name);
    if (user.rights.role == rights->role &&
        user.rights.patterns_length == rights->patterns_length &&
        memcmp(user.rights.patterns, rights->patterns, rights->patterns_length) == 0)
        return 0;
    user.rights = *rights;
    user.hash_length = strcspn(user.hash, ":\r\n"); /* A comment field would be read as the hash. */
    return replace_lines(text, name, &user, err);
}

int admin_htpasswd_validate_pattern(const char *pattern, struct err *err)
{
    if (htpasswd_is_valid_pattern(pattern))
        return 0;
    return err_set(err, EINVAL,
                   "\"%s\" is not a repository such as team/app or a pattern such as 'team/*'; "
                   "omit the host and the tag, and repeat --repository for several",
                   pattern);
}

bool admin_htpasswd_is_weak(const char *name, const struct admin_htpasswd_password *password)
{
    const char *text = password->text;
    size_t distinct_count = 0;

    for (const char *p = text; *p != '\0'; p++)
        distinct_count += strchr(text, *p) == p;
    return strlen(text) < STRONG_PASSWORD_LENGTH ||
           distinct_count < STRONG_PASSWORD_DISTINCT_BYTES ||
           strspn(text, "0123456789") == strlen(text) || strcasecmp(text, name) == 0;
}

int admin_htpasswd_remove_user(char **text, const char *name, struct err *err)
{
    return admin_htpasswd_has_user(*text, name) ? replace_lines(text, name, NULL, err) : 0;
}

static int generate_credential(char **ret_credential, struct err *err)
{
    struct admin_htpasswd_password password;
    char *credential;

    admin_htpasswd_generate_password(&password);
    if (asprintf(&credential, HTPASSWD_PROBE_USER ":%s\n", password.text) < 0)
        return err_set(err, ENOMEM, "out of memory");
    *ret_credential = credential;
    return 0;
}

int admin_htpasswd_set_probe_user(char **text, char **credential, struct err *err)
{
    struct admin_htpasswd_password password;
    char name[HTPASSWD_NAME_LENGTH_MAX + 1];

    if (!*credential && generate_credential(credential, err) < 0)
        return -ENOMEM;
    const char *colon = strchr(*credential, ':');
    if (!colon || colon == *credential ||
        strbuf_format_exact(name, sizeof(name), "%.*s", (int)(colon - *credential), *credential) <
            0)
        return err_set(err, EINVAL, "the probes' credential is not of the form user:password");
    const bool is_own_user = strcmp(name, HTPASSWD_PROBE_USER) == 0;
    if (!is_own_user && admin_htpasswd_has_user(*text, name))
        return 0;
    if (admin_htpasswd_parse_password(colon + 1, strlen(colon + 1), &password, err) < 0)
        return err_set(err, EINVAL, "the probes' password must be one line of 1 to %zu bytes",
                       sizeof(password.text) - 1);
    password.is_generated = is_own_user;
    return admin_htpasswd_set_user(text, name, &password, err);
}
