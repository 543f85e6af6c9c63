/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include <json.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/os/privileges.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/shared/seal.h"

#define STABLE_TIMEOUT_NS (15 * NS_PER_S)

void admin_cluster_free(struct admin_cluster *cluster)
{
    file_free(&cluster->sealed);
    json_object_put(cluster->status);
    *cluster = (struct admin_cluster){.digest = "-"};
}

static struct json_object *get_member(struct json_object *object, const char *name)
{
    struct json_object *member = NULL;

    (void)json_object_object_get_ex(object, name, &member);
    return member;
}

static bool decode_generation(struct admin_cluster *cluster, const char *hex)
{
    struct file *sealed = &cluster->sealed;
    const size_t length = strlen(hex);

    sealed->bytes = malloc(length / 2 + 1);
    if (!sealed->bytes || sodium_hex2bin((uint8_t *)sealed->bytes, length / 2, hex, length, NULL,
                                         &sealed->length_bytes, NULL) < 0)
        return false;
    digest_compute(sealed->bytes, sealed->length_bytes, cluster->digest);
    return true;
}

int admin_cluster_query(const struct admin_state *state, struct admin_cluster *cluster,
                        struct err *err)
{
    char *output = NULL;

    admin_cluster_free(cluster);
    const int r = admin_daemon_command(state->settings, "bundle admin status", &output, err);
    if (r < 0)
        return r;
    cluster->status = json_tokener_parse(output);
    free(output);
    const char *hex = json_object_get_string(get_member(cluster->status, "generation"));
    if (!cluster->status || (hex && !decode_generation(cluster, hex)))
        return err_set(err, EPROTO, "reghad sent a malformed status");
    cluster->has_majority = json_object_get_boolean(get_member(cluster->status, "majority"));
    cluster->is_stable = json_object_get_boolean(get_member(cluster->status, "stable"));
    cluster->is_serving = json_object_get_boolean(get_member(cluster->status, "serving"));
    return 0;
}

bool admin_cluster_is_reachable(const struct admin_cluster *cluster, const char *node)
{
    return get_member(get_member(cluster->status, "nodes"), node);
}

bool admin_cluster_has_installed(const struct admin_cluster *cluster, const char *node)
{
    return json_object_get_boolean(get_member(get_member(cluster->status, "nodes"), node));
}

static int send_digest(const struct admin_state *state, const char *action, const char *digest,
                       struct err *err)
{
    char line[32 + DIGEST_TEXT_BYTES];

    snprintf(line, sizeof(line), "bundle admin %s %s", action, digest);
    return admin_daemon_command(state->settings, line, NULL, err);
}

int admin_cluster_report_installed(const struct admin_state *state,
                                   const struct admin_cluster *cluster, struct err *err)
{
    return send_digest(state, "installed", cluster->digest, err);
}

static int offer(const struct admin_state *state, const char *base_digest,
                 const struct file *sealed, struct err *err)
{
    struct file_replace_params params = {
        .path = BUNDLE_SHARED_OFFER_PATH, .mode = 0400, .flags = FILE_REPLACE_SET_OWNER};
    int r = privileges_lookup_user(PROCESS_REGHAD_USER, &params.owner, &params.group, err);

    if (r < 0)
        return r;
    r = file_replace(AT_FDCWD, &params, sealed->bytes, sealed->length_bytes);
    if (r < 0)
        return err_set(err, -r, "cannot write " BUNDLE_SHARED_OFFER_PATH ": %s", strerror(-r));
    r = send_digest(state, "offer", base_digest, err);
    (void)unlink(BUNDLE_SHARED_OFFER_PATH);
    return r == 0 ? 0 : -EAGAIN;
}

int admin_cluster_commit(const struct admin_state *state, struct admin_cluster *cluster,
                         const struct admin_generation *generation, struct err *err)
{
    CLEANUP(file_free) struct file sealed = {.bytes = NULL};
    char digest[DIGEST_TEXT_BYTES];
    int r =
        admin_seal_close(generation, admin_generation_get_active(&state->generation), &sealed, err);

    if (r == 0)
        r = offer(state, cluster->digest, &sealed, err);
    if (r < 0)
        return r;
    digest_compute(sealed.bytes, sealed.length_bytes, digest);
    const struct monotime deadline = monotime_add(monotime_now(), STABLE_TIMEOUT_NS);
    while (admin_cluster_query(state, cluster, err) < 0 || !cluster->is_stable) {
        if (monotime_is_deadline_reached(deadline, monotime_now()))
            return err_set(err, ETIMEDOUT, "the majority was lost during the commit");
        admin_daemon_pause();
    }
    return strcmp(cluster->digest, digest) == 0
               ? 0
               : err_set(err, EAGAIN, "another change was made at the same time");
}
