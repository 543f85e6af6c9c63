/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/terminal/admins.h"

#include "base/cleanup.h"
#include "base/file.h"
#include "base/text/htpasswd.h"
#include "supervisord/tools/admin/config/snapshot.h"

void setup_admins_print(const char *htpasswd_path, FILE *out)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    struct htpasswd_entry user;
    struct err ignored_err;

    if (file_read(htpasswd_path, ADMIN_SNAPSHOT_FILE_BYTES_MAX, &file, &ignored_err) < 0)
        return;
    fputs("    admins:", out);
    for (const char *cursor = file.bytes; htpasswd_next(&cursor, &user);)
        if (!htpasswd_has_name(&user, HTPASSWD_PROBE_USER) && htpasswd_is_unlimited(&user.rights))
            fprintf(out, " %.*s", (int)user.name_length, user.name);
    fputc('\n', out);
}
