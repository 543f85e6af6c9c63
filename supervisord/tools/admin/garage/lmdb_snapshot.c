/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/lmdb_snapshot.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/cleanup.h"
#include "base/monotime.h"
#include "base/strbuf.h"
#include "base/wall_clock.h"
#include "supervisord/tools/admin/garage/lmdb.h"

/* The last hour is for the recovery itself. */
#define AGE_MAX_S (23 * 60 * 60)

/* A snapshot is named after the time of its start. Returns -1 for any other name. */
static time_t parse_name(const char *name)
{
    struct tm fields = {.tm_sec = 0};
    const char *end = strptime(name, "%Y-%m-%dT%H:%M:%SZ", &fields);

    return end && *end == '\0' ? timegm(&fields) : -1;
}

static int is_snapshot(const struct dirent *entry)
{
    return parse_name(entry->d_name) >= 0;
}

/* Returns NULL if the snapshot is usable. */
static const char *find_defect(const char *directory, const char *name, char ret_path[PATH_MAX])
{
    struct admin_lmdb_header header;

    if (wall_clock_ns() / NS_PER_S - parse_name(name) > AGE_MAX_S)
        return "older than 23 hours";
    if (strbuf_format_exact(ret_path, PATH_MAX, "%s/%s/db.lmdb", directory, name) < 0)
        return strerror(ENAMETOOLONG);
    CLEANUP(cleanup_close)
    const int fd = open(ret_path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return strerror(errno);
    const int r = admin_lmdb_read_header(fd, &header);
    if (r == -EBADMSG || (r == 0 && header.is_truncated))
        return "incomplete";
    return r < 0 ? strerror(-r) : NULL;
}

int admin_lmdb_snapshot_find(struct admin_call *call, struct err *err)
{
    const char *directory = call->line->arguments[0];
    struct dirent **entries;
    char path[PATH_MAX];
    bool is_found = false;

    const int count = scandir(directory, &entries, is_snapshot, alphasort);
    if (count < 0)
        return err_set(err, errno, "cannot read %s: %s", directory, strerror(errno));
    for (int i = count - 1; i >= 0 && !is_found; i--) {
        const char *defect = find_defect(directory, entries[i]->d_name, path);

        if (defect)
            fprintf(stderr, "skipping the snapshot %s: %s\n", entries[i]->d_name, defect);
        is_found = !defect;
    }
    for (int i = 0; i < count; i++)
        free(entries[i]);
    free(entries);
    if (!is_found)
        return err_set(err, ENOENT,
                       "%s has no usable snapshot; see \"Replace a disk\" in regha-operate(7)",
                       directory);
    fprintf(call->out, "%s\n", path);
    return 0;
}
