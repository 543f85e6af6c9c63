/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/shared/former_cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/settings/host.h"
#include "supervisord/tools/admin/config/daemon.h"
#include "supervisord/tools/admin/shared/state.h"

static bool is_key_on_disk(const struct admin_file *key)
{
    CLEANUP(file_free) struct file on_disk = {.bytes = NULL};
    struct err ignored_err;

    return file_read(key->path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &on_disk, &ignored_err) == 0 &&
           strncasecmp(on_disk.bytes, key->data, 2 * HOST_CLUSTER_KEY_BYTES) == 0;
}

/* The ID survives a key rotation. A member that has not opted in has only the cluster key. */
static bool is_same_cluster(const struct admin_generation *installed,
                            const struct admin_snapshot *files, const struct settings *settings)
{
    const struct admin_file *id = admin_snapshot_find(&installed->files, ADMIN_GENERATION_ID_ENTRY);
    const struct admin_file *key = admin_snapshot_find(files, settings->cluster.key_file);

    if (id &&
        admin_snapshot_is_same_data(id, admin_snapshot_find(files, ADMIN_GENERATION_ID_ENTRY)))
        return true;
    return key ? is_key_on_disk(key) : !id;
}

bool admin_former_cluster_differs(const struct admin_snapshot *files,
                                  const struct settings *settings)
{
    CLEANUP(admin_state_free) struct admin_state *state = NULL;
    struct err ignored_err;

    return admin_state_load(stderr, &state, &ignored_err) == 0 &&
           !is_same_cluster(&state->generation, files, settings);
}

int admin_former_cluster_detect(const struct admin_snapshot *files, const struct settings *settings,
                                struct err *err)
{
    CLEANUP(admin_state_free) struct admin_state *state = NULL;

    if (access(PROCESS_STATE_DIR "/bundles", F_OK) < 0)
        return 0;
    const int r = admin_state_load(stderr, &state, err);
    if (r < 0 || is_same_cluster(&state->generation, files, settings))
        return r;
    /* A running reghad would save its votes again. */
    return admin_daemon_is_running(state->settings)
               ? err_set(err, EBUSY,
                         "reghad is running as a node of a different cluster; stop it "
                         "(systemctl stop reghad) and repeat this command")
               : 1;
}

int admin_former_cluster_set_aside(struct err *err)
{
    /* "operator" holds the drain of a removed node. */
    static const char *const names[] = {"operator", "bundles"};
    CLEANUP(cleanup_close)
    const int fd = open(PROCESS_STATE_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char new_name[64];

    if (fd < 0)
        return err_set_from_errno(err, "cannot open " PROCESS_STATE_DIR);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        snprintf(new_name, sizeof(new_name), "%s.former-%lld-%d", names[i], (long long)time(NULL),
                 (int)getpid());
        if (renameat(fd, names[i], fd, new_name) < 0 && errno != ENOENT)
            return err_set_from_errno(err, "cannot rename " PROCESS_STATE_DIR "/%s", names[i]);
    }
    return fsync(fd) < 0 ? err_set_from_errno(err, "cannot sync " PROCESS_STATE_DIR) : 0;
}
