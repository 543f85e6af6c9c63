/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/allowlist.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"

#define POLICY_BYTES (64 * 1024)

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

static bool check_lines(char *required_lines, const char *policy, FILE *out)
{
    char *rest = NULL;
    bool is_allowed = true;

    for (char *line = strtok_r(required_lines, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        if (has_line(policy, line))
            continue;
        fprintf(out, "only root may allow \"%s\": systemctl reload reghad, or HUP to regha-init\n",
                line);
        is_allowed = false;
    }
    return is_allowed;
}

bool allowlist_check(const struct settings *settings, const char *path, FILE *out)
{
    struct file policy;
    struct err err;
    char *required_lines = NULL;
    size_t required_bytes;

    if (file_read(path, POLICY_BYTES, &policy, &err) < 0)
        return true;
    FILE *const text = open_memstream(&required_lines, &required_bytes);
    if (text != NULL) {
        settings_write_policy(settings, text);
        fclose(text);
    }
    const bool is_allowed =
        required_lines == NULL || check_lines(required_lines, policy.bytes, out);
    free(required_lines);
    file_free(&policy);
    return is_allowed;
}
