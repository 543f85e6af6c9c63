/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/certbot/account.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "base/strbuf.h"

#define SCHEME         "https://"
#define PART_BYTES_MAX 16384

static const char *const parts[] = {"regr.json", "private_key.json", "meta.json"};

bool admin_account_is_needed(const struct admin_certbot_parameters *parameters)
{
    const char *server = parameters->values[ADMIN_CERTBOT_SERVER];

    return parameters->values[ADMIN_CERTBOT_ACCOUNT][0] != '\0' &&
           string_has_prefix(server, SCHEME) && !strstr(server, ".api.letsencrypt.org/");
}

static int add_as_line(struct strbuf *text, const char *path, struct err *err)
{
    CLEANUP(file_free) struct file file = {.bytes = NULL};
    const int r = file_read(path, PART_BYTES_MAX, &file, err);

    if (r < 0)
        return err_set(err, -r, "%s %s", path, err->text);
    for (char *end = file.bytes; (end = strchr(end, '\n'));)
        *end = ' ';
    strbuf_format(text, "%s\n", file.bytes);
    return 0;
}

int admin_account_read(const char *renewal_path, const struct admin_certbot_parameters *parameters,
                       char **ret_text, struct err *err)
{
    const char *server = parameters->values[ADMIN_CERTBOT_SERVER] + strlen(SCHEME);
    const char *slash = strrchr(renewal_path, '/');
    const int prefix_length = slash ? (int)(slash + 1 - renewal_path) : 0;
    char directory[2 * ADMIN_CERTBOT_VALUE_BYTES], path[PATH_MAX];
    char bytes[(ARRAY_SIZE(parts) + 1) * PART_BYTES_MAX];
    struct strbuf text = strbuf_from_buffer(bytes, sizeof(bytes));

    snprintf(directory, sizeof(directory), "%.*s/%s", (int)strcspn(server, "?"), server,
             parameters->values[ADMIN_CERTBOT_ACCOUNT]);
    strbuf_format(&text, "%s\n", directory);
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        if (strbuf_format_exact(path, sizeof(path), "%.*s../accounts/%s/%s", prefix_length,
                                renewal_path, directory, parts[i]) < 0)
            return err_set(err, ENAMETOOLONG, "the path %s is too long", renewal_path);
        const int r = add_as_line(&text, path, err);
        if (r < 0)
            return r;
    }
    *ret_text = strdup(bytes);
    return *ret_text ? 0 : err_set(err, ENOMEM, "out of memory");
}
