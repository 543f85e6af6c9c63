/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the reader of /proc/self/mountinfo and the evaluation of NFS options. The first line of
 * the input is the path to search for.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/nfs.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    char *const text = strndup((const char *)bytes, size), *rest = text;
    struct mountinfo_search search = {.path = strsep(&rest, "\n")};
    unsigned long id;

    while (rest) {
        /* A copy of its own lets the sanitizer see a read beyond the line. */
        char *const line = strdup(strsep(&rest, "\n"));
        struct mountinfo_entry entry;

        if (mountinfo_parse_line(line, &entry)) {
            const struct nfs_mount mount = nfs_evaluate_mount(&entry);

            assert(entry.mount_point[0] == '/');
            assert(strlen(mount.source) < sizeof(mount.source) && !strchr(mount.source, '\n'));
            assert((nfs_format_remedy(mount.faults).text[0] != '\0') == (mount.faults != 0));
            mountinfo_search_add(&search, &entry);
        }
        free(line);
    }
    assert(!mountinfo_search_finish(&search, &id) || search.count > 0);
    free(text);
    return 0;
}
