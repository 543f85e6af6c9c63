/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mountinfo - parses the lines of /proc/self/mountinfo (proc(5)), and finds the mount of a path.
 *
 * Pure: no I/O, clock or global state. os/mount.h reads the file.
 */
#ifndef BASE_OS_MOUNTINFO_H
#define BASE_OS_MOUNTINFO_H

#include <stddef.h>

#define MOUNTINFO_CANDIDATES_MAX 64

/* The strings point into the parsed line. */
struct mountinfo_entry {
    unsigned long id, parent_id;
    const char *mount_point, *type, *source;
    const char *options; /* Of the superblock, so a bind mount has those of its origin. */
};

/* The mounts whose mount points are on the way to `path`. Initialize only `path`. */
struct mountinfo_search {
    const char *path; /* Absolute, and without symbolic links. */
    size_t count;     /* Includes the mounts that did not fit. */
    struct mountinfo_candidate {
        unsigned long id, parent_id;
        size_t mount_point_length;
    } candidates[MOUNTINFO_CANDIDATES_MAX];
};

/* Splits and unescapes a line without its newline, in place. Returns false if it is malformed. */
bool mountinfo_parse_line(char *line, struct mountinfo_entry *ret_entry);

/* Whether a comma-separated list contains exactly `option`, such as "ro" or "acregmin=0". */
bool mountinfo_has_option(const char *options, const char *option);

void mountinfo_search_add(struct mountinfo_search *search, const struct mountinfo_entry *entry);

/*
 * Selects the mount that the kernel would reach, which is not the longest match if mounts are
 * stacked or hide each other. Returns false if there is none, or if there were too many.
 */
bool mountinfo_search_finish(const struct mountinfo_search *search, unsigned long *ret_id);

#endif
