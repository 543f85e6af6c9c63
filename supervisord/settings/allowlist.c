/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/allowlist.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"

#define ALLOWLIST_BYTES_MAX (64 * 1024)

static bool has_line(const char *text, const char *line)
{
    const size_t length_bytes = strlen(line);

    for (const char *p = text; p != NULL && *p != '\0'; p = strchr(p, '\n')) {
        p += *p == '\n';
        if (strncmp(p, line, length_bytes) == 0 &&
            (p[length_bytes] == '\n' || p[length_bytes] == '\0'))
            return true;
    }
    return false;
}

static bool check_required_lines(char *required_lines, const char *allowlist, FILE *out)
{
    char *rest = NULL;
    bool is_allowed = true;

    for (char *line = strtok_r(required_lines, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        if (has_line(allowlist, line))
            continue;
        fprintf(out,
                "reghactl reload cannot authorize the program entry \"%s\": as root, run "
                "systemctl reload reghad, or send SIGHUP to regha-init\n",
                line);
        is_allowed = false;
    }
    return is_allowed;
}

bool allowlist_check(const struct settings *settings, const char *path, FILE *out)
{
    struct file allowlist;
    struct err err;
    char *required_lines = NULL;
    size_t required_bytes;

    if (file_read(path, ALLOWLIST_BYTES_MAX, &allowlist, &err) < 0)
        return true;
    FILE *const text = open_memstream(&required_lines, &required_bytes);
    if (text != NULL) {
        settings_write_allowlist(settings, text);
        fclose(text);
    }
    const bool is_allowed =
        required_lines == NULL || check_required_lines(required_lines, allowlist.bytes, out);
    free(required_lines);
    file_free(&allowlist);
    return is_allowed;
}
