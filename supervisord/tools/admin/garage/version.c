/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/version.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/settings/managed_store.h"

#define VERSION_MEMBER "\"version\": \"v"

bool admin_version_parse(const char *schema, struct admin_version *ret_version)
{
    const char *member = strstr(schema, VERSION_MEMBER);
    size_t length = 0;

    if (!member)
        return false;
    const char *text = member + strlen(VERSION_MEMBER);
    while (ascii_is_alnum_or(text[length], ".+-"))
        length++;
    if (length == 0 || length >= sizeof(ret_version->text) || text[length] != '"')
        return false;
    *ret_version = (struct admin_version){.support = ADMIN_VERSION_UNSUPPORTED};
    memcpy(ret_version->text, text, length);
    if (string_has_prefix(text, MANAGED_STORE_PREBUILT_VERSION ".") ||
        string_has_prefix(text, MANAGED_STORE_CRATE_VERSION "."))
        ret_version->support = ADMIN_VERSION_TESTED;
    else if (string_has_prefix(text, "2."))
        ret_version->support = ADMIN_VERSION_UNTESTED;
    return true;
}

bool admin_version_query(const char *program, struct admin_version *ret_version)
{
    const char *const arguments[] = {program, "admin-api-schema", NULL};
    CLEANUP(cleanup_close) const int fd = memfd_create("schema", MFD_CLOEXEC);
    char schema[4096] = "";

    if (fd < 0 || process_run(arguments, fd, fd) != 0 ||
        pread(fd, schema, sizeof(schema) - 1, 0) < 0)
        return false;
    return admin_version_parse(schema, ret_version);
}
