/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/defaults.h"

#include <errno.h>

#include "base/string_list.h"

#define SECONDS_PER_DAY (24 * 3600)

static void warn_cert_expiry(struct defaults_context *defaults,
                             const struct settings_registry *registry, const char *path,
                             int64_t cert_validity_s)
{
    const char *config_path = registry->params.config_path;

    if (cert_validity_s < 0)
        report_config_warning(defaults, config_path,
                              "the certificate %s expired %lld days ago, so clients reject it",
                              path, (long long)(-cert_validity_s / SECONDS_PER_DAY));
    else if (cert_validity_s != INT64_MAX)
        report_config_warning(defaults, config_path, "the certificate %s expires in %lld days",
                              path, (long long)(cert_validity_s / SECONDS_PER_DAY));
}

static void warn_file_too_large(struct defaults_context *defaults,
                                const struct settings_registry *registry, const char *path)
{
    if (!string_list_contains(registry->local_files, registry->local_files_bytes, path))
        report_config_warning(
            defaults, registry->params.config_path,
            "%s exceeds the 1 MiB limit for replicated files: list it in local_files", path);
}

/*
 * Warns if the registry's user cannot read the file. A directory (EISDIR) is accepted, because the
 * registry may create a file in it, as with Debian's sample configuration.
 */
static void check_registry_file(struct defaults_context *defaults,
                                const struct settings_registry *registry, const char *path)
{
    int64_t cert_validity_s;
    const int result = defaults->host->check_file_as_user(defaults->host->owner, registry->user,
                                                          path, &cert_validity_s);

    if (result == 0)
        warn_cert_expiry(defaults, registry, path, cert_validity_s);
    else if (result == -ENOENT)
        report_config_warning(defaults, registry->params.config_path,
                              "%s does not exist, but %s refers to it", path,
                              registry->params.config_path);
    else if (result == -EFBIG)
        warn_file_too_large(defaults, registry, path);
    else if (result != -ENOSYS && result != -EISDIR)
        report_config_warning(defaults, registry->params.config_path,
                              "%s cannot be read by user \"%s\", which runs the registry", path,
                              registry->user);
}

void settings_files_check_readable(struct defaults_context *defaults,
                                   const struct settings_registry *registry,
                                   const struct registry_config_info *info)
{
    if (!defaults->host->check_file_as_user || !settings_may_local_node_serve(defaults->settings))
        return;
    STRING_LIST_FOR_EACH (path, info->referenced_files, info->referenced_files_bytes)
        check_registry_file(defaults, registry, path);
}
