/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/keys/signing_key.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "supervisord/issuer/token.h"
#include "supervisord/tools/admin/tls/ca.h"

#define KEY_START         "-----BEGIN PRIVATE KEY-----"
#define CERTIFICATE_START "-----BEGIN CERTIFICATE-----"

static const char *get_text(const struct admin_target *target, const char *path)
{
    const struct admin_file *file = admin_change_get(target->change, path);

    return file ? file->data : "";
}

/* Returns the second pair of a key file, or its end. */
static const char *find_next_pair(const char *keys)
{
    const char *first = strstr(keys, KEY_START),
               *next = first ? strstr(first + 1, KEY_START) : NULL;

    return next ? next : keys + strlen(keys);
}

static int put(const struct admin_target *target, const char *path, const char *text,
               struct err *err)
{
    return text ? admin_target_put_file(target, path, text, ADMIN_ACCESS_REGISTRY, err)
                : err_set(err, ENOMEM, "out of memory");
}

/* Appends a new pair to the first pair of `keys`, and its certificate to `certificates`. */
static int add_pair(const struct admin_target *target, const char *keys, const char *certificates,
                    struct err *err)
{
    CLEANUP(admin_pem_free_pair) struct admin_pem_pair pair = {NULL, NULL};
    CLEANUP(cleanup_free_string) char *new_keys = NULL;
    CLEANUP(cleanup_free_string) char *new_certificates = NULL;
    int r = admin_ca_create_token_signer(&pair, err);

    if (r < 0)
        return r;
    if (asprintf(&new_keys, "%.*s%s%s", (int)(find_next_pair(keys) - keys), keys, pair.key,
                 pair.certificate) < 0)
        new_keys = NULL;
    if (asprintf(&new_certificates, "%s%s", pair.certificate, certificates) < 0)
        new_certificates = NULL;
    r = put(target, target->info.signing_key_path, new_keys, err);
    return r < 0 ? r : put(target, target->info.signing_certificates_path, new_certificates, err);
}

int admin_signing_key_create(const struct admin_target *target, struct err *err)
{
    return add_pair(target, "", "", err);
}

static int run_phase(struct admin_target *target, const void *argument, struct err *err)
{
    const enum admin_signing_key_phase phase = *(const enum admin_signing_key_phase *)argument;
    const struct registry_config_info *info = &target->info;
    CLEANUP(issuer_token_free_signer) struct issuer_signer signer = {.key = NULL};

    if (!info->has_roles)
        return 0;
    const char *keys = get_text(target, info->signing_key_path), *next = find_next_pair(keys);
    const bool is_usable = issuer_token_load_signer(keys, &signer, err) == 0;
    if (phase == ADMIN_SIGNING_KEY_ADD)
        return add_pair(target, is_usable ? keys : "",
                        get_text(target, info->signing_certificates_path), err);
    if (phase == ADMIN_SIGNING_KEY_USE)
        return next[0] != '\0' ? put(target, info->signing_key_path, next, err) : 0;
    if (!is_usable || next[0] != '\0')
        return err_set(err, EPERM,
                       "another command has begun to rotate the signing key; repeat this one");
    return put(target, info->signing_certificates_path, strstr(keys, CERTIFICATE_START), err);
}

int admin_signing_key_rotate_phase(struct admin_change *change, enum admin_signing_key_phase phase,
                                   struct err *err)
{
    return admin_target_for_each(change, run_phase, &phase, err);
}

static int64_t get_longest_lifetime_ns(const struct settings *settings)
{
    int64_t lifetime_ns = 0;

    for (size_t i = 0; i < settings->registry_count; i++)
        lifetime_ns = MAX(lifetime_ns, settings->registries[i].token_lifetime_ns);
    return lifetime_ns;
}

static void wait_for_tokens(int64_t lifetime_ns, FILE *out)
{
    fprintf(out,
            "Waiting %lld s until clients have replaced the tokens of the former signing key\n",
            (long long)(lifetime_ns / NS_PER_S));
    (void)poll(NULL, 0, (int)(lifetime_ns / NS_PER_MS));
}

void admin_signing_key_wait(const struct settings *settings, FILE *out)
{
    wait_for_tokens(get_longest_lifetime_ns(settings), out);
}

/* Returns 1 if it has changed the files, and then also their longest token lifetime. */
static int commit_phase(struct admin_call *call, enum admin_signing_key_phase phase,
                        int64_t *ret_lifetime_ns, struct err *err)
{
    struct admin_change *change = NULL;
    int r = admin_change_begin(call, &change, err);

    if (r == 0)
        r = admin_signing_key_rotate_phase(change, phase, err);
    if (r > 0) {
        *ret_lifetime_ns = get_longest_lifetime_ns(change->settings);
        change->needs_current_files = true;
        r = admin_change_commit(change, err);
        r = r < 0 ? r : 1;
    }
    admin_change_free(change);
    return r;
}

int admin_signing_key_rotate(struct admin_call *call, struct err *err)
{
    int64_t lifetime_ns = 0;
    int r = commit_phase(call, ADMIN_SIGNING_KEY_ADD, &lifetime_ns, err);

    if (r <= 0 || call->is_dry_run)
        return MIN(r, 0);
    r = commit_phase(call, ADMIN_SIGNING_KEY_USE, &lifetime_ns, err);
    if (r > 0)
        wait_for_tokens(lifetime_ns, call->out);
    if (r >= 0)
        r = commit_phase(call, ADMIN_SIGNING_KEY_DROP, &lifetime_ns, err);
    return MIN(r, 0);
}
