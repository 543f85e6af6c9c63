/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/epoch.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/file.h"

static void read_epoch(const struct bundle_replication *replication,
                       char ret_epoch[DIGEST_TEXT_BYTES])
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    char path[BUNDLE_STORE_PATH_BYTES];
    struct err ignored_err;

    ret_epoch[0] = '\0';
    snprintf(path, sizeof(path), "%s" BUNDLE_EPOCH_SUFFIX, replication->store_dir);
    if (replication->shared.agreement &&
        file_read(path, DIGEST_TEXT_BYTES, &file, &ignored_err) == 0 && digest_is_valid(file.bytes))
        memcpy(ret_epoch, file.bytes, DIGEST_TEXT_BYTES);
}

/* The marker is removed last, so that a crash repeats this. */
static int set_obsolete_state_aside(struct bundle_replication *replication, const char *marker)
{
    char former_dir[BUNDLE_STORE_PATH_BYTES];
    struct agreement *agreement;

    for (size_t i = 0; (agreement = bundle_agreement_get(replication, i)); i++)
        bundle_agreement_unload(agreement);
    replication->shared = (struct bundle_shared_state){.agreement = replication->shared.agreement};
    snprintf(former_dir, sizeof(former_dir), "%s.former-%lld", replication->store_dir,
             (long long)replication->world->wall_ns);
    if (rename(replication->store_dir, former_dir) < 0 && errno != ENOENT)
        return -errno;
    return unlink(marker) < 0 ? -errno : 0;
}

bool bundle_epoch_apply(struct bundle_replication *replication, struct monotime now)
{
    const struct journal_entry entry = {WORLD_EVENT_CONFIG_BUNDLE, LOG_LEVEL_WARNING, "", "", ""};
    char marker[BUNDLE_STORE_PATH_BYTES], epoch[DIGEST_TEXT_BYTES];

    read_epoch(replication, epoch);
    const bool has_changed = bundle_epoch_differs(replication, epoch);
    memcpy(replication->epoch, epoch, sizeof(epoch));
    snprintf(marker, sizeof(marker), "%s" BUNDLE_EPOCH_OBSOLETE_SUFFIX, replication->store_dir);
    if (access(marker, F_OK) < 0)
        return has_changed;
    const int r = set_obsolete_state_aside(replication, marker);
    if (r < 0) {
        /* An epoch of its own keeps the obsolete bundles from spreading. */
        digest_compute(marker, strlen(marker), replication->epoch);
        journal_add(replication->world, now, &entry, "cannot set %s aside: %s",
                    replication->store_dir, strerror(-r));
    }
    return true;
}

bool bundle_epoch_differs(const struct bundle_replication *replication, const char *peer_epoch)
{
    return replication->epoch[0] != '\0' && peer_epoch[0] != '\0' &&
           strcmp(replication->epoch, peer_epoch) != 0;
}
