/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/garage/version.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "base/text/ascii.h"
#include "supervisord/settings/managed_store.h"

#define VERSION_MEMBER "\"version\": \"v"
#define OUTPUT_BYTES   4096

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

/* Gets the start of the output. `ret_output` must be all zero. */
static bool run_garage(const char *program, const char *argument, char ret_output[OUTPUT_BYTES])
{
    const char *const arguments[] = {program, argument, nullptr};
    CLEANUP(cleanup_close) const int fd = memfd_create("output", MFD_CLOEXEC);

    return fd >= 0 && process_run(arguments, fd, fd) == 0 &&
           pread(fd, ret_output, OUTPUT_BYTES - 1, 0) >= 0;
}

bool admin_version_query(const char *program, struct admin_version *ret_version)
{
    char schema[OUTPUT_BYTES] = {};

    return run_garage(program, "admin-api-schema", schema) &&
           admin_version_parse(schema, ret_version);
}

bool admin_version_names_patched_build(const char *text)
{
    const char *suffix = text ? strstr(text, MANAGED_STORE_PATCHED_SUFFIX) : nullptr;

    return suffix && strtoul(suffix + strlen(MANAGED_STORE_PATCHED_SUFFIX), nullptr, 10) >=
                         MANAGED_STORE_SAFE_PATCH_LEVEL;
}

bool admin_version_is_program_patched(const char *program)
{
    char version[OUTPUT_BYTES] = {};

    return run_garage(program, "--version", version) && admin_version_names_patched_build(version);
}

bool admin_version_is_unpatched_accepted(void)
{
    return access(MANAGED_STORE_TEST_MARKER, F_OK) == 0;
}
