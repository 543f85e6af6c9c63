/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/keys/key.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "supervisord/settings/rotation_files.h"
#include "supervisord/tools/admin/config/stage.h"
#include "supervisord/tools/admin/keys/signing_key.h"
#include "supervisord/tools/admin/keys/steps.h"
#include "supervisord/tools/admin/keys/uploads.h"
#include "supervisord/tools/admin/shared/generation.h"
#include "supervisord/tools/admin/shared/shared.h"
#include "supervisord/tools/admin/users/login.h"

#define KEY_BYTES      ADMIN_GENERATION_KEY_BYTES
#define KEY_TEXT_BYTES (2 * KEY_BYTES + 2) /* Hexadecimal digits, a newline and a NUL. */
#define KEYS_REASON    "key rotate"        /* Any other reason concerns all internal secrets. */

/* How long to wait for a pause in the pushes. */
#define PASS_PAUSE_TIMEOUT_NS   (12 * NS_PER_S)
#define RESUME_PAUSE_TIMEOUT_NS (600 * NS_PER_S)
#define RETRY_INTERVAL_MS       5000

/* The last pass changes no key of the nodes, so that the registries restart soon after the pause. */
enum pass { PASS_ACCEPT, PASS_SEND, PASS_DROP, PASS_REMAINING };

struct key_set {
    char cluster_key[KEY_TEXT_BYTES];
    char admin_key[KEY_BYTES];
};

struct rotation {
    struct admin_call *call;
    const char *reason; /* To add to those that are pending, or NULL. */
    struct key_set new_keys;
    char *reasons;        /* ROTATION_FILES_KEYS_PENDING after the first pass. */
    bool is_complete;     /* Also replace the secrets of the probes, the issuer and the uploads. */
    bool has_http_secret; /* regha supplies the http.secret of a registry. */
    bool has_signing_key;
};

