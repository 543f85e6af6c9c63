/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/cluster.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <json.h>
#include <sodium.h>

#include "base/cleanup.h"
#include "base/os/file_save.h"
#include "base/os/privileges.h"
#include "supervisord/bundle/shared.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/shared/seal.h"

static void forget_status(struct admin_cluster *cluster)
{
    json_object_put(cluster->status);
    cluster->status = NULL;
    cluster->has_majority = cluster->is_stable = cluster->is_serving = false;
}

static void forget_generation(struct admin_cluster *cluster)
{
    file_free(&cluster->sealed);
    file_free(&cluster->plain);
    cluster->sealed = cluster->plain = (struct file){.bytes = NULL};
    cluster->generation = (struct admin_generation){.origin = "", .failure = ""};
    cluster->forgery.text[0] = '\0';
    memcpy(cluster->digest, "-", sizeof("-"));
}

void admin_cluster_free(struct admin_cluster *cluster)
{
    forget_status(cluster);
    forget_generation(cluster);
}

/* `hex` is NULL if the cluster has no generation. */
static bool take_generation(struct admin_cluster *cluster, const char *hex)
{
    struct file *sealed = &cluster->sealed;

    forget_generation(cluster);
    if (!hex)
        return true;
    const size_t length = strlen(hex);
    sealed->bytes = malloc(length / 2 + 1);
    if (!sealed->bytes || sodium_hex2bin((uint8_t *)sealed->bytes, length / 2, hex, length, NULL,
                                         &sealed->length_bytes, NULL) < 0) {
        forget_generation(cluster);
        return false;
    }
    digest_compute(sealed->bytes, sealed->length_bytes, cluster->digest);
    return true;
}

static void open_generation(const struct admin_generation *own, struct admin_cluster *cluster)
{
    struct file *plain = &cluster->plain;
    struct err *err = &cluster->forgery;
    int r = admin_seal_open(&cluster->sealed, &own->files, plain, err);

    if (r < 0 && (own->flags & ADMIN_GENERATION_TRIAL))
        r = admin_seal_open(&cluster->sealed, &own->fallback, plain, err);
    if (r == 0 &&
        admin_generation_decode(plain->bytes, plain->length_bytes, &cluster->generation, err) == 0)
        err->text[0] = '\0';
}

int admin_cluster_query(const struct admin_state *state, struct admin_cluster *cluster,
                        struct err *err)
{
    const struct monotime queried_at = monotime_now();
    char *output = NULL;

    forget_status(cluster);
    if (!cluster->sealed.bytes)
        forget_generation(cluster);
    const int r = admin_daemon_command(state->settings, &output, err, "bundle admin status %s",
                                       cluster->digest);
    if (r < 0)
        return r;
    struct json_object *status = json_tokener_parse(output);
    const char *generation = json_object_get_string(json_object_object_get(status, "generation"));
    const bool is_unchanged = json_object_object_get(status, "unchanged") != NULL;
    free(output);
    cluster->status = status;
    if (!status || (!is_unchanged && !take_generation(cluster, generation)))
        return err_set(err, EPROTO, "reghad sent a malformed status");
    if (cluster->sealed.bytes && !cluster->plain.bytes)
        open_generation(&state->generation, cluster);
    cluster->has_majority = json_object_get_boolean(json_object_object_get(status, "majority"));
    cluster->majority_at = monotime_add(
        queried_at,
        -NS_PER_MS * json_object_get_int(json_object_object_get(status, "majority_age_ms")));
    cluster->is_stable = json_object_get_boolean(json_object_object_get(status, "stable"));
    cluster->is_serving = json_object_get_boolean(json_object_object_get(status, "serving"));
    return 0;
}

static struct json_object *get_node_entry(const struct admin_cluster *cluster, const char *list,
                                          const char *node)
{
    return json_object_object_get(json_object_object_get(cluster->status, list), node);
}

bool admin_cluster_is_reachable(const struct admin_cluster *cluster, const char *node)
{
    return get_node_entry(cluster, "nodes", node);
}

bool admin_cluster_is_silent(const struct admin_cluster *cluster, const char *node)
{
    return get_node_entry(cluster, "silent", node);
}

struct bundle_install admin_cluster_get_install(const struct admin_cluster *cluster,
                                                const char *node)
{
    struct json_object *failure = get_node_entry(cluster, "failures", node);

    if (json_object_get_boolean(get_node_entry(cluster, "nodes", node)))
        return (struct bundle_install){BUNDLE_INSTALL_DONE, 0};
    return (struct bundle_install){
        (uint8_t)json_object_get_int(json_object_object_get(failure, "status")),
        (uint8_t)json_object_get_int(json_object_object_get(failure, "errno"))};
}

void admin_cluster_report(const struct admin_state *state, const struct admin_cluster *cluster,
                          struct bundle_install install)
{
    const char *node = settings_get_local_node_name(state->settings);
    struct err ignored_err; /* The next step repeats the attempt. */

    if (install.status == BUNDLE_INSTALL_PENDING ||
        install.status == admin_cluster_get_install(cluster, node).status)
        return;
    if (install.status == BUNDLE_INSTALL_DONE)
        (void)admin_daemon_command(state->settings, NULL, &ignored_err, "bundle admin installed %s",
                                   cluster->digest);
    else
        (void)admin_daemon_command(state->settings, NULL, &ignored_err,
                                   "bundle admin failed %s,%u,%u", cluster->digest, install.status,
                                   install.error);
}

int admin_cluster_offer(const struct admin_state *state, const struct admin_cluster *cluster,
                        const struct admin_generation *generation, struct err *err)
{
    CLEANUP(file_free) struct file sealed = {.bytes = NULL};
    struct file_replace_params params = {
        .path = BUNDLE_SHARED_OFFER_PATH, .mode = 0400, .flags = FILE_REPLACE_SET_OWNER};
    int r =
        admin_seal_close(generation, admin_generation_get_active(&state->generation), &sealed, err);

    if (r == 0)
        r = privileges_lookup_user(PROCESS_REGHAD_USER, &params.owner, &params.group, err);
    if (r == 0)
        r = file_save_bytes(&params, sealed.bytes, sealed.length_bytes, err);
    if (r < 0)
        return r;
    r = admin_daemon_command(state->settings, NULL, err, "bundle admin offer %s", cluster->digest);
    (void)unlink(BUNDLE_SHARED_OFFER_PATH);
    return r == 0 ? 0 : -EAGAIN;
}