static void generate_key_text(char ret_text[KEY_TEXT_BYTES])
{
    uint8_t key[KEY_BYTES];
    char hex[2 * KEY_BYTES + 1];

    randombytes_buf(key, sizeof(key));
    snprintf(ret_text, KEY_TEXT_BYTES, "%s\n", sodium_bin2hex(hex, sizeof(hex), key, sizeof(key)));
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
static int pin_http_secret(struct rotation *rotation, struct admin_change *change, struct err *err)
{
    static const char prefix[] = "REGISTRY_HTTP_SECRET=";
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    const int r = admin_stage_validate(&change->files, change->call->out, &settings, err);

    for (size_t i = 0; r == 0 && i < settings->registry_count; i++) {
        const struct registry_params *params = &settings->registries[i].params;
        const char *variable =
            memmem(params->environment, params->environment_bytes, prefix, strlen(prefix));

        rotation->has_http_secret = settings->registries[i].has_generated_secret && variable;
        if (rotation->has_http_secret)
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

int admin_key_request_rotation(struct admin_change *change, const char *reason, struct err *err)
{
    const struct admin_file *former = admin_change_get(change, ROTATION_FILES_KEYS_PENDING);
    CLEANUP(cleanup_free_string) char *text = NULL;

    if (asprintf(&text, "%s%s\n", former ? former->data : "", reason) < 0)
        return err_set(err, ENOMEM, "out of memory");
    return admin_change_put(change, ROTATION_FILES_KEYS_PENDING, text, ADMIN_ACCESS_PUBLIC, err);
}

static int begin_rotation(struct rotation *rotation, struct admin_change *change, struct err *err)
{
    const char *reason = rotation->reason ? rotation->reason : KEYS_REASON;
    const int r = rotation->reason || !admin_change_get(change, ROTATION_FILES_KEYS_PENDING)
                      ? admin_key_request_rotation(change, reason, err)
                      : 0;

    if (r < 0)
        return r;
    rotation->reasons = strdup(admin_change_get(change, ROTATION_FILES_KEYS_PENDING)->data);
    if (!rotation->reasons)
        return err_set(err, ENOMEM, "out of memory");
    rotation->is_complete = strcmp(rotation->reasons, KEYS_REASON "\n") != 0;
    return pin_http_secret(rotation, change, err);
}

/* Each pass relies on the one before it, and a node that was removed since then has the new keys. */
static int check_previous_pass(const struct rotation *rotation, struct admin_change *change,
                               struct err *err)
{
    const struct admin_file *keys = admin_change_get(change, ADMIN_GENERATION_KEYS_ENTRY);
    const struct admin_file *reasons = admin_change_get(change, ROTATION_FILES_KEYS_PENDING);

    return memmem(keys->data, keys->length, rotation->new_keys.admin_key, KEY_BYTES) && reasons &&
                   strcmp(reasons->data, rotation->reasons) == 0
               ? 0
               : err_set(err, EAGAIN, "another command is rotating the keys");
}

static enum pass get_last_pass(const struct rotation *rotation)
{
    return rotation->is_complete ? PASS_REMAINING : PASS_DROP;
}

static int edit_keys(struct rotation *rotation, struct admin_change *change, enum pass pass,
                     struct err *err)
{
    struct key_set current;
    int r = read_keys(change, &current, err);

    if (r == 0)
        r = pass == PASS_ACCEPT ? begin_rotation(rotation, change, err)
                                : check_previous_pass(rotation, change, err);
    if (r < 0)
        return r;
    if (pass == PASS_ACCEPT)
        return put_keys(change, &current, &rotation->new_keys, err);
    if (pass == get_last_pass(rotation))
        admin_change_remove(change, ROTATION_FILES_KEYS_PENDING);
    return put_keys(change, &rotation->new_keys, pass == PASS_SEND ? &current : NULL, err);
}

static int replace_http_secret(struct admin_change *change, struct err *err)
{
    char secret[KEY_TEXT_BYTES];

    generate_key_text(secret);
    admin_change_remove(change, ROTATION_FILES_HTTP_SECRET_PENDING);
    return admin_change_put(change, PROCESS_HTTP_SECRET_PATH, secret, ADMIN_ACCESS_DAEMON, err);
}

static int replace_http_secret_in_pause(struct admin_change *change, struct err *err)
{
    struct err cause;

    if (admin_uploads_wait_for_pause(change, PASS_PAUSE_TIMEOUT_NS, &cause) == 0)
        return replace_http_secret(change, err);
    fprintf(change->call->out, "The upload secret stays for now: %s\n", cause.text);
    return admin_change_put(change, ROTATION_FILES_HTTP_SECRET_PENDING, "", ADMIN_ACCESS_PUBLIC,
                            err);
}

/* A secret shares its pass with others that restart the same process. */
static int edit_other_secrets(struct rotation *rotation, struct admin_change *change,
                              enum pass pass, struct err *err)
{
    int r = 0;

    if (pass == PASS_ACCEPT)
        r = admin_signing_key_rotate_phase(change, ADMIN_SIGNING_KEY_ADD, err);
    if (pass == PASS_SEND) {
        r = admin_signing_key_rotate_phase(change, ADMIN_SIGNING_KEY_USE, err);
        rotation->has_signing_key = r > 0;
        if (r >= 0)
            r = admin_login_replace_probe_password(change, err);
    }
    if (pass == PASS_REMAINING) {
        r = admin_signing_key_rotate_phase(change, ADMIN_SIGNING_KEY_DROP, err);
        if (r >= 0 && rotation->has_http_secret)
            r = replace_http_secret_in_pause(change, err);
    }
    return r < 0 ? r : 0;
}

static int run_pass(struct rotation *rotation, enum pass pass, struct err *err)
{
    static const char *const descriptions[] = {"accept the new keys", "send with the new keys",
                                               "drop the old keys",
                                               "replace the remaining secrets"};
    struct admin_change *change = NULL;
    int r = admin_change_begin(rotation->call, &change, err);

    if (r == 0)
        r = edit_keys(rotation, change, pass, err);
    if (r == 0)
        fprintf(rotation->call->out, "Pass %d of %d: %s\n", pass + 1, get_last_pass(rotation) + 1,
                descriptions[pass]);
    if (r == 0 && rotation->is_complete)
        r = edit_other_secrets(rotation, change, pass, err);
    if (r == 0)
        r = admin_change_commit(change, err);
    if (r == 0 && rotation->is_complete && pass == get_last_pass(rotation))
        admin_steps_print(change);
    /* The wait must not hold the lock. */
    CLEANUP(admin_stage_free_settings) struct settings *settings = NULL;
    if (r == 0 && pass == PASS_DROP && rotation->has_signing_key)
        r = admin_stage_parse(&change->files, rotation->call->out, &settings, err);
    admin_change_free(change);
    if (r == 0 && settings)
        admin_signing_key_wait(settings, rotation->call->out);
    return r;
}

/*
 * After each pass all nodes accept the key that any node sends with, so an interrupted rotation can
 * start over. It must, because a node that was removed meanwhile knows its keys.
 */
static int rotate(struct admin_call *call, const char *reason, struct err *err)
{
    struct rotation rotation = {.call = call, .reason = reason};
    int r = 0;

    generate_key_text(rotation.new_keys.cluster_key);
    randombytes_buf(rotation.new_keys.admin_key, KEY_BYTES);
    for (enum pass pass = PASS_ACCEPT; r == 0 && pass <= get_last_pass(&rotation); pass++) {
        r = run_pass(&rotation, pass, err);
        if (call->is_dry_run)
            break;
    }
    free(rotation.reasons);
    return r;
}

int admin_key_resume(struct admin_call *call, struct err *err)
{
    struct admin_change *change;
    int r = admin_change_begin(call, &change, err);

    if (r < 0)
        return r;
    const bool is_pending = admin_change_get(change, ROTATION_FILES_KEYS_PENDING) ||
                            admin_change_get(change, PROCESS_ROTATION_KEY_PATH);
    r = admin_change_commit(change, err); /* Fails unless a majority confirms these files. */
    admin_change_free(change);
    if (r == 0 && is_pending)
        r = rotate(call, NULL, err);
    return r < 0 ? r : is_pending;
}

static int try_http_secret(struct admin_call *call, struct err *err)
{
    struct admin_change *change = NULL;
    int r = admin_change_begin(call, &change, err);

    if (r == 0 && admin_change_get(change, ROTATION_FILES_HTTP_SECRET_PENDING)) {
        r = call->is_forced || call->is_dry_run ? 0 : admin_uploads_wait_for_pause(change, 0, err);
        if (r == 0)
            r = replace_http_secret(change, err);
        if (r == 0)
            r = admin_change_commit(change, err);
    }
    admin_change_free(change);
    return r;
}

/* Holds no lock between its attempts, so that other changes reach this node. */
static int resume_all(struct admin_call *call, struct err *err)
{
    const struct monotime deadline = monotime_add(monotime_now(), RESUME_PAUSE_TIMEOUT_NS);
    struct err cause;
    int r = admin_key_resume(call, err);

    if (r < 0)
        return r;
    for (bool is_first = true; (r = try_http_secret(call, &cause)) == -EBUSY &&
                               !monotime_is_deadline_reached(deadline, monotime_now());
         is_first = false) {
        if (is_first)
            fprintf(call->out, "Waiting for a pause in the pushes: %s\n", cause.text);
        (void)poll(NULL, 0, RETRY_INTERVAL_MS);
    }
    if (r < 0)
        return err_set(err, r == -EBUSY ? ETIMEDOUT : -r,
                       "%s; --force replaces the upload secret even if uploads then fail",
                       cause.text);
    if (!call->is_changed)
        fputs("No rotation is unfinished.\n", call->out);
    return 0;
}

int admin_key_run(struct admin_call *call, struct err *err)
{
    if (!admin_shared_is_enabled())
        return err_set(err, EPERM,
                       "this needs a shared configuration (reghactl setup --shared-config); "
                       "without one, see key_files in regha.conf(5)");
    return cli_line_has(call->line, "--resume")
               ? resume_all(call, err)
               : rotate(call, cli_line_has(call->line, "--all") ? KEYS_REASON " --all" : NULL, err);
}
